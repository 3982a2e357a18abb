#!/usr/bin/env node
/** `keelsonctl`: the command-line client. Its commands, flags, output and exit codes match etcdctl's. */
import '../platform/process/process-defaults.ts'
import { enableCompileCache } from '../platform/process/compile-cache.ts'

enableCompileCache()
const { runKeelsonctl } = await import('./run-keelsonctl.ts')
await runKeelsonctl({ isKubectlPlugin: false })
