/** A watch that survives a pause or a lost connection, by resuming after the last event that it received. */

import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import { type Int64, routes } from '../../messages.ts'
import { decodeKeyValue, int64ToNumber, type KeyValue, toKeyRange, type WireKeyValue } from './etcd.ts'
import { keepConnected, stream } from './requests.ts'

interface WatchResponse {
  readonly header: { readonly revision: Int64 }
  readonly canceled?: boolean
  readonly cancel_reason?: string
  readonly compact_revision?: Int64
  readonly events?: readonly { readonly kv: WireKeyValue }[]
}

/** `value` is truncated, and `size` is its full length in bytes. A deletion has version 0. */
export interface SeenEvent extends KeyValue {
  readonly size: number
  readonly seenMs: number
}

const eventsKept = 200
/** The number of base64 characters kept of each value. Must be a multiple of four, so that they can be decoded. */
const valueDigitsKept = 256

function seenEvent({ value = '', ...kv }: WireKeyValue): SeenEvent {
  return {
    ...decodeKeyValue({ ...kv, value: value.slice(0, valueDigitsKept) }),
    size: atob(value).length,
    seenMs: Date.now(),
  }
}

export class PrefixWatch {
  /** The most recent events, newest first. */
  events: readonly SeenEvent[] = []
  count = 0
  connected = false
  error: Error | undefined
  readonly #prefix: Bytes
  #nextRevision: number | undefined

  constructor(prefix: Bytes, fromRevision: number | undefined) {
    this.#prefix = prefix
    this.#nextRevision = fromRevision
  }

  /**
   * Watches until the controller aborts. If the server cancels the watch, this aborts the controller. Failures are
   * stored in `error`.
   */
  run(controller: AbortController): Promise<void> {
    this.connected = false
    const connect = async () => {
      const create_request = { ...toKeyRange({ key: this.#prefix, prefix: true }), start_revision: this.#nextRevision }
      for await (const response of stream<WatchResponse>(routes.watch, { create_request }, controller.signal)) {
        if (response.canceled) {
          const compacted = `Events before revision ${response.compact_revision} are compacted. Watch from there or later.`
          this.#onLost(new Error(response.compact_revision ? compacted : response.cancel_reason))
          return controller.abort()
        }
        this.#onResponse(response)
      }
    }
    return keepConnected(controller.signal, connect, (error) => this.#onLost(error))
  }

  #onLost(error: Error): void {
    this.connected = false
    this.error = error
  }

  #onResponse({ header, events = [] }: WatchResponse): void {
    this.connected = true
    this.error = undefined
    const fresh = events
      .slice(-eventsKept)
      .map(({ kv }) => seenEvent(kv))
      .reverse()
    this.#nextRevision ??= int64ToNumber(header.revision) + 1
    if (fresh[0] === undefined) return
    this.#nextRevision = fresh[0].modRevision + 1
    this.events = [...fresh, ...this.events].slice(0, eventsKept)
    this.count += events.length
  }
}
