#!/usr/bin/env node
/** `kubectl keelson`: `keelsonctl` as a kubectl plugin, which always addresses a release on Kubernetes. */
import { loadProgram } from '../platform/process/load-program.ts'

const { exports, saveCodeCache } = loadProgram<typeof import('./run-keelsonctl.ts')>('keelsonctl')
await exports.runKeelsonctl({ isKubectlPlugin: true, saveCodeCache })
