/**
 * Records the responses of a watch stream per watcher. Each watcher's responses are ordered, but those of different
 * watchers may interleave. The batching of events into responses also depends on timing.
 */
import type * as grpc from '@grpc/grpc-js'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { methods, type TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'

/** etcd syncs watchers that start in the past every 100 ms. Until then, other requests get different responses. */
const catchUpMs = 150

/** A request that is rejected immediately. Its response proves that all earlier requests have been read. */
const barrier = { requestUnion: { case: 'createRequest', value: { key: 'b', rangeEnd: 'a' } } } as const

type WatchCall = grpc.ClientDuplexStream<unknown, WatchResponse>

interface Message {
  readonly requestUnion?: {
    readonly case: string
    readonly value: { readonly startRevision?: number; readonly progressNotify?: boolean }
  }
}

export class WatchRecord {
  readonly #stream: WatchCall
  readonly #told: Record<string, unknown[]> = {}
  /** The option `progress_notify` of each create request. */
  readonly #creates: boolean[] = []
  #created = 0
  /** The watchers with that option. After a progress request, Keelson notifies them of new revisions for a while. */
  readonly #notified = new Set<number>()
  #hasRequestedProgress = false
  #ended = false

  constructor(client: TestClient, token: string | undefined) {
    this.#stream = client.stream(methods.watch, token === undefined ? {} : { token }) as WatchCall
    this.#stream.on('data', (message: WatchResponse) => this.#onMessage(message))
    this.#stream.on('error', ({ code, details }: grpc.ServiceError) => {
      this.#ended = true
      this.#note('end', { code, details })
    })
  }

  close(): void {
    this.#stream.cancel()
  }

  get told(): Readonly<Record<string, readonly unknown[]>> {
    return this.#told
  }

  /**
   * Resolves when the server has visibly processed the message.
   * @param revision the current revision
   */
  async send(message: unknown, revision: number): Promise<void> {
    const { requestUnion } = message as Message
    this.#stream.write(message)
    this.#hasRequestedProgress ||= requestUnion?.case === 'progressRequest'
    if (requestUnion?.case === 'createRequest') this.#creates.push(requestUnion.value.progressNotify === true)
    else {
      this.#stream.write(barrier)
      this.#creates.push(false)
    }
    await eventually(
      'a watch request gets a response',
      () => this.#ended || this.#created >= this.#creates.length || undefined,
      20_000,
    )
    const startRevision = requestUnion?.value.startRevision ?? 0
    if (startRevision > 0 && startRevision <= revision) await new Promise((resolve) => setTimeout(resolve, catchUpMs))
  }

  #onMessage({ header, watchId, created, canceled, compactRevision, cancelReason, events }: WatchResponse): void {
    const revision = header?.revision
    if (created) {
      const hasProgressNotify = this.#creates[this.#created++]
      if (hasProgressNotify) this.#notified.add(watchId)
      else this.#notified.delete(watchId)
    }
    if (created || canceled) {
      this.#note(created && canceled ? 'refused' : watchId, {
        revision,
        created,
        canceled,
        compactRevision,
        cancelReason,
      })
    } else if (events.length === 0 && watchId === -1) this.#note('progress', { progress: revision })
    else if (events.length === 0 && !(this.#hasRequestedProgress && this.#notified.has(watchId)))
      this.#note(watchId, { progress: revision })
    for (const event of events) this.#note(watchId, event)
  }

  #note(about: string | number, what: unknown): void {
    const notes = this.#told[about] ?? []
    this.#told[about] = notes
    notes.push(what)
  }
}
