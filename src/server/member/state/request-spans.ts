/** The child spans that etcd creates for a call, with etcd's names, events and attributes. */
import { hexId } from '../../../base/bytes.ts'
import { toError } from '../../../base/error-message.ts'
import type { Attributes, Span } from '../../../platform/telemetry/tracing.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { RequestError } from '../../../rules/errors.ts'
import type { RangeRequest, TxnRequest } from '../../../state/mvcc/types/requests.ts'
import type { Finish } from '../loop/proposals.ts'
import {
  type KeyFormatter,
  keyFormatters,
  rangeAttributes,
  type TraceKeys,
  txnAttributes,
} from '../tracing/request-attributes.ts'
import { rulesOf } from './command-table.ts'

export class RequestSpans {
  readonly #formatKey: KeyFormatter

  constructor(keys: TraceKeys) {
    this.#formatKey = keyFormatters[keys]
  }

  /** Starts the span for a command, which lasts until the command is applied on this member. */
  begin(call: Span, request: CommandRequest, term: number): Span {
    const { name, attributes } = rulesOf(request).span
    const span = call.child(name, {
      attributes: { 'keelson.raft.term': term, ...attributes?.(request.value, this.#formatKey) },
    })
    span.event('Send raft proposal')
    return span
  }

  range<T>(call: Span, request: RangeRequest, read: () => T | Promise<T>): T | Promise<T> {
    return withChildSpan(call, 'range', rangeAttributes(request, this.#formatKey), read)
  }

  async renewLease<T>(call: Span, id: bigint, renew: () => Promise<T>): Promise<T> {
    return withChildSpan(call, 'lease_renew', { id: hexId(id) }, renew)
  }

  /** Traces a read-only transaction. */
  txn<T>(call: Span, request: TxnRequest, read: () => T | Promise<T>): T | Promise<T> {
    return withChildSpan(call, 'txn', txnAttributes(request, true, this.#formatKey), read)
  }
}

export function withRequestSpanEnd(span: Span, finish: Finish): Finish {
  return (error, result) => {
    span.event('Receive raft result')
    if (typeof result === 'object' && result !== null && 'revision' in result) {
      span.set('keelson.mvcc.revision', Number(result.revision))
    }
    span.end(error)
    finish(error, result)
  }
}

/** Ends the span when a linearizable read finishes waiting. */
export function withReadIndexSpanEnd(span: Span, finish: Finish): Finish {
  return (error: RequestError | undefined) => {
    span.end(error)
    finish(error, undefined)
  }
}

/** Runs `work` in a child span that ends with its result or error, whether synchronous or not. */
function withChildSpan<T>(
  call: Span,
  name: string,
  attributes: Attributes,
  work: () => T | Promise<T>,
): T | Promise<T> {
  const span = call.child(name, { attributes })
  const fail = (error: unknown): never => {
    span.end(toError(error))
    throw error
  }
  const done = (result: T): T => {
    span.end()
    return result
  }
  try {
    const result = work()
    return result instanceof Promise ? result.then(done, fail) : done(result)
  } catch (error) {
    return fail(error)
  }
}
