/** The value cache borrows memory under a limit that the kernel enforces, and gives it back. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { SortOrder, SortTarget } from '../../../src/generated/etcdserverpb/kv.ts'
import { methods, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess, type StartOptions } from '../../support/keelson-process.ts'
import { MemoryCgroup } from '../../support/memory-cgroup.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const MiB = 1024 * 1024
const patient = { deadlineMs: 120_000 }
const reservedMiB = 64

async function startMember(cgroup: MemoryCgroup, { args = [], env }: Pick<StartOptions, 'args' | 'env'> = {}) {
  const data = await temporaryDirectory()
  const server = await KeelsonProcess.start({
    dataDir: data.path,
    wrapper: cgroup.wrapper,
    args: ['--unsafe-no-fsync', '--max-txn-ops=4096', ...args],
    env: { ...env },
  })
  const client = new TestClient(server.endpoint)
  const readMiB = async (metric: string): Promise<number> =>
    (parseMetricSamples(await scrape(server.endpoint)).get(metric) ?? assert.fail(metric)) / MiB
  /** Puts a value under the keys that start with `prefix`, in one transaction. */
  const putMany = (prefix: string, count: number, value: Buffer) => {
    const success = Array.from({ length: count }, (_, i) => ({
      request: { case: 'requestPut' as const, value: { key: `${prefix}/${i}`, value } },
    }))
    return client.call(methods.txn, { success }, patient)
  }
  return {
    server,
    client,
    readMiB,
    putMany,
    cachedMiB: () => readMiB('keelson_value_cache_bytes'),
    /** Stores values and reads each. Only a garbage collection can then free their memory. */
    async fill(prefix: string, mib: number, valueBytes = 32 * 1024): Promise<void> {
      for (let i = 0; i < mib; i++) {
        await putMany(`${prefix}/${i}`, MiB / valueBytes, Buffer.alloc(valueBytes, i))
        await client.call(methods.range, { key: `${prefix}/${i}/`, rangeEnd: `${prefix}/${i}0` }, patient)
      }
    },
    async [Symbol.asyncDispose]() {
      client[Symbol.dispose]()
      await server.kill()
      await data[Symbol.asyncDispose]()
    },
  }
}

function testInCgroup(
  name: string,
  limitMiB: number,
  skip: string | false,
  run: (cgroup: MemoryCgroup, t: TestContext) => Promise<void>,
): void {
  test(name, { skip }, async (t) => {
    const created = MemoryCgroup.create(limitMiB * MiB)
    if (typeof created === 'string') return t.skip(created)
    await using cgroup = created
    await run(cgroup, t)
    assert.equal(cgroup.oomKills, 0)
  })
}

for (const [valueBytes, skip] of [
  [32 * 1024, false],
  [1024, fullFormOnly],
] as const) {
  const name = `a cache of values of ${valueBytes} bytes borrows outside the budgets, and follows a lowered limit`
  testInCgroup(name, 1024, skip, async (cgroup, t) => {
    await using member = await startMember(cgroup)
    await member.fill('pods', 180, valueBytes)
    const cachedMiB = await member.cachedMiB()
    assert.ok(cachedMiB > 150, `${cachedMiB} MiB are cached`)
    const budgetMiB = await member.readMiB('keelson_memory_pool_limit_bytes{pool="data"}')
    assert.equal(budgetMiB, 0.8 * (1024 - reservedMiB - 320))

    const beforeMiB = cgroup.anonymousBytes / MiB
    cgroup.setLimit(448 * MiB)
    await eventually('the cache shrinks', async () => (await member.cachedMiB()) <= 448 / 4)
    const evictedMiB = cachedMiB - (await member.cachedMiB())
    const afterMiB = cgroup.anonymousBytes / MiB
    t.diagnostic(`${cachedMiB} MiB were cached, and the memory fell from ${beforeMiB} to ${afterMiB} MiB`)
    assert.ok(beforeMiB - afterMiB > 0.7 * evictedMiB, 'the kernel has the memory back')
    const { kvs } = await member.client.call(methods.range, { key: 'pods/1/0' })
    assert.deepEqual(kvs[0]?.value, Buffer.alloc(valueBytes, 1))
  })
}

testInCgroup('keys fill their whole budget after the cache has borrowed', 768, fullFormOnly, async (cgroup) => {
  await using member = await startMember(cgroup)
  await member.fill('pods', 200)
  assert.ok((await member.cachedMiB()) > 1.5 * reservedMiB)
  await assert.rejects(
    async () => {
      for (let i = 0; ; i++) await member.putMany(`${i}`.padEnd(200, 'k'), 4000, Buffer.alloc(0))
    },
    { details: 'etcdserver: mvcc: database space exceeded' },
  )
  assert.ok((await member.readMiB('keelson_memory_pool_bytes{pool="data"}')) >= 0.8 * (768 - reservedMiB - 320))
  assert.ok((await member.cachedMiB()) <= reservedMiB)
})

testInCgroup('a request takes the free memory after the cache has borrowed', 1024, fullFormOnly, async (cgroup) => {
  await using member = await startMember(cgroup)
  await member.fill('large', 560)
  await member.fill('other', 260)
  assert.ok((await member.cachedMiB()) > 3 * reservedMiB)
  // Sorting by value holds all values at once.
  const sorted = { sortTarget: SortTarget.VALUE, sortOrder: SortOrder.DESCEND }
  const request = { key: 'large/', rangeEnd: 'large0', limit: 1, ...sorted }
  const { kvs } = await member.client.call(methods.range, request, patient)
  assert.equal(kvs[0]?.value[0], 255)
  assert.ok((await member.cachedMiB()) <= reservedMiB)
})

testInCgroup('members that share a limit leave each other their memory', 1024, fullFormOnly, async (cgroup) => {
  await using a = await startMember(cgroup)
  await using b = await startMember(cgroup)
  await using c = await startMember(cgroup)
  await Promise.all([a, b, c].map((member) => member.fill('pods', 280)))
  assert.ok(cgroup.anonymousBytes < 800 * MiB, `${cgroup.anonymousBytes / MiB} MiB are in use`)
})

testInCgroup("borrowing stays below the chart's default request", 2048, fullFormOnly, async (cgroup, t) => {
  await using member = await startMember(cgroup, { env: { KEELSON_MEMORY_REQUEST_BYTES: String(512 * MiB) } })
  let peakMiB = 0
  for (let i = 0; i < 120; i++) {
    // The second half replaces the values of the first, which leaves garbage.
    await member.fill(`pods-${i % 60}`, 10)
    peakMiB = Math.max(peakMiB, await member.readMiB('process_resident_memory_bytes'))
  }
  t.diagnostic(`${await member.cachedMiB()} MiB are cached, and the peak was ${peakMiB} MiB`)
  assert.ok(peakMiB < 512 && (await member.cachedMiB()) > 2 * reservedMiB)
})

testInCgroup('a cache of an explicit size does not borrow', 2048, fullFormOnly, async (cgroup) => {
  await using member = await startMember(cgroup, { args: [`--value-cache-bytes=${reservedMiB}MiB`] })
  await member.fill('pods', 150)
  assert.ok((await member.cachedMiB()) <= reservedMiB)
})
