/** Logs the OpenTelemetry SDK's problems: invalid variables, unreadable certificates, and rejected or dropped spans. */
import { DiagLogLevel, diag } from '@opentelemetry/api'
import { setGlobalErrorHandler } from '@opentelemetry/core'
import { toError } from '../../base/error-message.ts'
import { errorCode } from '../io/files.ts'
import type { Logger, LogLineFields } from './log.ts'

/** The minimum interval between warnings that differ only in their numbers. */
const warnIntervalMs = 60_000
const invalidHeaderName = 'a header has an invalid name: write OTEL_EXPORTER_OTLP_HEADERS as NAME=VALUE,NAME=VALUE'

/** Sets the SDK's process-wide logger and error handler, and returns the handler. */
export function logSdkProblems(logger: Pick<Logger, 'warn'>): { readonly onDropped: (error: unknown) => void } {
  const quietUntilMs = new Map<string, number>()
  const warnThrottled = (message: string, fields: LogLineFields): void => {
    const key = message.replaceAll(/\d+/g, '')
    const nowMs = performance.now()
    if (nowMs < (quietUntilMs.get(key) ?? 0)) return
    quietUntilMs.set(key, nowMs + warnIntervalMs)
    logger.warn(message, fields)
  }
  const warn = (message: string, ...details: unknown[]): void => {
    // The SDK rejects these variables in upper case. `readVariable` validates them instead.
    if (/_COMPRESSION is invalid|^OTEL_TRACES_SAMPLER/.test(message)) return
    const detail = details.filter((each) => typeof each === 'string').join(' ')
    // In a mistyped header, such as `Authorization: Bearer TOKEN==`, the name that the SDK quotes includes the token.
    warnThrottled(`OpenTelemetry: ${message.replace(/header '.*'/s, 'a header')}`, detail === '' ? {} : { detail })
  }
  // The SDK reports discarded resource attributes and a full queue at debug level.
  const debug = (message: string): void => {
    if (/^(EnvDetector failed|maxQueueSize reached)/.test(message)) warn(message)
  }
  const ignore = (): void => {}
  const listener = { error: warn, warn, info: ignore, debug, verbose: ignore }
  diag.setLogger(listener, { logLevel: DiagLogLevel.DEBUG, suppressOverrideMessage: true })
  const onDropped = (cause: unknown): void => {
    // Node.js also quotes the name of a mistyped header.
    const error = errorCode(cause) === 'ERR_INVALID_HTTP_TOKEN' ? invalidHeaderName : toError(cause)
    warnThrottled('dropped spans that could not be exported', { error })
  }
  setGlobalErrorHandler(onDropped)
  return { onDropped }
}
