import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { putOf, rangeOf, TestStore, tinySteps } from '../../../../test/support/fixtures/store.ts'
import { isFullForm } from '../../../../test/support/full-form.ts'
import { QuotaLimits } from '../../../generated/keelson/quota.ts'
import { KeyValue } from '../../../generated/mvccpb/kv.ts'
import { quotasMax } from '../../prefix-quota/quota-check.ts'
import { Quotas } from '../../prefix-quota/quotas.ts'
import { Model } from '../model.fixture.ts'
import { deleteRequest, putRequest, txnRequest } from '../requests.fixture.ts'
import type { Outcome, RangeResult, RequestOp } from '../types/requests.ts'
import { defaultStepSizes } from '../types/steps.ts'

/** A store with its quotas. */
class Subject {
  real!: TestStore
  quotas!: Quotas
  #hasAllowance = false

  static async open(options: Parameters<typeof TestStore.open>[0] = {}): Promise<Subject> {
    const subject = new Subject()
    await subject.#open(options)
    return subject
  }

  async reopen(options: Parameters<typeof TestStore.open>[0] = {}): Promise<void> {
    const { real } = this
    await real.store.close()
    await real.flush()
    await real.engine.write(this.quotas.takeOps())
    await this.#open({ ...options, engine: real.engine })
  }

  set(prefix: string, limits: Partial<QuotaLimits>): Promise<Outcome<unknown>> {
    return this.real.apply(this.quotas.set(prefix, QuotaLimits.create(limits)))
  }

  put(key: string, valueBytes: number, lease = 0n): Outcome<unknown> {
    return this.real.store.applyPut({ ...putOf(key, ''), value: Buffer.alloc(valueBytes), lease })
  }

  setAllowance(isEnabled: boolean): void {
    this.real.store.state.usage.hasAllowance = this.#hasAllowance = isEnabled
  }

  /** Grows a key in equal steps until a put is rejected, and returns the bytes that were added. */
  grow(key: string, stepBytes: number): number {
    const { usage, index } = this.real.store.state
    const valueBytes = usage.sizeOf(index.find(key)) - key.length
    for (let added = 0; added < 200_000; added += stepBytes)
      if (this.put(key, valueBytes + added + stepBytes).failed !== undefined) return added
    assert.fail('the growth is not bounded')
  }

  usage(): Record<string, readonly [keys: number, bytes: number]> {
    return Object.fromEntries(
      this.quotas.list().map(({ prefix, usedKeys, usedBytes }) => [prefix, [usedKeys, usedBytes]]),
    )
  }

  async #open(options: Parameters<typeof TestStore.open>[0]): Promise<void> {
    this.real = await TestStore.open(options)
    this.quotas = new Quotas(this.real.store)
    this.setAllowance(this.#hasAllowance)
    await this.quotas.restore(this.real.engine)
  }
}

const prefix = fc.constantFrom('a', 'a', 'aa', 'b', '\xff', '\xff\0')
const write = fc.oneof(
  putRequest.map((request) => ({ kind: 'put' as const, request })),
  txnRequest.map((request) => ({ kind: 'txn' as const, request })),
  txnRequest.map((request) => ({ kind: 'txn' as const, request: { ...request, compare: [] } })),
  deleteRequest.map((request) => ({ kind: 'deleteRange' as const, request })),
)
type Write = typeof write extends fc.Arbitrary<infer T> ? T : never

const step = fc.oneof(
  { weight: 12, arbitrary: write },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('set' as const),
      prefix,
      bytes: fc.constantFrom(0, 1, 4, 40),
      keys: fc.constantFrom(0, 1),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('prepare' as const, 'remove' as const), prefix }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('flush' as const, 'reopen' as const) }) },
)

function applyToModel(model: Model, write: Write): object {
  if (write.kind === 'put') return model.put(write.request)
  return write.kind === 'txn' ? model.txn(write.request) : model.deleteRange(write.request)
}

const encode = (kv: RangeResult['kvs'][number]): Buffer => KeyValue.encode(kv)

function usageIn(model: Model, prefix: string): readonly [keys: number, bytes: number] {
  const kvs = (model.range(rangeOf({})) as RangeResult).kvs.filter(({ key }) => key.startsWith(prefix))
  return [kvs.length, kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0)]
}

test('usage and rejections match a model that recounts all keys, through rollbacks, pauses and restarts', async () => {
  let rejectedTxns = 0
  const options = fc.record({
    steps: fc.constantFrom(tinySteps, defaultStepSizes),
    valueCacheBytes: fc.constantFrom(0, 1_000_000),
  })
  const property = fc.property(options, fc.array(step, { minLength: 20, maxLength: 50 }), async (options, steps) => {
    const subject = await Subject.open(options)
    const limits = new Map<string, { bytes: number; keys: number }>()
    const accepted: Write[] = []
    let model = new Model()
    const checkUsage = async (): Promise<void> => {
      const expected = [...limits.keys()].map((each) => [each, usageIn(model, each)])
      assert.deepEqual(subject.usage(), Object.fromEntries(expected))
    }
    for (const each of steps) {
      const { real, quotas } = subject
      if (each.kind === 'set') {
        await subject.set(each.prefix, each)
        limits.set(each.prefix, each)
      } else if ('prefix' in each) {
        if (each.kind === 'prepare') quotas.prepare(each.prefix)
        else assert.equal(quotas.remove(each.prefix).ok !== undefined, limits.delete(each.prefix))
      } else if ('request' in each) {
        const trial = new Model()
        for (const earlier of accepted) applyToModel(trial, earlier)
        const result = applyToModel(trial, each)
        const exceeds = [...limits].some(([prefix, { keys, bytes }]) => {
          const before = usageIn(model, prefix)
          const after = usageIn(trial, prefix)
          return [keys, bytes].some((limit, i) => limit > 0 && (after[i] ?? 0) > Math.max(limit, before[i] ?? 0))
        })
        const { store } = real
        const start = (): Outcome<unknown> => {
          if (each.kind === 'put') return store.applyPut(each.request)
          return each.kind === 'txn' ? store.applyTxn(each.request) : store.applyDeleteRange(each.request)
        }
        const { failed } = await real.apply(start(), checkUsage)
        assert.equal(failed, 'failed' in result ? result.failed : exceeds ? 'QuotaExceeded' : undefined)
        if (failed === 'QuotaExceeded' && each.kind === 'txn') rejectedTxns++
        if (failed === undefined) {
          accepted.push(each)
          model = trial
        }
        const { revision, kvs } = await store.range(rangeOf({}))
        assert.deepEqual(
          [revision, kvs.map(encode)],
          [model.revision, (model.range(rangeOf({})) as RangeResult).kvs.map(encode)],
        )
        assert.deepEqual(real.leases.attached, model.leases)
      } else await (each.kind === 'flush' ? real.flush() : subject.reopen(options))
      await checkUsage()
    }
    await subject.real.store.close()
  })
  await fc.assert(property, { numRuns: isFullForm ? 300 : 150 })
  assert.ok(rejectedTxns > 0)
})

test('sizes are exact at every boundary of the row encoding, also after a restart and a lease revocation', async () => {
  const subject = await Subject.open()
  await subject.set('k', { keys: 1000 })
  let bytes = 0
  const keys: string[] = []
  for (const valueBytes of [0, 1, 126, 127, 128, 129, 16_383, 16_384, 16_385, 2 ** 21 - 1, 2 ** 21]) {
    for (const [i, lease] of [0n, 9n, -1n].entries()) {
      const key = `k${keys.length}`.padEnd([4, 128, 600][i] ?? 0, '.')
      keys.push(key)
      subject.put(key, valueBytes, lease)
      bytes += key.length + valueBytes
    }
  }
  await subject.reopen()
  assert.deepEqual(subject.usage(), { k: [keys.length, bytes] })
  await subject.real.apply(subject.real.store.applyRevoke(keys))
  assert.deepEqual(subject.usage(), { k: [0, 0] })
})

test('a rejection names the longest exceeded prefix, and a full tenant can still rename a key', async () => {
  const subject = await Subject.open()
  await subject.set('t/', { bytes: 20 })
  await subject.set('t/a/', { keys: 1 })
  subject.put('t/a/1', 15)
  assert.deepEqual(subject.put('t/a/2', 0).excess, { prefix: 't/a/', resource: 'keys', limit: 1, used: 1, added: 1 })
  assert.deepEqual(subject.put('t/b', 0).excess, { prefix: 't/', resource: 'bytes', limit: 20, used: 20, added: 3 })
  const success: RequestOp[] = [
    { request: { case: 'requestPut', value: putOf('t/a/2', 'v'.repeat(15)) } },
    { request: { case: 'requestDeleteRange', value: { key: 't/a/1', rangeEnd: '', prevKv: false } } },
  ]
  assert.equal(subject.real.store.applyTxn({ compare: [], success, failure: [] }).failed, undefined)
})

test('a prepared quota is counted while keys change, and is then set without a pause', async () => {
  const subject = await Subject.open({ steps: { ...defaultStepSizes, keys: 8 } })
  const { quotas, real } = subject
  const key = (i: number): string => `t/${String(i % 200).padStart(3, '0')}`
  for (let i = 0; i < 200; i++) subject.put(key(i), 1)
  await subject.set('t/05', { keys: 99 })
  quotas.prepare('t/')
  let writes = 0
  for (; real.store.state.usage.track('t/').cursor !== undefined; writes++) {
    subject.put(key(writes * 37), 2)
    await new Promise((resolve) => setImmediate(resolve))
  }
  assert.ok(writes > 1, 'writes ran during the count')
  const { ok } = quotas.set('t/', QuotaLimits.create({ keys: 1 }))
  assert.deepEqual([ok?.quota.usedKeys, ok?.quota.usedBytes], [200, 200 * 6 + Math.min(200, writes)])
  // Without preparation, the count is part of the apply, and yields to the event loop.
  assert.ok(quotas.set('t/1', QuotaLimits.create({ keys: 1 })).pause !== undefined)
})

test('the number of quotas is bounded, and an existing quota can still be changed', async () => {
  const subject = await Subject.open()
  for (let i = 0; i < quotasMax; i++) await subject.set(`${i}/`, { keys: 1 })
  assert.equal((await subject.set('more/', { keys: 1 })).failed, 'TooManyQuotas')
  assert.equal((await subject.set('0/', { keys: 2 })).failed, undefined)
})

test('a change to the key at the cursor of a count is counted once', async () => {
  const { store } = await TestStore.open({ steps: tinySteps })
  const { usage } = store.state
  for (const key of ['t/a', 't/b', 't/c']) store.applyPut(putOf(key, ''))
  const counter = usage.track('t/')
  usage.count(counter).next()
  store.applyPut(putOf(counter.cursor ?? assert.fail('the count is complete'), 'value'))
  Array.from(usage.count(counter))
  assert.deepEqual([counter.keys, counter.bytes], [3, 14])
})

/** A prefix that is far above its limit. */
async function openFullTenant(largeBytes = 100_000): Promise<Subject> {
  const subject = await Subject.open()
  subject.setAllowance(true)
  subject.put('t/large', largeBytes)
  for (const key of ['t/a', 't/b']) subject.put(key, 997)
  await subject.set('t/', { bytes: 5_000 })
  return subject
}

test('the allowance covers a small update, also in a transaction, but no new key and no large update', async () => {
  const subject = await openFullTenant(1_000_000)
  const growBoth = async (bytes: number) => {
    const success = ['t/a', 't/b'].map(
      (key): RequestOp => ({ request: { case: 'requestPut', value: putOf(key, 'v'.repeat(997 + bytes)) } }),
    )
    return (await subject.real.apply(subject.real.store.applyTxn({ compare: [], success, failure: [] }))).failed
  }
  assert.equal(subject.put('t/new', 0).failed, 'QuotaExceeded')
  assert.deepEqual([await growBoth(513), await growBoth(512)], ['QuotaExceeded', undefined])
  assert.equal(subject.grow('t/a', 1000), 35_000)
})

test('the allowance is bounded across restarts, and only freed bytes or another limit renew it', async () => {
  const subject = await openFullTenant()
  assert.deepEqual([subject.grow('t/a', 500), subject.grow('t/a', 100)], [8_500, 6_300])
  await subject.reopen()
  await subject.set('t/', { bytes: 5_000, keys: 9 })
  assert.equal(subject.grow('t/a', 100), 0)
  await subject.real.apply(subject.real.store.applyRevoke(['t/b']))
  assert.equal(subject.grow('t/a', 100), 1_000)
  subject.put('t/large', 0)
  assert.equal(subject.grow('t/a', 100), 14_800)
  await subject.set('t/', { bytes: 5_001 })
  assert.equal(subject.grow('t/a', 100), 14_800)
})

test('below its protocol level, the allowance of a restored quota changes no outcome and no row', async () => {
  const subject = await openFullTenant()
  subject.grow('t/a', 500)
  subject.setAllowance(false)
  await subject.reopen()
  assert.equal(subject.put('t/b', 998).excess?.needsAllowance, true)
  subject.put('t/b', 0)
  await subject.set('t/', { bytes: 5_000 })
  assert.deepEqual(
    subject.quotas.takeOps().map(({ value }) => value),
    [QuotaLimits.encode({ bytes: 5_000 })],
  )
})
