import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fakePeerCalls } from '../../../../test/support/fakes/peer-calls.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { sleep } from '../../../platform/io/clock.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { RequestError } from '../../../rules/errors.ts'
import { CorruptionCheck, type CorruptionCheckOptions } from './corruption-check.ts'

const own = { hash: 77, compactRevision: 5, hashRevision: 9, revision: 9 }

function hashAt(revision: number): typeof own {
  if (revision !== 0 && revision < own.compactRevision) throw new RequestError('Compacted')
  return own
}

interface SetUp {
  readonly isLeader?: boolean
  readonly hashesAreComparable?: boolean
  /** This member's compaction hashes. */
  readonly compactions?: readonly (typeof own)[]
  readonly override?: (clock: SimulatedClock) => Partial<CorruptionCheckOptions>
}

/** Members 2, 3, ... respond with the entries of `answers`. Undefined means unreachable. */
function setUp(
  answers: readonly (Partial<typeof own> | undefined)[],
  { isLeader = true, hashesAreComparable = true, compactions = [], override }: SetUp = {},
) {
  const clock = new SimulatedClock()
  const raised: bigint[] = []
  const asked: number[] = []
  const check = new CorruptionCheck({
    clock,
    logger: silentLogger,
    memberId: 1n,
    others: () => answers.map((_, i) => BigInt(i + 2)),
    isLeader: () => isLeader,
    store: { revision: own.revision, rowBytes: 0 },
    hashKv: async () => own,
    hashesAreComparable: () => hashesAreComparable,
    raiseCorrupt: (id) => raised.push(id),
    callTimeoutMs: 1,
    intervalMs: compactions.length > 0 ? 0 : 1_000,
    compactionHashes: () => compactions,
    compactionCheckIntervalMs: compactions.length > 0 ? 1_000 : 0,
    peers: fakePeerCalls((id) => ({
      hashKv: ({ revision }) => {
        asked.push(revision)
        const answer = answers[Number(id) - 2]
        if (answer === undefined) throw new Error('unreachable')
        const compaction = compactions.find(({ hashRevision }) => hashRevision === revision)
        return { ...(compaction ?? own), ...answer }
      },
    })),
    ...override?.(clock),
  })
  return { clock, check, raised, asked }
}

test('a member is blamed only if its hash differs at the same revision and compact revision', async () => {
  const rows = [{}, { hash: 1 }, { hash: 2, hashRevision: 8 }, { hash: 3, compactRevision: 6 }, undefined]
  const { check, asked } = setUp(rows)
  assert.deepEqual(await check.findDivergedMembers(), [3n])
  assert.deepEqual(new Set(asked), new Set([9]), 'everybody is asked for the revision that was hashed here')
})

test('a member that applies a compaction before its hash begins compares its newest revision', async () => {
  const { check } = setUp([], {
    override: () => ({
      others: () => [2n, 3n],
      store: { revision: own.compactRevision - 1, rowBytes: 0 },
      hashKv: async (revision) => hashAt(revision),
      peers: fakePeerCalls((id) => ({
        hashKv: ({ revision }) => ({ ...hashAt(revision), hash: id === 2n ? own.hash : 1 }),
      })),
    }),
  })
  assert.deepEqual(await check.findDivergedMembers(), [3n])
})

test('the leader raises the alarm at the interval, and a follower runs no check', async () => {
  const leading = setUp([{ hash: 1 }])
  leading.check.start()
  leading.clock.advance(1_000)
  await new Promise((resolve) => setImmediate(resolve))
  assert.deepEqual(leading.raised, [2n])
  leading.check.stop()
  leading.clock.advance(10_000)
  await new Promise((resolve) => setImmediate(resolve))
  assert.equal(leading.raised.length, 1)
  const following = setUp([{ hash: 1 }], { isLeader: false })
  following.check.start()
  following.clock.advance(5_000)
  assert.deepEqual(following.asked, [])
})

const blamed = [
  { name: 'the one follower that differs', answers: [{ hash: 1 }, {}], want: [2n] },
  { name: 'the leader, when a quorum agrees without it', answers: [{ hash: 1 }, { hash: 1 }], want: [1n] },
  { name: 'never an unreachable member', answers: [undefined, {}], want: [] },
]
for (const { name, answers, want } of blamed) {
  test(`blamed is ${name}`, async () => {
    const { clock, check, raised } = setUp(answers)
    check.start()
    clock.advance(1_000)
    await new Promise((resolve) => setImmediate(resolve))
    check.stop()
    assert.deepEqual(raised, want)
  })
}

const compaction = (hashRevision: number) => ({ hash: hashRevision, compactRevision: 1, hashRevision, revision: 99 })
const compared = [
  { name: 'all agree on the newest', answers: [{}, {}], want: { raised: [], asked: [20, 20] } },
  {
    name: 'an older hash is checked if a member is unreachable',
    answers: [{}, undefined],
    want: { raised: [], asked: [20, 20, 10, 10] },
  },
  { name: 'one differs', answers: [{ hash: 1 }, {}], want: { raised: [2n], asked: [20, 20] } },
  {
    name: 'without an agreeing quorum, no specific member is blamed',
    answers: [{ hash: 1 }, { hash: 2 }],
    want: { raised: [0n], asked: [20, 20] },
  },
]
for (const { name, answers, want } of compared) {
  test(`compaction hashes: ${name}`, async () => {
    const { clock, check, raised, asked } = setUp(answers, { compactions: [compaction(10), compaction(20)] })
    check.start()
    clock.advance(1_000)
    await new Promise((resolve) => setImmediate(resolve))
    assert.deepEqual({ raised, asked }, want)
    check.stop()
  })
}

test('either hash of an emptied store agrees with the other, and a third one does not', async () => {
  const emptied = { ...own, equivalentHash: 78 }
  const answers = [{ hash: 78 }, {}, { hash: 1 }, {}]
  const current = setUp(answers, { override: () => ({ hashKv: async () => emptied }) })
  assert.deepEqual(await current.check.findDivergedMembers(), [4n])
  const { clock, check, raised } = setUp(answers, { compactions: [emptied] })
  check.start()
  clock.advance(1_000)
  await new Promise((resolve) => setImmediate(resolve))
  check.stop()
  assert.deepEqual(raised, [4n])
})

test('a compaction that was compared with all members is not compared again', async () => {
  const { clock, check, asked } = setUp([{}], { compactions: [compaction(10)] })
  check.start()
  for (let round = 0; round < 3; round++) {
    clock.advance(1_000)
    await new Promise((resolve) => setImmediate(resolve))
  }
  assert.deepEqual(asked, [10])
  check.stop()
})

test('no hashes are compared or served while members use different hash algorithms', async () => {
  for (const compactions of [[], [compaction(7)]]) {
    const { clock, check, raised, asked } = setUp([{ hash: 1 }, { hash: 1 }], {
      hashesAreComparable: false,
      compactions,
    })
    check.start()
    clock.advance(1_000)
    await new Promise((resolve) => setImmediate(resolve))
    assert.deepEqual([await check.findDivergedMembers(), raised, asked], [[], [], []])
    await assert.rejects(check.serveHash(0), { reason: 'NotCapable' })
    check.stop()
  }
})

/** A store of 20 GB, which this member hashes in 200 seconds. Returns the diverged members, and when the check ended. */
async function checkLargeStore(peerHash: (clock: SimulatedClock) => Promise<typeof own>) {
  const { clock, check } = setUp([{}], {
    override: (clock) => ({
      store: { revision: own.revision, rowBytes: 20e9 },
      callTimeoutMs: 7_000,
      hashKv: () => sleep(clock, 200_000).then(() => own),
      peers: {
        call: (_id, _name, _request, timeoutMs) =>
          Promise.race([peerHash(clock), sleep(clock, timeoutMs).then(() => assert.fail('timed out'))]) as never,
      },
    }),
  })
  let diverged: bigint[] | undefined
  const checked = check.findDivergedMembers().then((ids) => (diverged = ids))
  let seconds = 0
  for (; diverged === undefined; seconds++) {
    await new Promise((resolve) => setImmediate(resolve))
    clock.advance(1_000)
  }
  return { diverged: await checked, seconds }
}

test("a large store is compared although a peer's hash outlasts the call timeout and the next compaction", async () => {
  const { diverged } = await checkLargeStore(async (clock) => {
    const compactRevision = clock.monotonicMs() < 100_000 ? own.compactRevision : own.hashRevision
    await sleep(clock, 400_000)
    return { ...own, compactRevision, hash: 1 }
  })
  assert.deepEqual(diverged, [2n])
})

test('a peer that has not applied the revision yet is asked again', async () => {
  const { diverged } = await checkLargeStore(async (clock) => {
    assert.ok(clock.monotonicMs() >= 1_000, 'the revision is in the future')
    return { ...own, hash: 1 }
  })
  assert.deepEqual(diverged, [2n])
})

test('a peer that never responds delays the check by a multiple of its own duration', async () => {
  const { diverged, seconds } = await checkLargeStore(() => new Promise(() => undefined))
  assert.deepEqual([diverged, Math.round(seconds / 100)], [[], 10])
})
