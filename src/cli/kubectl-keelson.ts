#!/usr/bin/env node
/** `kubectl keelson`: `keelsonctl` as a kubectl plugin, which always addresses a release on Kubernetes. */
import { loadProgram } from '../platform/process/load-program.ts'

const { exports, saveCodeCache } = await loadProgram('keelsonctl', () => import('./run-keelsonctl.ts'))
await exports.runKeelsonctl({ isKubectlPlugin: true, saveCodeCache })
