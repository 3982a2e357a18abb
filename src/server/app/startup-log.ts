/** Startup log lines. They match etcd's, except that `--log-format=text` uses shorter ones. */
import { BrokenInvariant } from '../../base/assert.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { errorText } from '../../platform/telemetry/log-format.ts'
import type { Config } from '../config/config.ts'
import { keelsonVersion } from '../config/version.ts'

/** Logs all settings. The text format shows only the main ones, and the full set at debug level. */
export function logStart({ log: { format }, effective }: Config, logger: Logger): void {
  const all = { 'keelson-version': keelsonVersion, ...effective }
  if (format !== 'text') {
    logger.info('starting an etcd server', all)
    return
  }
  const { name, 'data-dir': dataDir } = effective
  logger.info('starting an etcd server', { 'keelson-version': keelsonVersion, name, 'data-dir': dataDir })
  logger.debug('effective settings', all)
}

/** Logs one line. The stack trace is included only for bugs, not for expected errors such as a port in use. */
export function logFailedStart({ log: { format } }: Config, logger: Logger, error: unknown): void {
  if (!(error instanceof Error) || isProgrammingError(error)) logger.fatal('discovery failed', { error })
  // etcd logs this message whatever the cause, and tools may search for it.
  else if (format !== 'text') logger.fatal('discovery failed', { error: errorText(error) })
  else logger.fatal(`cannot start: ${errorText(error)}`)
}

function isProgrammingError(error: Error): boolean {
  return [BrokenInvariant, TypeError, RangeError, ReferenceError].some((kind) => error instanceof kind)
}
