/** Runs `keelsonctl` as a process, under any of its names. */
import '../platform/process/process-defaults.ts'
import type { SaveCodeCache } from '../platform/process/load-program.ts'
import { invokedName } from '../platform/process/process-name.ts'
import { requireUtf8Arguments } from '../platform/process/require-utf8.ts'
import { openStandardOutput } from '../platform/process/standard-output.ts'
import { kubectlPlugin, program } from '../tools/keelsonctl/program.ts'
import { type LazyProgram, listCommandNames } from '../tools/keelsonctl/shared/lazy-program.ts'
import { runProgram } from '../tools/keelsonctl/shared/program.ts'

interface Invocation {
  readonly isKubectlPlugin: boolean
  readonly saveCodeCache: SaveCodeCache
}

export async function runKeelsonctl({ isKubectlPlugin, saveCodeCache }: Invocation): Promise<void> {
  // A reader that closes the pipe early, such as `head`, is not an error.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error
    process.exit(0)
  })
  // After SIGHUP, the terminal or the reader of stderr may be gone. A lost message must not crash `lock` while its job still works.
  process.stderr.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EIO' && error.code !== 'EPIPE') throw error
  })
  requireUtf8Arguments(['ETCDCTL_', 'KEELSONCTL_'], 128)
  const invoked = isKubectlPlugin ? kubectlPlugin : { ...program, isEtcdctl: invokedName === 'etcdctl' }
  const words = process.argv.slice(2)
  process.on('exit', (code) => saveCodeCache(nameWorkload(invoked, words, code)))
  const streams = {
    get stdin() {
      return process.stdin
    },
    stdout: openStandardOutput(),
    stderr: process.stderr,
  }
  process.exitCode = await runProgram(invoked, words, process.env, streams)
  // Exit even if stdin is open or a connection is still closing.
  if (process.stdout.writableLength === 0) process.exit()
  // `drain` is emitted only if the buffer was full. A write callback runs after all earlier output, however little.
  process.stdout.write('', () => process.exit())
}

/** Each command calls other functions, and a failure calls fewer. The name contains no argument, which could be a secret. */
function nameWorkload(invoked: LazyProgram, words: readonly string[], exitCode: number): string {
  const names = new Set(listCommandNames(invoked))
  return `${words.find((word) => names.has(word)) ?? 'help'} ${exitCode}`
}
