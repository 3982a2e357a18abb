/** Logs slow unary calls, and all unary calls at the debug level, with the message and the field names that etcd uses. */
import { keyToBytes } from '../../base/bytes.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { traceIds } from '../../platform/telemetry/trace-ids.ts'
import { codeNames } from '../../rules/errors.ts'
import type { CallOutcome, CallRecord } from '../api/calls/call-record.ts'
import { isHealthCheck } from './call-kinds.ts'
import { quoteText } from './json-text.ts'
import { type KeyAccess, keysOf } from './request-keys.ts'

const keysMax = 16

export class RequestLog {
  readonly #log: Logger
  readonly #slowMs: number
  readonly #wallMs: () => number

  /** @param slowMs calls that take longer are logged as warnings */
  constructor(log: Logger, slowMs: number, wallMs: () => number) {
    this.#log = log
    this.#slowMs = slowMs
    this.#wallMs = wallMs
  }

  record(record: CallRecord, outcome: CallOutcome): void {
    if (outcome.tookMs > this.#slowMs && !isHealthCheck(record, outcome.code))
      this.#log.warn('request stats', this.#fields(record, outcome))
    else if (this.#log.level === 'debug') this.#log.debug('request stats', this.#fields(record, outcome))
  }

  #fields(record: CallRecord, { code, response, responseBytes, tookMs }: CallOutcome): Record<string, unknown> {
    const keys = keysOf(record.request, response)
    const { count, deleted } = (response ?? {}) as { readonly count?: number; readonly deleted?: number }
    const omitted = keys.length > keysMax ? [`and ${keys.length - keysMax} more`] : []
    return {
      'start time': new Date(this.#wallMs() - tookMs).toISOString(),
      'time spent': `${tookMs.toFixed(3)}ms`,
      remote: record.peer,
      'response type': record.path,
      'request count': keys.filter(({ valueBytes }) => valueBytes !== undefined).length,
      'request size': record.requestBytes,
      'response count': count ?? deleted ?? 0,
      'response size': responseBytes,
      'request content': [...keys.slice(0, keysMax).map(formatAccess), ...omitted].join(' '),
      client: record.client.id,
      result: codeNames[code],
      ...traceIds(record.span),
    }
  }
}

/** Resembles the protobuf text format that etcd logs, such as `key:"/a" value_size:3`. */
function formatAccess({ op, key, rangeEnd = '', valueBytes }: KeyAccess): string {
  const quote = (text: string): string => quoteText(keyToBytes(text).toString())
  const fields = [
    `key:${quote(key)}`,
    ...(rangeEnd === '' ? [] : [`range_end:${quote(rangeEnd)}`]),
    ...(valueBytes === undefined ? [] : [`value_size:${valueBytes}`]),
  ].join(' ')
  return op === undefined ? fields : `${op}:<${fields}>`
}
