import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { rangeOf, TestStore, tinySteps } from '../../../../test/support/fixtures/store.ts'
import { isFullForm } from '../../../../test/support/full-form.ts'
import { defined } from '../../../base/assert.ts'
import { inRange, keyRange } from '../../../base/bytes.ts'
import { Model, type ModelRow } from '../model.fixture.ts'
import { deleteRequest, putRequest, txnRequest } from '../requests.fixture.ts'
import type { Event } from '../types/key-value.ts'
import type { Outcome } from '../types/requests.ts'
import { defaultStepSizes, type StepSizes } from '../types/steps.ts'
import { Client, hubOf, settle, watchOf } from './watch.fixture.ts'
import type { WatchHub } from './watch-hub.ts'
import type { WatchStream } from './watch-stream.ts'
import type { WatchRequest } from './watcher.ts'

const watchRequest = fc.record({
  key: fc.constantFrom('\0', 'a', 'b', 'd'),
  rangeEnd: fc.constantFrom('', '\0', 'c', 'z'),
  startRevision: fc.constantFrom(0, 0, 1, 2, 3, 5, 8, 20),
  prevKv: fc.boolean(),
  noPut: fc.integer({ min: 0, max: 4 }).map((n) => n === 0),
  noDelete: fc.integer({ min: 0, max: 4 }).map((n) => n === 0),
})
const client = fc.integer({ min: 0, max: 2 })
const step = fc.oneof(
  { weight: 6, arbitrary: putRequest.map((request) => ({ kind: 'put' as const, request })) },
  { weight: 2, arbitrary: deleteRequest.map((request) => ({ kind: 'delete' as const, request })) },
  { weight: 3, arbitrary: txnRequest.map((request) => ({ kind: 'txn' as const, request })) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('watch' as const), client, request: watchRequest }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('cancel' as const), client, id: fc.integer({ min: 0, max: 3 }) }),
  },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('drain' as const), client }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('compact' as const), behind: fc.integer({ min: 1, max: 6 }) }),
  },
  { weight: 2, arbitrary: fc.constant({ kind: 'flush' as const }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('turns' as const), turns: fc.integer({ min: 1, max: 4 }) }) },
)
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

/** A watcher's request and the events that it has received. */
interface WatcherRecord {
  readonly request: WatchRequest
  readonly from: number
  readonly events: Event[]
  ended: boolean
  canceled: boolean
}

interface Delivery {
  readonly rooms: readonly number[]
  readonly delivery?: 'rounds' | 'roundsWithoutMemory'
  readonly appliesPerFlush?: number
}

class Scene {
  readonly model = new Model()
  readonly #test: TestStore
  readonly #hub: WatchHub
  readonly #clients: { readonly client: Client; readonly heard: Map<number, WatcherRecord> }[]
  readonly #all: WatcherRecord[] = []
  /** Adds enough watchers to each watched range that it is served in rounds. */
  readonly #crowd: WatchStream | undefined
  readonly #appliesPerFlush: number
  #applies = 0
  #pauses = 0

  constructor(test: TestStore, { rooms, delivery, appliesPerFlush = 1 }: Delivery) {
    this.#appliesPerFlush = appliesPerFlush
    this.#test = test
    this.#hub = hubOf(test, undefined, delivery === 'roundsWithoutMemory' ? 0 : undefined)
    this.#crowd = delivery === undefined ? undefined : this.#hub.open({ send: () => true, fail: assert.ifError })
    this.#clients = rooms.map((room) => ({ client: new Client(this.#hub, room), heard: new Map() }))
  }

  async run(step: Step): Promise<void> {
    const { store } = this.#test
    switch (step.kind) {
      case 'put':
        this.model.put(step.request)
        await this.#apply(store.applyPut(step.request))
        break
      case 'delete':
        this.model.deleteRange(step.request)
        await this.#apply(store.applyDeleteRange(step.request))
        break
      case 'txn':
        this.model.txn(step.request)
        await this.#apply(store.applyTxn(step.request))
        break
      case 'compact': {
        const revision = store.revision - step.behind
        this.model.compact(revision)
        store.applyCompaction(revision).ok?.finished.catch(() => undefined)
        break
      }
      case 'watch':
        for (let i = 0; i < 8; i++) this.#crowd?.create(watchOf({ ...step.request, watchId: 0 }))
        this.#watch(this.#of(step.client), watchOf(step.request))
        break
      case 'cancel': {
        const { client, heard } = this.#of(step.client)
        client.stream.cancel(step.id)
        const canceled = heard.get(step.id)
        if (canceled !== undefined) canceled.canceled = true
        heard.delete(step.id)
        break
      }
      case 'drain':
        this.#of(step.client).client.drain()
        break
      case 'flush':
        await this.#test.flush()
        break
      case 'turns':
        await settle(step.turns)
        break
    }
    this.#listen()
  }

  /** Delivers all outstanding events and compares them with the model. */
  async finish(): Promise<void> {
    this.#hub.flush()
    for (let i = 0; i < 30; i++) {
      for (const { client } of this.#clients) client.drain()
      await settle(8)
      this.#listen()
    }
    assert.equal(this.#hub.stats.slowWatchers, 0)
    for (const heard of this.#all) this.#compare(heard)
    await this.#hub.close()
    await this.#test.store.close()
  }

  async #apply(outcome: Outcome<unknown>): Promise<void> {
    await this.#test.apply(outcome, async () => {
      // A watcher created during a paused apply receives all of its changes, and only after it commits.
      const { key, rangeEnd } = rangeOf()
      const startRevision = this.#pauses % 4 === 0 ? 0 : 2
      const prevKv = this.#pauses % 8 === 0
      const request = { key, rangeEnd, startRevision, prevKv, noPut: false, noDelete: false }
      if (this.#pauses++ % 2 === 0) this.#watch(this.#of(0), watchOf(request))
      await settle(3)
      this.#listen()
    })
    if (++this.#applies % this.#appliesPerFlush === 0) this.#hub.flush()
  }

  #of(client: number): { readonly client: Client; readonly heard: Map<number, WatcherRecord> } {
    return defined(this.#clients[client], 'a client', client)
  }

  #watch({ client, heard }: { client: Client; heard: Map<number, WatcherRecord> }, request: WatchRequest): void {
    this.#listen()
    const from = request.startRevision === 0 ? this.#test.store.revision + 1 : request.startRevision
    client.stream.create(request)
    const created = client.messages[0]
    if (created === undefined || created.watchId === -1) {
      client.take()
      return
    }
    assert(created.created, 'the first message of a watcher says that it is created')
    const one = { request, from, events: [], ended: false, canceled: false }
    heard.set(created.watchId, one)
    this.#all.push(one)
  }

  #listen(): void {
    for (const { client, heard } of this.#clients) {
      for (const message of client.take()) {
        if (message.created) continue
        const one = heard.get(message.watchId)
        if (message.canceled && message.compactRevision === 0) continue
        assert(one !== undefined && !one.ended, 'nothing is heard after the end')
        if (message.canceled) {
          assert(message.revision === 0 && message.compactRevision === this.model.compactRevision)
          one.ended = true
        }
        one.events.push(...message.events)
        const last = message.events.at(-1)
        if (last !== undefined) assert(last.kv.modRevision <= message.revision)
      }
    }
  }

  #compare({ request, from, events, ended, canceled }: WatcherRecord): void {
    const range = keyRange(request.key, request.rangeEnd)
    const want = this.model.rows.filter(
      ({ main, kv, deleted }) =>
        main >= from && inRange(range, kv.key) && (deleted ? !request.noDelete : !request.noPut),
    )
    if (ended || canceled) {
      // A canceled watcher has received a prefix of the events, ending at a revision boundary.
      const next = want[events.length]
      assert.notEqual(next?.main, events.at(-1)?.kv.modRevision ?? -1)
      want.length = events.length
    }
    assert.deepEqual(
      events.map(({ type, kv }) => `${type} ${kv.key}@${kv.modRevision} ${kv.version} ${kv.value} ${kv.lease}`),
      want.map(
        ({ deleted, kv }) =>
          `${deleted ? 'delete' : 'put'} ${kv.key}@${kv.modRevision} ${kv.version} ${kv.value} ${kv.lease}`,
      ),
    )
    for (const [i, { prevKv }] of events.entries()) this.#comparePrevious(request, defined(want[i], 'a row'), prevKv)
  }

  #comparePrevious({ prevKv: asked }: WatchRequest, row: ModelRow, got: Event['prevKv']): void {
    const created = row.previous === undefined || (!row.deleted && row.kv.createRevision === row.main)
    if (!asked || created) assert.equal(got, undefined)
    // The previous value may be missing only if it is compacted, which depends on when the event was read.
    else if (got === undefined) assert(row.main - 1 < this.model.compactRevision, 'what is not compacted is told')
    else assert.deepEqual({ ...got, value: `${got.value}` }, { ...row.previous, value: `${row.previous?.value}` })
  }
}

interface SceneOptions extends Delivery {
  readonly name: string
  readonly valueCacheBytes: number
  readonly steps?: StepSizes
}

const scenes: readonly SceneOptions[] = [
  { name: 'clients that are always ready', valueCacheBytes: 1_000_000, rooms: [1e9, 1e9, 1e9] },
  { name: 'slow clients', valueCacheBytes: 1_000_000, rooms: [1, 2, 5] },
  { name: 'slow clients and values that are only on disk', valueCacheBytes: 0, rooms: [1, 3, 1e9] },
  { name: 'rounds', valueCacheBytes: 1_000_000, rooms: [1e9, 3, 1e9], delivery: 'rounds' },
  { name: 'rounds that run out of memory', valueCacheBytes: 0, rooms: [1e9, 3, 1e9], delivery: 'roundsWithoutMemory' },
  { name: 'applies with minimal steps', valueCacheBytes: 1_000_000, rooms: [1e9, 3, 1e9], steps: tinySteps },
  { name: 'merged revisions', valueCacheBytes: 1_000_000, rooms: [1e9, 2, 1e9], appliesPerFlush: 12 },
  { name: 'merged revisions and values on disk', valueCacheBytes: 0, rooms: [1e9, 2, 1e9], appliesPerFlush: 12 },
]
for (const { name, valueCacheBytes, steps: sizes = defaultStepSizes, ...clients } of scenes) {
  test(`each watcher receives each event once, in order: ${name}`, async () => {
    const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), async (steps) => {
      const scene = new Scene(await TestStore.open({ valueCacheBytes, steps: sizes }), clients)
      for (const one of steps) await scene.run(one)
      await scene.finish()
    })
    await fc.assert(property, { numRuns: isFullForm ? 80 : 30, seed: 11 })
  })
}
