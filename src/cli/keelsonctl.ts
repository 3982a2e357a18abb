#!/usr/bin/env node
/** `keelsonctl`: the command-line client. Its commands, flags, output and exit codes match etcdctl's. */
import { loadProgram } from '../platform/process/load-program.ts'

const { exports, saveCodeCache } = loadProgram<typeof import('./run-keelsonctl.ts')>('keelsonctl')
await exports.runKeelsonctl({ isKubectlPlugin: false, saveCodeCache })
