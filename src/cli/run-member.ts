/** Runs a member as a process: reads its configuration, restarts with better settings if needed, and serves. */

import { toError } from '../base/error-message.ts'
import { isInImage } from '../platform/io/in-image.ts'
import { adviseOnPermissions } from '../platform/io/permission-advice.ts'
import { readText } from '../platform/io/text-file.ts'
import type { SaveCodeCache } from '../platform/process/load-program.ts'
import { createLogger, type DeferredLogLine, type Logger } from '../platform/telemetry/log.ts'
import { errorText } from '../platform/telemetry/log-format.ts'
import { canReexec } from '../server/app/can-reexec.ts'
import { EarlyListeners } from '../server/app/early-listeners.ts'
import { reexecWithSettings } from '../server/app/startup-settings.ts'
import { parseCommandLine } from '../server/config/command-line.ts'
import type { Config } from '../server/config/config.ts'
import { failedStartMessage } from '../server/config/config-error.ts'

/** @param earlyLog lines to log once the logger exists */
export async function runMember(
  argv: readonly string[],
  earlyLog: readonly DeferredLogLine[],
  saveCodeCache: SaveCodeCache,
): Promise<void> {
  const filesRead: string[] = []
  const readFile = (path: string): string => {
    filesRead.push(path)
    return readText(path)
  }
  const conventions = isInImage ? (await import('../server/image/conventions.ts')).imageConventions() : undefined
  const commandLine = parseCommandLine(argv, process.env, readFile, conventions)
  saveCodeCache('configuration')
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
  const advice = await reexecWithSettings(commandLine.config, canReexec(commandLine.config, filesRead))
  const logger = await openLog(commandLine.config)
  if (advice !== undefined) logger.info('other startup settings would suit this machine better', { advice })
  for (const { level, msg, fields } of [...earlyLog, ...commandLine.log]) logger[level](msg, fields)
  const earlyListeners = await EarlyListeners.open(commandLine.config, logger)
  // Imported lazily to keep `--version`, `--help` and the restart fast, and to open the ports early.
  const { runServer } = await import('../server/app/run-server.ts')
  // The last chance, because the server changes V8's flags.
  saveCodeCache('member')
  process.exitCode = await runServer(commandLine.config, logger, earlyListeners)
  logger.close()
  // Exit even if something, such as a scraper's idle keep-alive connection, keeps the event loop alive.
  process.exit()
}

/** Exits if an output cannot be opened. */
async function openLog({ log, logRotation }: Config): Promise<Logger> {
  const options = { ...log, caller: 'cli/keelson.ts' }
  try {
    if (logRotation === undefined) return createLogger(options)
    return (await import('../platform/telemetry/log-rotation.ts')).createRotatingLogger(options, logRotation)
  } catch (error) {
    const logger = createLogger({ ...options, outputs: [] })
    logger.fatal(failedStartMessage, { error: errorText(toError(error)), advice: adviseOnPermissions(error) })
    logger.close()
    return process.exit(1)
  }
}
