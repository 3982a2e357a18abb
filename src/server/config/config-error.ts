/**
 * Configuration errors, reported as in etcd. An invalid command line prints to stderr and exits with 2. An invalid
 * setting writes a log line and exits with 1.
 */
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { startupExitCodes } from '../../rules/exit-codes.ts'

/** Aborts startup. Caught only by `parseCommandLine`. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
  readonly code: number
  /** The line to log as JSON. If undefined, `message` is written to stderr as is. */
  readonly line: DeferredLogLine | undefined

  constructor(code: number, message: string, line?: DeferredLogLine, options?: ErrorOptions) {
    super(message, options)
    this.code = code
    this.line = line
  }
}

/** The command line cannot be parsed. Exits with 2. */
export function usageError(message: string, options?: ErrorOptions): ConfigError {
  return new ConfigError(startupExitCodes.badFlags, message, undefined, options)
}

/** The settings are invalid or conflict. Exits with 1. */
export function invalidConfigError(error: string, options?: ErrorOptions): ConfigError {
  return new ConfigError(1, error, { level: 'warn', msg: 'failed to verify flags', fields: { error } }, options)
}

/** The message of the fatal line for a member that cannot start. */
export const failedStartMessage = 'failed to start'

/** An error that etcd only detects during startup. Exits with 1. */
export function startupConfigError(error: string): ConfigError {
  return new ConfigError(1, error, { level: 'fatal', msg: failedStartMessage, fields: { error } })
}
