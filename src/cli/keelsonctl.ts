#!/usr/bin/env node
/** `keelsonctl`: the command-line client. Its commands, flags, output and exit codes match etcdctl's. */
import '../platform/process/process-defaults.ts'
import { program } from '../tools/keelsonctl/program.ts'
import { runKeelsonctl } from './run-keelsonctl.ts'

await runKeelsonctl(program)
