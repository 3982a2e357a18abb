/** Runs `keelsonctl` as a process, under any of its names. */
import { invokedName } from '../platform/process/process-name.ts'
import { requireUtf8Arguments } from '../platform/process/require-utf8.ts'
import { kubectlPlugin, program } from '../tools/keelsonctl/program.ts'
import { runProgram } from '../tools/keelsonctl/shared/program.ts'

export async function runKeelsonctl({ isKubectlPlugin }: { readonly isKubectlPlugin: boolean }): Promise<void> {
  // A reader that closes the pipe early, such as `head`, is not an error.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error
    process.exit(0)
  })
  requireUtf8Arguments(['ETCDCTL_', 'KEELSONCTL_'], 128)
  const invoked = isKubectlPlugin ? kubectlPlugin : { ...program, isEtcdctl: invokedName === 'etcdctl' }
  process.exitCode = await runProgram(invoked, process.argv.slice(2), process.env)
  // Exit even if stdin is open or a connection is still closing.
  if (process.stdout.writableLength === 0) process.exit()
  // `drain` is emitted only if the buffer was full. A write callback runs after all earlier output, however little.
  process.stdout.write('', () => process.exit())
}
