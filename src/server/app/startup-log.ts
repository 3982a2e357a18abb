/** Startup log lines. They match etcd's, except that `--log-format=text` uses shorter ones. */
import { BrokenInvariant } from '../../base/assert.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { errorText } from '../../platform/telemetry/log-format.ts'
import type { Config } from '../config/config.ts'
import { failedStartMessage } from '../config/config-error.ts'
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

/** Marks a failure to discover the initial members. Its message is etcd's. */
export class DiscoveryError extends Error {
  constructor(cause: unknown) {
    super('discovery failed', { cause })
  }
}

/** Logs one line. The stack trace is included only for bugs, not for expected errors such as a port in use. */
export function logFailedStart({ log: { format } }: Config, logger: Logger, error: unknown): void {
  const isDiscovery = error instanceof DiscoveryError
  const [msg, cause] = isDiscovery ? [error.message, error.cause] : [failedStartMessage, error]
  if (!(cause instanceof Error) || isProgrammingError(cause)) logger.fatal(msg, { error: cause })
  else if (format !== 'text') logger.fatal(msg, { error: errorText(cause) })
  else logger.fatal(`cannot start: ${isDiscovery ? `${msg}: ` : ''}${errorText(cause)}`)
}

function isProgrammingError(error: Error): boolean {
  return [BrokenInvariant, TypeError, RangeError, ReferenceError].some((kind) => error instanceof kind)
}
