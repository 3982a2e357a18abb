/** Runs `keelson` as a process, in the mode that its first argument selects. */
import '../platform/process/process-defaults.ts'
import type { SaveCodeCache } from '../platform/process/load-program.ts'
import { nameProcess } from '../platform/process/process-name.ts'
import { requireUtf8Arguments } from '../platform/process/require-utf8.ts'
import type { DeferredLogLine } from '../platform/telemetry/log.ts'

export async function runKeelson(saveCodeCache: SaveCodeCache): Promise<void> {
  requireUtf8Arguments(['ETCD_', 'KEELSON_'], 1)
  const namingError = nameProcess()
  const [first = ''] = process.argv.slice(2)
  // Each mode imports only what it needs: a proxy does not load the member configuration.
  if (first === 'gateway' || first === 'grpc-proxy') {
    const { runProxy } = await import('../tools/proxy-programs/run-proxy.ts')
    saveCodeCache('proxy')
    process.exit(await runProxy(first, process.argv.slice(3)))
  }

  let argv: readonly string[] = process.argv.slice(2)
  const earlyLog: DeferredLogLine[] = []
  if (namingError !== undefined)
    earlyLog.push({
      level: 'warn',
      msg: 'cannot name this process etcd; pgrep and ps -C will not find it',
      fields: { error: namingError },
    })
  if (first === 'vault' || first === 'meta' || first === 'mini' || first === 'rbkv') {
    const { translate } = await import('../protocols/stores/commands/stores.ts')
    const own = await translate(first, process.argv.slice(3))
    if ('code' in own) {
      ;(own.code === 0 ? process.stdout : process.stderr).write(own.text)
      process.exit(own.code)
    }
    argv = own.argv
    earlyLog.push(own.line)
  }

  const { runMember } = await import('./run-member.ts')
  await runMember(argv, earlyLog, saveCodeCache)
}
