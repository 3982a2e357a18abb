/**
 * Mimics the Kubernetes API server: many short-lived narrow watches on one stream, with progress requests. Each watch
 * resumes on another member from the last revision it received.
 */
import { inRange, keyRange } from '../../../../src/base/bytes.ts'
import {
  FilterType,
  type WatchRequestInit,
  type WatchResponse,
  WatchService,
} from '../../../../src/generated/etcdserverpb/watch.ts'
import { type Event, EventType } from '../../../../src/generated/mvccpb/kv.ts'
import type { World } from '../world.ts'
import { Client } from './client.ts'
import { drawRange } from './key-ranges.ts'

interface Watch {
  readonly key: string
  readonly rangeEnd: string
  readonly prevKv: boolean
  readonly filters: FilterType[]
  readonly progressNotify: boolean
  /** All events up to this revision have been seen. If undefined, the watch starts at the member's current revision. */
  revision: number | undefined
}

type Request = NonNullable<WatchRequestInit['requestUnion']>

const watchesAtOnce = 3
const wholeStream = -1

export function runInformer(world: World): Promise<void> {
  const client = new Client(world, 'informer')
  const watches = new Set<Watch>()
  return client.repeat(() => new Session(client, watches).run())
}

/** One watch stream. */
class Session {
  readonly #client: Client
  readonly #watches: Set<Watch>
  /** Pending create requests. Clients match them to responses by order. */
  readonly #asked: [id: number, Watch, canceledBefore: readonly number[]][] = []
  readonly #canceled: number[] = []
  readonly #created = new Map<number, Watch>()
  readonly #notifiedMs = new Map<Watch, number>()
  #fragments: Event[] = []
  #lastId = 0

  constructor(client: Client, watches: Set<Watch>) {
    this.#client = client
    this.#watches = watches
  }

  run(): Promise<void> {
    const client = this.#client
    const requests = this.#requests()
    const next = (): WatchRequestInit => ({ requestUnion: requests.next().value })
    const options = { deadlineMs: client.random.between(500, 8_000), next }
    return client.stream(WatchService.methods.watch, next(), options, (response) => {
      this.#take(response)
      return 'more'
    })
  }

  *#requests(): Generator<Request, never> {
    const { random } = this.#client
    for (const watch of [...this.#watches]) yield this.#create(watch)
    for (;;) {
      if (this.#watches.size < watchesAtOnce) yield this.#create(this.#drawWatch())
      else if (random.chance(0.8) || this.#created.size === 0) yield { case: 'progressRequest', value: {} }
      else yield this.#cancel(...random.pick([...this.#created]))
    }
  }

  #drawWatch(): Watch {
    const { random, world } = this.#client
    return {
      ...drawRange(this.#client),
      prevKv: random.chance(0.5),
      filters: random.pick([[], [], [FilterType.NOPUT], [FilterType.NODELETE]]),
      progressNotify: random.chance(0.5),
      revision: random.chance(0.3) ? undefined : Math.max(world.firstRevision, world.revision + random.between(-30, 3)),
    }
  }

  #create(watch: Watch): Request {
    const { random } = this.#client
    const { revision = -1, ...what } = watch
    const watchId = ++this.#lastId
    this.#watches.add(watch)
    this.#asked.push([watchId, watch, this.#canceled.splice(0)])
    const fragment = random.chance(0.5)
    return { case: 'createRequest', value: { ...what, fragment, watchId, startRevision: revision + 1 } }
  }

  #cancel(watchId: number, watch: Watch): Request {
    this.#watches.delete(watch)
    this.#canceled.push(watchId)
    return { case: 'cancelRequest', value: { watchId } }
  }

  #take(response: WatchResponse): void {
    const { header, watchId, created, canceled, fragment, events } = response
    const { runLog } = this.#client.world
    const revision = header?.revision ?? 0
    const watch = this.#created.get(watchId)
    if (created) this.#onCreated(response)
    else if (watchId === wholeStream) {
      runLog.count('progress requests answered')
      for (const each of this.#created.values()) this.#advance(each, revision, [])
    } else if (watch === undefined) {
      // A cancel response may arrive for a watch that a compaction has already canceled.
      if (!canceled) this.#fail(`hears of watch ${watchId}, which it does not have`)
    } else if (canceled) {
      this.#created.delete(watchId)
      this.#watches.delete(watch)
    } else if (fragment) {
      runLog.count('fragments')
      this.#fragments.push(...events)
    } else {
      if (events.length === 0) this.#onNotified(watch)
      this.#advance(watch, events.at(-1)?.kv?.modRevision ?? revision, [...this.#fragments.splice(0), ...events])
    }
  }

  #onNotified(watch: Watch): void {
    if (!watch.progressNotify) this.#fail(`gets a progress notification for ${watch.key} without having asked for them`)
    const { nowMs, runLog } = this.#client.world
    // Periodic notifications are a second apart.
    if (nowMs - (this.#notifiedMs.get(watch) ?? Number.NEGATIVE_INFINITY) < 100)
      runLog.count('early progress notifications')
    this.#notifiedMs.set(watch, nowMs)
  }

  #onCreated({ header, watchId, canceled }: WatchResponse): void {
    const [id, watch, canceledBefore] = this.#asked.shift() ?? []
    const ignored = canceledBefore?.find((each) => this.#created.has(each))
    if (ignored !== undefined) this.#fail(`has canceled watch ${ignored}, and a later request is answered first`)
    if (canceled) return
    if (watch === undefined || id !== watchId) this.#fail(`waits for the creation of watch ${id}, and gets ${watchId}`)
    else {
      watch.revision ??= header?.revision
      this.#created.set(watchId, watch)
    }
  }

  #advance(watch: Watch, upTo: number, events: readonly Event[]): void {
    const { key, rangeEnd, filters, revision: after = 0 } = watch
    if (upTo < after) this.#fail(`has seen ${key} up to revision ${after}, and is taken back to ${upTo}`)
    if (watch.prevKv) this.#expectPrevious(events)
    const range = keyRange(key, rangeEnd)
    const wants = ({ type, kv }: Event): boolean =>
      inRange(range, kv?.key ?? '') &&
      !filters.includes(type === EventType.PUT ? FilterType.NOPUT : FilterType.NODELETE)
    this.#client.world.history.onExcerpt({ after, upTo, wants, events })
    watch.revision = upTo
  }

  #expectPrevious(events: readonly Event[]): void {
    const { replicas, runLog } = this.#client.world
    for (const { kv, prevKv } of events) {
      if (kv === undefined || prevKv !== undefined || kv.version === 1 || kv.modRevision <= replicas.compactRevision)
        continue
      runLog.fail('watches tell the previous state', `none comes with ${kv.key} at revision ${kv.modRevision}`)
    }
  }

  #fail(what: string): void {
    this.#client.world.runLog.fail('watches are whole and in order', `the informer ${what}`)
  }
}
