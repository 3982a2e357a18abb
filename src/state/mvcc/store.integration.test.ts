import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { putOf, rangeOf, TestStore, tinySteps, yieldToLoop } from '../../../test/support/fixtures/store.ts'
import { isFullForm } from '../../../test/support/full-form.ts'
import { crc32c } from '../../base/crc32c.ts'
import { RequestError } from '../../rules/errors.ts'
import { revisionKey } from '../../storage/engine/keyspace.ts'
import { hashPlannedRows } from './hash/hash-kv.ts'
import { Model } from './model.fixture.ts'
import { deleteRequest, putRequest, rangeRequest, txnRequest } from './requests.fixture.ts'
import type { Store } from './store.ts'
import type { KeyValue } from './types/key-value.ts'
import {
  mapOutcome,
  type Outcome,
  type PutRequest,
  type RangeRequest,
  type RangeResult,
  type RequestOp,
  type WriteResult,
} from './types/requests.ts'
import { decodeKeyRow, encodeRow, encodeTombstone } from './types/row.ts'
import { defaultStepSizes, type StepSizes } from './types/steps.ts'

const command = fc.oneof(
  { weight: 6, arbitrary: putRequest.map((request) => ({ kind: 'put' as const, request })) },
  { weight: 2, arbitrary: deleteRequest.map((request) => ({ kind: 'delete' as const, request })) },
  { weight: 4, arbitrary: txnRequest.map((request) => ({ kind: 'txn' as const, request })) },
  { weight: 5, arbitrary: rangeRequest.map((request) => ({ kind: 'range' as const, request })) },
  { weight: 1, arbitrary: fc.integer({ min: 0, max: 6 }).map((behind) => ({ kind: 'compact' as const, behind })) },
  { weight: 2, arbitrary: fc.constant({ kind: 'flush' as const }) },
  { weight: 1, arbitrary: fc.constant({ kind: 'reopen' as const }) },
  { weight: 1, arbitrary: fc.constant({ kind: 'crash' as const }) },
)
type Command = typeof command extends fc.Arbitrary<infer T> ? T : never

/** A store, its model, and the commands that the Raft log would replay after a crash. */
class StoreWithModel {
  readonly model = new Model()
  readonly #eager: boolean
  #real: TestStore
  #unflushed: Command[] = []
  #found: readonly number[] = []

  private constructor(real: TestStore, eager: boolean) {
    this.#real = real
    this.#eager = eager
  }

  static async open({ valueCacheBytes, eager, steps }: Kind): Promise<StoreWithModel> {
    const pair = new StoreWithModel(await TestStore.open({ valueCacheBytes, steps }), eager)
    await pair.#reopen()
    return pair
  }

  get real(): TestStore {
    return this.#real
  }

  async run(command: Command): Promise<void> {
    switch (command.kind) {
      case 'flush':
        return this.#real.flush()
      case 'reopen':
        await this.#stop()
        break
      case 'crash': {
        await this.#real.store.close()
        const replayed = this.#unflushed
        this.#unflushed = []
        await this.#reopen()
        for (const lost of replayed) await this.#apply(lost)
        break
      }
      case 'range':
        return this.#compareRange(command.request)
      default: {
        const got = await this.#apply(command, () => this.#onPause())
        assert.deepEqual(plain(got), plain(this.#expect(command)))
        assert.deepEqual(this.#real.leases.attached, this.model.leases)
        if (this.#eager) await this.#real.flush()
      }
    }
    await this.check()
  }

  /** Compares the store with the model at every revision. */
  async check(): Promise<void> {
    const { store } = this.#real
    assert.equal(store.revision, this.model.revision)
    assert.equal(store.compactRevision, this.model.compactRevision)
    assert.equal(store.keyCount, this.model.leases.size + (await this.#unleased()))
    await this.#checkRevisions()
  }

  async #onPause(): Promise<void> {
    await this.#checkRevisions()
    if (this.#eager) await this.#real.flush()
  }

  async #checkRevisions(): Promise<void> {
    const { store } = this.#real
    assert.equal(store.revision, this.model.revision)
    for (let revision = Math.max(1, store.compactRevision); revision <= store.revision; revision++) {
      await this.#compareRange(rangeOf({ revision }))
    }
    await this.#compareRange(rangeOf({ key: 'a', rangeEnd: 'c', limit: 1, countOnly: store.revision % 2 === 0 }))
  }

  /** Waits for compaction, then checks the hash and the remaining rows. */
  async finish(): Promise<void> {
    await this.#stop()
    await this.#real.settle()
    const { store, engine, counts } = this.#real
    for (let revision = Math.max(1, store.compactRevision); revision <= store.revision; revision++) {
      assert.equal((await store.hashKv(revision)).hash, hashOf(this.model, revision))
      const planned = await store.hashKv(revision, undefined, async (createPlan) => {
        const plan = await createPlan()
        return plan && hashPlannedRows(engine, plan)
      })
      assert.equal(planned.hash, hashOf(this.model, revision))
    }
    const rows = [...engine.rows.keys()].filter((key) => key.startsWith('k'))
    assert.equal(rows.length, this.model.rowsLeft().length)
    assert.equal(counts.of('revisions'), rows.length)
    const bytes = rows.reduce((sum, key) => sum + key.length + (engine.rows.get(key)?.length ?? 0), 0)
    assert.equal(store.rowBytes, bytes)
  }

  async #unleased(): Promise<number> {
    const all = this.model.range(rangeOf())
    assert('kvs' in all)
    return all.kvs.filter(({ lease }) => lease === 0n).length
  }

  /** Restarts cleanly and checks that startup finds the counted rows. */
  async #stop(): Promise<void> {
    await this.#real.store.close()
    await this.#real.flush()
    const counted = this.#real.counts.toRowCounts()
    const { rowBytes } = this.#real.store
    await this.#reopen()
    assert.deepEqual(this.#found, counted)
    assert.equal(this.#real.store.rowBytes, rowBytes)
  }

  async #reopen(): Promise<void> {
    this.#real = await this.#real.reopen()
    this.#found = this.#real.found
    this.#real.onFlush = () => {
      this.#unflushed = []
    }
  }

  async #compareRange(request: RangeRequest): Promise<void> {
    assert.deepEqual(plain(await readOrFail(this.#real.store, request)), plain(this.model.range(request)))
  }

  /** @param onPause called each time the apply pauses */
  async #apply(command: Command, onPause?: () => Promise<void>): Promise<unknown> {
    const { store } = this.#real
    const apply = async <T extends WriteResult<T>>(outcome: Outcome<T>): Promise<unknown> => {
      const { ok, failed } = await this.#real.apply(
        mapOutcome(outcome, (done) => this.#applied(command, done)),
        onPause,
      )
      return (await ok?.readValues?.()) ?? ok ?? { failed }
    }
    switch (command.kind) {
      case 'put':
        return apply(store.applyPut(command.request))
      case 'delete':
        return apply(store.applyDeleteRange(command.request))
      case 'txn':
        return apply(store.applyTxn(command.request))
      case 'compact': {
        const outcome = store.applyCompaction(store.revision - command.behind)
        outcome.ok?.finished.catch(() => undefined)
        this.#unflushed.push(command)
        return outcome.failed === undefined ? undefined : { failed: outcome.failed }
      }
      default:
        return undefined
    }
  }

  /** Records a finished command, which the next flush will include. */
  #applied<T>(command: Command, result: T): T {
    this.#unflushed.push(command)
    return result
  }

  #expect(command: Command): unknown {
    switch (command.kind) {
      case 'put':
        return this.model.put(command.request)
      case 'delete':
        return this.model.deleteRange(command.request)
      case 'txn':
        return this.model.txn(command.request)
      case 'compact': {
        const failed = this.model.compact(this.model.revision - command.behind)
        return failed === undefined ? undefined : { failed }
      }
      default:
        return undefined
    }
  }
}

async function readOrFail(store: Store, request: RangeRequest): Promise<RangeResult | { failed: string }> {
  try {
    return await store.range(request)
  } catch (error) {
    if (!(error instanceof RequestError)) throw error
    return { failed: error.reason }
  }
}

/** Deep-copies a result, keeping only the protobuf fields of key-values. */
function plain(result: unknown): unknown {
  if (Array.isArray(result)) return result.map(plain)
  if (typeof result !== 'object' || result === null || Buffer.isBuffer(result)) return result
  if ('modRevision' in result) {
    const { key, createRevision, modRevision, version, value, lease } = result as KeyValue
    return { key, createRevision, modRevision, version, value: value.toString('latin1'), lease }
  }
  return Object.fromEntries(Object.entries(result).map(([name, inner]) => [name, plain(inner)]))
}

function hashOf(model: Model, revision: number): number {
  let hash = crc32c(Buffer.from('key'))
  for (const { main, sub, deleted, kv } of model.rowsHashed(revision)) {
    const row = deleted
      ? encodeTombstone(kv.key)
      : encodeRow(kv.key, kv.createRevision, kv.modRevision, kv.version, kv.value, kv.lease)
    hash = crc32c(row, crc32c(revisionKey(main, sub, deleted).subarray(1), hash))
  }
  return hash
}

interface Kind {
  readonly valueCacheBytes: number
  readonly eager: boolean
  readonly steps: StepSizes
}

const kinds: readonly (Kind & { readonly name: string })[] = [
  { name: 'with all values in memory', valueCacheBytes: 1_000_000, eager: false, steps: defaultStepSizes },
  { name: 'with values read from the engine', valueCacheBytes: 0, eager: true, steps: defaultStepSizes },
  { name: 'with some values evicted', valueCacheBytes: 500, eager: false, steps: defaultStepSizes },
  {
    name: 'with minimal steps, and a partial apply is never visible',
    valueCacheBytes: 1_000_000,
    eager: false,
    steps: tinySteps,
  },
  {
    name: 'with minimal steps and values read from the engine',
    valueCacheBytes: 0,
    eager: true,
    steps: tinySteps,
  },
]
for (const kind of kinds) {
  test(`the store matches its model ${kind.name}`, async () => {
    const property = fc.property(fc.array(command, { maxLength: 30, size: 'max' }), async (commands) => {
      const pair = await StoreWithModel.open(kind)
      for (const one of commands) await pair.run(one)
      await pair.finish()
    })
    await fc.assert(property, { numRuns: isFullForm ? 150 : 25, seed: 7 })
  })
}

for (const kind of kinds) {
  test(`a transaction that fails at its last operation changes nothing, ${kind.name}`, async () => {
    const pair = await StoreWithModel.open(kind)
    const put = (request: PutRequest): Command => ({ kind: 'put', request })
    for (const [key, lease] of [
      ['a', 0n],
      ['b', 1n],
      ['c', 2n],
    ] as const)
      await pair.run(put(putOf(key, key, { lease })))
    await pair.run({ kind: 'delete', request: { key: 'c', rangeEnd: '', prevKv: false } })
    const success: RequestOp[] = [
      { request: { case: 'requestPut', value: putOf('c', 'there again') } },
      { request: { case: 'requestPut', value: putOf('new', 'new', { lease: 1n }) } },
      { request: { case: 'requestDeleteRange', value: { key: '\0', rangeEnd: '\0', prevKv: true } } },
      { request: { case: 'requestPut', value: putOf('a', '', { ignoreValue: true }) } },
    ]
    await pair.run({ kind: 'txn', request: { compare: [], success, failure: [] } })
    assert.equal(pair.real.store.revision, 5)
    await pair.run(put(putOf('c', 'afterwards')))
    await pair.finish()
  })
}

test('stopping in the middle of an apply leaves no trace in the engine or the row counts', async () => {
  const test = await TestStore.open({ steps: tinySteps })
  for (const key of ['a', 'b', 'c']) test.store.applyPut(putOf(key, 'value'))
  await test.flush()
  const rows = [...test.engine.rows.keys()]
  const counted = test.counts.toRowCounts()
  let pauses = 0
  await test.apply(test.store.applyDeleteRange({ key: 'a', rangeEnd: 'z', prevKv: false }), async () => {
    pauses++
    await test.flush()
    assert.deepEqual([[...test.engine.rows.keys()], test.counts.toRowCounts()], [rows, counted])
  })
  assert.equal(pauses, 3)
  await test.flush()
  assert.equal(test.engine.rows.size, 6)
})

test('a multi-step read sees its complete revision despite a concurrent compaction', async () => {
  const test = await TestStore.open({ valueCacheBytes: 0 })
  for (const key of ['a', 'b', 'a', 'b']) test.store.applyPut(putOf(key, `value of ${key}`))
  test.store.applyDeleteRange({ key: 'b', rangeEnd: '', prevKv: false })
  await test.flush()
  test.engine.delay = async () => {
    for (let i = 0; i < 5; i++) await yieldToLoop()
  }
  const reading = test.store.range(rangeOf({ revision: 4 }))
  assert(reading instanceof Promise)
  const { finished } = test.store.applyCompaction(6).ok ?? assert.fail()
  const result = await reading
  assert.deepEqual(
    result.kvs.map(({ key, modRevision, version }) => ({ key, modRevision, version })),
    [
      { key: 'a', modRevision: 4, version: 2 },
      { key: 'b', modRevision: 3, version: 1 },
    ],
  )
  await finished
  assert.throws(() => test.store.range(rangeOf({ revision: 4 })), { reason: 'Compacted' })
  assert.equal([...test.engine.rows.keys()].filter((key) => key.startsWith('k')).length, 2)
})

test('the hash does not depend on compaction progress, even when no key is left', async () => {
  const test = await TestStore.open()
  for (const key of ['a', 'b', 'a']) test.store.applyPut(putOf(key, 'value'))
  test.store.applyDeleteRange({ key: 'a', rangeEnd: 'z', prevKv: false })
  await test.flush()
  const { finished } = test.store.applyCompaction(4).ok ?? assert.fail()
  const before = await test.store.hashKv(0)
  await finished
  assert.deepEqual(await test.store.hashKv(0), before)
})

test('a compaction hashes the rows before deleting them, and HashKV returns that hash afterwards', async () => {
  const test = await TestStore.open({ hashedCompactionBytes: 100_000 })
  for (const [at, key] of ['a', 'b', 'a', 'c', 'b'].entries()) test.store.applyPut(putOf(key, `value ${at}`))
  const expected: unknown[] = []
  for (const revision of [3, 5]) {
    const { hash, compactRevision, hashRevision } = await test.store.hashKv(revision)
    expected.push({ hash, compactRevision, hashRevision })
    await (test.store.applyCompaction(revision).ok ?? assert.fail()).finished
    assert.equal((await test.store.hashKv(revision)).hash, hash)
  }
  const hashes = test.store.compactionHashes()
  assert.deepEqual(
    hashes.map(({ hash, compactRevision, hashRevision }) => ({ hash, compactRevision, hashRevision })),
    expected,
  )
  const without = await TestStore.open()
  without.store.applyPut(putOf('a', 'value'))
  await (without.store.applyCompaction(2).ok ?? assert.fail()).finished
  assert.deepEqual(without.store.compactionHashes(), [])
})

test('the hashes of an emptied store before and at its compaction name each other', async () => {
  const { store } = await TestStore.open({ hashedCompactionBytes: 100_000 })
  store.applyPut(putOf('lock', 'value'))
  await store.applyCompaction(2).ok?.finished
  assert.equal((await store.hashKv(0)).equivalentHash, undefined)
  store.applyDeleteRange({ key: 'lock', rangeEnd: '', prevKv: false })
  const before = await store.hashKv(3)
  await store.applyCompaction(3).ok?.finished
  const stored = await store.hashKv(3)
  assert.notEqual(stored.hash, before.hash, 'etcd and release 0.8 report these two')
  assert.deepEqual(stored, { ...before, hash: before.equivalentHash, equivalentHash: before.hash })
})

test('the current hash follows the data after a compaction at revision 0', async () => {
  const { store } = await TestStore.open({ hashedCompactionBytes: 100_000 })
  await (store.applyCompaction(0).ok ?? assert.fail()).finished
  store.applyPut(putOf('a', 'value'))
  assert.deepEqual(await store.hashKv(0), await store.hashKv(2))
})

test('a compaction at the hashed revision does not change a hash that has begun', async () => {
  const test = await TestStore.open()
  for (const value of ['1', '2', '3']) test.store.applyPut(putOf('a', value))
  await test.store.applyCompaction(2).ok?.finished
  const expected = await test.store.hashKv(4)
  const scan = test.engine.scan.bind(test.engine)
  test.engine.scan = async function* (options) {
    for (let i = 0; i < 50; i++) await yieldToLoop()
    yield* scan(options)
  }
  const hashing = test.store.hashKv(4)
  await test.store.applyCompaction(4).ok?.finished
  assert.deepEqual(await hashing, expected)
})

test('an interrupted compaction resumes after a restart, and a finished one does not run again', async () => {
  const test = await TestStore.open()
  for (let i = 0; i < 5; i++) test.store.applyPut(putOf('a', `${i}`))
  const interrupted = test.store.applyCompaction(5).ok?.finished
  await test.flush()
  const closed = test.store.close()
  await assert.rejects(interrupted ?? assert.fail())
  await closed
  const again = await test.reopen()
  assert.equal(again.store.compactRevision, 5)
  assert.equal(again.store.finishedCompactRevision, -1)
  assert.throws(() => again.store.range(rangeOf({ revision: 4 })), { reason: 'Compacted' })
  await again.settle()
  assert.equal((await again.reopen()).store.finishedCompactRevision, 5)
})

async function* readStream(store: Store, ...args: Parameters<Store['rangeStream']>): AsyncGenerator<RangeResult> {
  for await (const { deferred, ...chunk } of store.rangeStream(...args)) {
    const rows = (await deferred?.rows.nextBatch(1)?.read()) ?? []
    deferred?.close()
    yield { ...chunk, kvs: rows.map(decodeKeyRow) }
  }
}

test('the chunks of a range stream add up to the range and adapt to value size', async () => {
  const test = await TestStore.open()
  for (let i = 100; i < 200; i++) test.store.applyPut(putOf(`key ${i}`, 'v'.repeat(100)))
  const chunks: RangeResult[] = []
  for await (const chunk of readStream(test.store, rangeOf({ limit: 70 }), { targetBytes: 2500 })) {
    if (chunks.length === 0) test.store.applyPut(putOf('key 105', 'changed meanwhile'))
    chunks.push(chunk)
  }
  assert.deepEqual(
    chunks.map(({ kvs }) => kvs.length),
    [10, 20, 20, 20],
  )
  assert.deepEqual(
    chunks.map(({ revision, more, count }) => ({ revision, more, count })),
    [...new Array(3).fill({ revision: 0, more: false, count: 0 }), { revision: 101, more: true, count: 100 }],
  )
  const whole = await test.store.range(rangeOf({ limit: 70, revision: 101 }))
  assert.deepEqual(plain(chunks.flatMap(({ kvs }) => kvs)), plain(whole.kvs))
})

test('a range stream with a sort target and no order adds up to the sorted range', async () => {
  const test = await TestStore.open()
  const keys = Array.from({ length: 30 }, (_, i) => `key ${i + 10}`)
  for (const [i, key] of keys.toReversed().entries()) test.store.applyPut(putOf(key, `value ${(i * 7) % 30}`))
  const stream = async (request: ReturnType<typeof rangeOf>) => {
    const chunks = []
    for await (const chunk of readStream(test.store, request, { targetBytes: 100 })) chunks.push(chunk)
    return { chunks, kvs: chunks.flatMap(({ kvs }) => kvs) }
  }
  const byModRevision = await stream(rangeOf({ sortTarget: 3 }))
  assert.ok(byModRevision.chunks.length > 2)
  assert.deepEqual(
    byModRevision.kvs.map(({ key }) => key),
    keys.toReversed(),
  )
  for (const sortTarget of [1, 2, 3, 4]) {
    for (const options of [{}, { limit: 12 }, { keysOnly: true }, { countOnly: true }, { revision: 20 }]) {
      const request = rangeOf({ sortTarget, ...options })
      const whole = await test.store.range(request)
      const { chunks, kvs } = await stream(request)
      assert.deepEqual(plain(kvs), plain(whole.kvs), JSON.stringify(request))
      assert.deepEqual([chunks.at(-1)?.count, chunks.at(-1)?.more], [whole.count, whole.more])
    }
  }
})

test('a range stream fails when its revision is compacted', async () => {
  const test = await TestStore.open()
  for (let i = 100; i < 130; i++) test.store.applyPut(putOf(`key ${i}`, 'value'))
  const stream = readStream(test.store, rangeOf(), { targetBytes: 1 })[Symbol.asyncIterator]()
  await stream.next()
  test.store.applyPut(putOf('key', 'value'))
  test.store.applyCompaction(test.store.revision)
  await assert.rejects(stream.next(), { reason: 'Compacted' })
})

test('negative, compacted and future revisions are handled', async () => {
  const test = await TestStore.open()
  const { store } = test
  const inTxn = (revision: number) =>
    store.applyTxn({
      compare: [],
      success: [
        { request: { case: 'requestPut', value: putOf('in txn', '') } },
        { request: { case: 'requestRange', value: rangeOf({ revision }) } },
      ],
      failure: [],
    })
  assert.deepEqual(store.applyCompaction(0).failed, undefined)
  assert.deepEqual(store.applyCompaction(0).failed, 'Compacted')
  assert.deepEqual(store.applyCompaction(2).failed, 'FutureRevision')
  store.applyPut(putOf('a', '1'))
  store.applyPut(putOf('a', '2'))
  assert.equal(store.applyCompaction(3).failed, undefined)
  assert.throws(() => store.range(rangeOf({ revision: 2 })), { reason: 'Compacted' })
  assert.throws(() => store.range(rangeOf({ revision: 4 })), { reason: 'FutureRevision' })
  assert.equal((await store.range(rangeOf({ revision: -1 }))).kvs.length, 1)
  assert.equal(inTxn(-1).failed, 'Compacted')
  assert.equal(inTxn(4).failed, 'FutureRevision')
  assert.equal(store.revision, 3)
  await assert.rejects(store.hashKv(2), { reason: 'Compacted' })
  await assert.rejects(store.hashKv(4), { reason: 'FutureRevision' })
  assert.deepEqual(await store.hashKv(-1), {
    hash: crc32c(Buffer.from('key')),
    compactRevision: 3,
    hashRevision: -1,
    revision: 3,
  })
})

test('a revoke deletes its keys in one revision, in key order, and skips missing keys', async () => {
  const test = await TestStore.open()
  for (const key of ['b', 'c', 'a']) test.store.applyPut(putOf(key, '', { lease: 1n }))
  assert.deepEqual(test.store.applyRevoke(['b', 'missing', 'c', 'a']).ok, { revision: 5, deleted: 3, prevKvs: [] })
  assert.equal(test.leases.attached.size, 0)
  assert.deepEqual(test.store.applyRevoke(['b']).ok?.revision, 5)
  await test.flush()
  const deleted = [...test.engine.rows].filter(([key]) => key.endsWith('t')).sort(([a], [b]) => (a < b ? -1 : 1))
  assert.deepEqual(
    deleted.map(([, row]) => row),
    ['a', 'b', 'c'].map(encodeTombstone),
  )
})
