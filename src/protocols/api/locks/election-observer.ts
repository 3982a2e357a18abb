/**
 * Observes an election: streams the current leader, then every change of leader or proclaimed value.
 *
 * Each round reads the oldest key under the election's name or, if there is none, waits for the first put. It then
 * watches that key until it is deleted, which starts the next round.
 */
import { prefixEnd } from '../../../base/bytes.ts'
import type { LeaderResponseInit } from '../../../generated/v3electionpb/v3election.ts'
import type { Event, KeyValue } from '../../../state/mvcc/types/key-value.ts'
import type { KeyRange, WatchStream } from '../../../state/mvcc/watch/watch-stream.ts'
import { header } from '../calls/header.ts'
import { keepIdentity } from '../calls/inner-call.ts'
import type { MemberPort } from '../calls/member-port.ts'
import type { CallContext, ResponseStream } from '../calls/service.ts'
import { StreamAccess } from '../calls/stream-access.ts'
import { toConcurrencyError } from './concurrency-error.ts'
import { type LockQueue, queuePrefix, watchDefaults } from './lock-queue.ts'

export class ElectionObserver {
  readonly #backend: MemberPort
  readonly #queue: LockQueue
  readonly #name: string
  readonly #stream: ResponseStream<LeaderResponseInit>
  readonly #range: KeyRange
  readonly #access: StreamAccess
  #watches: WatchStream | undefined
  /** Interrupts the current wait, for example when the stream closes. */
  #wake: (() => void) | undefined
  #writable = true

  constructor(backend: MemberPort, queue: LockQueue, name: string, stream: ResponseStream<LeaderResponseInit>) {
    this.#backend = backend
    this.#queue = queue
    this.#name = name
    this.#stream = stream
    const key = queuePrefix(name)
    this.#range = { key, rangeEnd: prefixEnd(key) }
    this.#access = new StreamAccess(backend, stream, { ranges: () => [this.#range] })
  }

  start(): void {
    this.#stream.onDrain(() => {
      this.#writable = true
      if (this.#watches !== undefined) this.#watches.drained()
      else this.#wake?.()
    })
    this.#stream.onEnd(() => this.#wake?.())
    this.#run().catch((error: unknown) => this.#stream.end(toConcurrencyError(error)))
  }

  async #run(): Promise<void> {
    let caller: CallContext = this.#stream
    for (let isFirst = true; !this.#stream.ended; isFirst = false) {
      const oldest = await this.#queue.readOldest(this.#name, caller)
      if (this.#stream.ended || (isFirst && !this.#access.admit(this.#range))) return
      caller = keepIdentity(this.#backend.auth, caller)
      let key = oldest.kv?.key
      let revision = oldest.revision
      if (key === undefined) {
        const first = await this.#waitForFirstPut(revision)
        if (first === undefined) continue
        key = first.key
        revision = first.modRevision
        this.#send({ header: header(this.#backend, revision), kv: first })
      } else this.#send({ header: oldest.header, kv: oldest.kv })
      await this.#followUntilDeleted(key, revision)
      if (!this.#writable) await this.#waitForDrain()
    }
  }

  #send(response: LeaderResponseInit): boolean {
    this.#writable = this.#access.check() && this.#stream.write(response)
    return this.#writable
  }

  /**
   * Waits for the first put under the name after `revision`. Returns undefined if the stream closes or the watch is
   * cancelled.
   */
  async #waitForFirstPut(revision: number): Promise<KeyValue | undefined> {
    let first: KeyValue | undefined
    await this.#watch({ ...this.#range, revision }, ({ kv, type }) => {
      if (type === 'put') first ??= kv
      return first !== undefined
    })
    return first
  }

  /** Sends each new value of the key until the key is deleted. */
  async #followUntilDeleted(key: string, revision: number): Promise<void> {
    await this.#watch({ key, rangeEnd: '', revision }, ({ kv, type }, revisionNow) => {
      if (type === 'put') this.#send({ header: header(this.#backend, revisionNow), kv })
      return type === 'delete'
    })
  }

  /**
   * Passes each event after `revision` to `isLast` until it returns true, the stream closes, or the revision is
   * compacted.
   */
  async #watch(
    { key, rangeEnd, revision }: { readonly key: string; readonly rangeEnd: string; readonly revision: number },
    isLast: (event: Event, revisionNow: number) => boolean,
  ): Promise<void> {
    if (this.#stream.ended) return
    const last = new Promise<void>((resolve, reject) => {
      let done = false
      this.#wake = resolve
      this.#watches = this.#backend.keys.openWatch({
        fail: reject,
        send: (message) => {
          for (const event of message.events) done ||= isLast(event, message.revision)
          if (done || message.canceled) resolve()
          return this.#writable
        },
      })
      this.#watches.create({ ...watchDefaults, key, rangeEnd, startRevision: revision + 1, watchId: 1 })
    })
    try {
      await last
    } finally {
      this.#wake = undefined
      this.#watches?.close()
      this.#watches = undefined
    }
  }

  #waitForDrain(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve
      if (this.#stream.ended) resolve()
    })
  }
}
