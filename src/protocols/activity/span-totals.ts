/** Adds the client and the amount of work to the span of a traced call. The span ends after the call is recorded. */
import type { CallRecord } from '../api/calls/call-record.ts'

export class SpanTotals {
  /** By span, which the steps of a call share. */
  readonly #keysScanned = new WeakMap<object, number>()

  addScan(span: object, keys: number): void {
    this.#keysScanned.set(span, (this.#keysScanned.get(span) ?? 0) + keys)
  }

  /** Does nothing for a call that is not traced. */
  record({ span, client }: CallRecord, requestBytes: number, responseBytes: number): void {
    if (span === undefined) return
    span.set('keelson.client.id', client.id)
    span.set('keelson.keys_scanned', this.#keysScanned.get(span) ?? 0)
    span.set('keelson.request.bytes', requestBytes)
    span.set('keelson.response.bytes', responseBytes)
  }
}
