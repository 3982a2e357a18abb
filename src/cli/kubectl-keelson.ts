#!/usr/bin/env node
/** `kubectl keelson`: `keelsonctl` as a kubectl plugin, which always addresses a release on Kubernetes. */
import '../platform/process/process-defaults.ts'
import { enableCompileCache } from '../platform/process/compile-cache.ts'

enableCompileCache()
const { runKeelsonctl } = await import('./run-keelsonctl.ts')
await runKeelsonctl({ isKubectlPlugin: true })
