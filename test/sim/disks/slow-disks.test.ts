import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { isFullForm } from '../../support/full-form.ts'
import { SimGroup, type SyncMs } from './group.ts'

const quick: SyncMs = () => 1
const minuteMs = 60_000
/** Outlasts the scenario, but lets the queues drain afterwards. */
const hungMs = 2 * minuteMs

/**
 * Starts a group with fast disks and waits for a leader. `disks` controls the latency afterwards. The queues must drain
 * after the test.
 */
async function startGroupWithLeader(
  t: TestContext,
  { size = 3, seed = 1 } = {},
): Promise<{ group: SimGroup; disks: { syncMs: SyncMs } }> {
  const disks = { syncMs: quick }
  const group = new SimGroup({ size, seed, syncMs: (member, entropy) => disks.syncMs(member, entropy) })
  await group.pass(10_000)
  assert.equal(group.leaders.length, 1)
  t.after(() => {
    disks.syncMs = quick
    return group.drain()
  })
  return { group, disks }
}

test('a leader whose disk hangs gives up leadership within three election timeouts, and its clients time out', async (t) => {
  const { group, disks } = await startGroupWithLeader(t)
  const { leader } = group
  disks.syncMs = (member) => (member === leader ? hungMs : 1)
  const early = [leader.write(), leader.read()]
  await group.underLoad(3_000)
  assert.notEqual(group.leader, leader)
  const late = [leader.write(), leader.read(), group.leader.write(), group.leader.read()]
  await group.pass(8_000)
  assert.deepEqual(await Promise.all(early), ['TimeoutDueToLeaderFail', undefined], 'the write may take effect')
  assert.deepEqual(await Promise.all(late), ['DiskStalled', 'Timeout', undefined, undefined])
  await group.underLoad(minuteMs)
  assert.equal(group.leaders.length, 2, 'nobody hands it back')
})

test('a member whose disk recovers serves clients again', async (t) => {
  const { group, disks } = await startGroupWithLeader(t)
  const { leader } = group
  disks.syncMs = (member) => (member === leader ? 20_000 : 1)
  await group.underLoad(10_000)
  disks.syncMs = quick
  await group.pass(20_000)
  const served = [leader.write(), leader.read()]
  await group.pass(100)
  assert.deepEqual(await Promise.all(served), [undefined, undefined])
})

test('if all disks hang the leader does not change, and all members resume when they recover', async (t) => {
  const { group, disks } = await startGroupWithLeader(t)
  const untilMs = group.clock.monotonicMs() + minuteMs
  disks.syncMs = () => Math.max(1, untilMs - group.clock.monotonicMs())
  assert.equal(await group.underLoad(minuteMs - 1), 0)
  assert.ok((await group.underLoad(minuteMs)) > 800)
  assert.equal(group.leaders.length, 1)
})

/** Counts the leader changes in five minutes in which all members have such a disk. */
async function countLeaderChanges(t: TestContext, seed: number, syncMs: SyncMs): Promise<number> {
  const { group, disks } = await startGroupWithLeader(t, { seed })
  disks.syncMs = syncMs
  assert.ok((await group.underLoad(5 * minuteMs)) > 1_500)
  return group.leaders.length - 1
}

const slow: Readonly<Record<string, SyncMs>> = {
  'one second': () => 1_000,
  'three seconds': () => 3_000,
  'one to six seconds': (_, entropy) => 1_000 + entropy.below(5_000),
}
for (const [duration, syncMs] of Object.entries(slow)) {
  test(`members whose disks take ${duration} per sync keep their leader`, async (t) => {
    for (const seed of isFullForm ? [1, 2] : [1]) {
      assert.equal(await countLeaderChanges(t, seed, syncMs), 0, `seed ${seed}`)
    }
  })
}

/** One seed has between two and seven changes, depending on where its longest stalls fall. */
test('members whose disks stall for three to ten seconds twice a minute change leader at most once a minute on average', async (t) => {
  const stalling: SyncMs = (_, entropy) => (entropy.below(200) === 0 ? 3_000 + entropy.below(7_000) : 1)
  const seeds = 20
  let changes = 0
  for (let seed = 1; seed <= seeds; seed++) changes += await countLeaderChanges(t, seed, stalling)
  assert.ok(changes <= 5 * seeds, `${changes} changes in ${seeds} runs of five minutes`)
})

/** A vote takes two sequential syncs: one at the candidate and one at the voter. */
for (const { syncMs, size } of [
  { syncMs: 1_000, size: 3 },
  { syncMs: 3_000, size: 3 },
  { syncMs: 3_000, size: 5 },
]) {
  test(`${size} members whose syncs take ${syncMs} ms elect a new leader after losing theirs`, async (t) => {
    const { group, disks } = await startGroupWithLeader(t, { size })
    disks.syncMs = () => syncMs
    await group.underLoad(10_000)
    group.gone.add(group.leader.id)
    await group.underLoad(2 * minuteMs)
    assert.equal(group.leaders.length, 2, 'one leader, and no other after it')
    assert.ok((await group.underLoad(minuteMs)) > 500)
  })
}
