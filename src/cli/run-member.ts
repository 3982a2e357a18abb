/** Runs a member as a process: reads its configuration, restarts with better settings if needed, and serves. */
import { readText } from '../platform/io/text-file.ts'
import { flushCompileCache } from '../platform/process/compile-cache.ts'
import { isInImage } from '../platform/process/in-image.ts'
import { createLogger, type DeferredLogLine } from '../platform/telemetry/log.ts'
import { canReexec } from '../server/app/can-reexec.ts'
import { reexecWithSettings } from '../server/app/startup-settings.ts'
import { parseCommandLine } from '../server/config/command-line.ts'

/** @param earlyLog lines to log once the logger exists */
export async function runMember(argv: readonly string[], earlyLog: readonly DeferredLogLine[]): Promise<void> {
  const filesRead: string[] = []
  const readFile = (path: string): string => {
    filesRead.push(path)
    return readText(path)
  }
  const conventions = isInImage ? (await import('../server/image/conventions.ts')).imageConventions() : undefined
  const commandLine = parseCommandLine(argv, process.env, readFile, conventions)
  if (commandLine.kind === 'exit') {
    process.stdout.write(commandLine.stdout)
    process.stderr.write(commandLine.stderr)
    if (commandLine.log.length > 0) {
      const logger = createLogger({ level: 'info', format: 'json', outputs: [], caller: 'cli/keelson.ts' })
      for (const { level, msg, fields } of commandLine.log) logger[level](msg, fields)
      logger.close()
    }
    process.exitCode = commandLine.code
    return
  }
  flushCompileCache()
  const advice = await reexecWithSettings(commandLine.config, canReexec(commandLine.config, filesRead))
  const { log, logRotation } = commandLine.config
  const logOptions = { ...log, caller: 'cli/keelson.ts' }
  const logger =
    logRotation === undefined
      ? createLogger(logOptions)
      : (await import('../platform/telemetry/log-rotation.ts')).createRotatingLogger(logOptions, logRotation)
  if (advice !== undefined) logger.info('other startup settings would suit this machine better', { advice })
  for (const { level, msg, fields } of [...earlyLog, ...commandLine.log]) logger[level](msg, fields)
  // Imported lazily to keep `--version`, `--help` and the restart fast.
  const { runServer } = await import('../server/app/run-server.ts')
  flushCompileCache()
  process.exitCode = await runServer(commandLine.config, logger)
  logger.close()
  // Exit even if something, such as a scraper's idle keep-alive connection, keeps the event loop alive.
  process.exit()
}
