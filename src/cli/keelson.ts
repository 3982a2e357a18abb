#!/usr/bin/env node
/**
 * `keelson`: the server. Parses the command line, then runs one member until a signal or a fault stops it. Like `etcd`,
 * it also provides two proxies, `keelson gateway` and `keelson grpc-proxy`. Subcommands such as `keelson vault` accept
 * the command lines of the other stores that it can replace.
 */
import '../platform/process/process-defaults.ts'
import { readText } from '../platform/io/text-file.ts'
import { requireUtf8Arguments } from '../platform/process/require-utf8.ts'
import type { DeferredLogLine } from '../platform/telemetry/log.ts'

requireUtf8Arguments(['ETCD_', 'KEELSON_'], 1)
const [first = ''] = process.argv.slice(2)
// Each mode imports only what it needs: a proxy does not load the member configuration.
if (first === 'gateway' || first === 'grpc-proxy') {
  const { runProxy } = await import('../tools/proxy-programs/run-proxy.ts')
  process.exit(await runProxy(first, process.argv.slice(3)))
}

let argv: readonly string[] = process.argv.slice(2)
let translated: DeferredLogLine | undefined
if (first === 'vault' || first === 'meta' || first === 'mini' || first === 'rbkv') {
  const { translate } = await import('../protocols/stores/commands/stores.ts')
  const own = await translate(first, process.argv.slice(3))
  if ('code' in own) {
    ;(own.code === 0 ? process.stdout : process.stderr).write(own.text)
    process.exit(own.code)
  }
  argv = own.argv
  translated = own.line
}

const { parseCommandLine } = await import('../server/config/command-line.ts')
const { createLogger } = await import('../platform/telemetry/log.ts')
const filesRead: string[] = []
const commandLine = parseCommandLine(argv, process.env, (path) => {
  filesRead.push(path)
  return readText(path)
})
if (commandLine.kind === 'exit') {
  process.stdout.write(commandLine.stdout)
  process.stderr.write(commandLine.stderr)
  if (commandLine.log.length > 0) {
    const logger = createLogger({ level: 'info', format: 'json', outputs: [], caller: 'cli/keelson.ts' })
    for (const { level, msg, fields } of commandLine.log) logger[level](msg, fields)
    logger.close()
  }
  process.exitCode = commandLine.code
} else {
  const { reexecWithSettings } = await import('../server/app/startup-settings.ts')
  const { canReexec } = await import('../server/app/can-reexec.ts')
  const advice = await reexecWithSettings(commandLine.config, canReexec(commandLine.config, filesRead))
  const { log, logRotation } = commandLine.config
  const logOptions = { ...log, caller: 'cli/keelson.ts' }
  const logger =
    logRotation === undefined
      ? createLogger(logOptions)
      : (await import('../platform/telemetry/log-rotation.ts')).createRotatingLogger(logOptions, logRotation)
  if (advice !== undefined) logger.info('other startup settings would suit this machine better', { advice })
  if (translated !== undefined) logger.info(translated.msg, translated.fields)
  for (const { level, msg, fields } of commandLine.log) logger[level](msg, fields)
  // Imported lazily to keep `--version` and `--help` fast.
  const { runServer } = await import('../server/app/run-server.ts')
  process.exitCode = await runServer(commandLine.config, logger)
  logger.close()
  // Exit even if something, such as a scraper's idle keep-alive connection, keeps the event loop alive.
  process.exit()
}
