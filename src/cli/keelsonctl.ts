#!/usr/bin/env node
/** `keelsonctl`: the command-line client. Its commands, flags, output and exit codes match etcdctl's. */
import { loadProgram } from '../platform/process/load-program.ts'

const { exports, saveCodeCache } = await loadProgram('keelsonctl', () => import('./run-keelsonctl.ts'))
await exports.runKeelsonctl({ isKubectlPlugin: false, saveCodeCache })
