#!/usr/bin/env node
/** `kubectl keelson`: `keelsonctl` as a kubectl plugin, which always addresses a release on Kubernetes. */
import '../platform/process/process-defaults.ts'
import { kubectlPlugin } from '../tools/keelsonctl/program.ts'
import { runKeelsonctl } from './run-keelsonctl.ts'

await runKeelsonctl(kubectlPlugin)
