import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fakePeerCalls } from '../../../../test/support/fakes/peer-calls.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import type { ConfChangeV1 } from '../../../consensus/raft/conf-state.ts'
import { MemberChangeKind as Kind } from '../../../generated/keelson/lifecycle.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { type Member, Membership } from '../../../state/cluster/membership.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import { MemberChanges, type MemberChangesOptions } from './member-changes.ts'

const leading: MemberChangesOptions['leadership'] = {
  isLeader: true,
  waitForLeader: async () => true,
  stepDown: async () => undefined,
  callLeader: () => assert.fail('a leader forwards nothing'),
}

/** Proposed changes are applied only when the test calls `onApplied`. */
function setUp(options: Partial<MemberChangesOptions> = {}) {
  const membership = new Membership(new RowCounter())
  const member = (id: bigint): Member => ({
    id,
    name: `m${id}`,
    peerUrls: [`http://m${id}:1`],
    clientUrls: [],
    isLearner: false,
  })
  membership.bootstrap(7n, [member(1n), member(2n), member(3n)])
  const proposed: ConfChangeV1[] = []
  let id = 0n
  const changes = new MemberChanges({
    membership,
    connectivity: { isConnected: () => true, isStablyConnected: () => true },
    findVoting: async () => new Map([1n, 2n, 3n].map((id) => [id, 'healthy'])),
    clock: new SimulatedClock(),
    logger: silentLogger,
    strict: true,
    learnersMax: 1,
    requestTimeoutMs: 1_000,
    newId: () => ++id,
    ownId: 1n,
    leadership: leading,
    isCaughtUp: () => true,
    propose: (change) => {
      proposed.push(change)
      return { ok: true }
    },
    ...options,
  })
  return { changes, proposed, membership }
}

test('adding a member validates its URLs first', async () => {
  const { changes, proposed } = setUp()
  await assert.rejects(changes.execute({ kind: Kind.ADD_LEARNER, peerUrls: [] }), { reason: 'MemberBadUrls' })
  await assert.rejects(changes.execute({ kind: Kind.ADD_LEARNER, peerUrls: ['http://m4:1/path'] }), {
    reason: 'MemberBadUrls',
  })
  assert.deepEqual(proposed, [])
})

test('an update to invalid peer URLs is rejected', async () => {
  const { changes, proposed } = setUp()
  for (const urls of [[], ['nonsense'], ['http://m1:1', 'http://m1']]) {
    await assert.rejects(changes.execute({ kind: Kind.UPDATE, memberId: 1n, peerUrls: urls }), {
      reason: 'MemberBadUrls',
    })
  }
  await assert.rejects(changes.execute({ kind: Kind.UPDATE, memberId: 9n, peerUrls: ['nonsense'] }), {
    reason: 'MemberNotFound',
  })
  assert.deepEqual(proposed, [])
})

test('the only voter cannot be removed, even without strict checks', async () => {
  const { changes, proposed, membership } = setUp({ strict: false })
  membership.remove(2n)
  membership.remove(3n)
  membership.add({ id: 4n, name: 'm4', peerUrls: ['http://m4:1'], clientUrls: [], isLearner: true })
  await assert.rejects(changes.execute({ kind: Kind.REMOVE, memberId: 1n }), { reason: 'MemberNotEnoughStarted' })
  assert.deepEqual(proposed, [])
})

test('a removal request completes when peers report that it was applied', async () => {
  const { changes, proposed } = setUp()
  const removed = changes.execute({ kind: Kind.REMOVE, memberId: 1n })
  await new Promise((resolve) => setImmediate(resolve))
  assert.equal(proposed.length, 1)
  changes.onRemoved(2n)
  changes.onRemoved(1n)
  assert.deepEqual(
    (await removed).members.map(({ id }) => id),
    [2n, 3n],
  )
})

const learner = { kind: Kind.ADD_LEARNER, peerUrls: ['http://m4:1'] }
const thirdAway = { isConnected: (id: bigint) => id !== 3n, isStablyConnected: (id: bigint) => id !== 3n }

test("with one of three members down, etcd's check rejects a learner, but the quorum guard can override it", async () => {
  await assert.rejects(setUp({ connectivity: thirdAway }).changes.execute(learner), { reason: 'Unhealthy' })
  const { changes, proposed } = setUp({ connectivity: thirdAway, guard: () => undefined })
  await Promise.race([changes.execute(learner), new Promise((resolve) => setImmediate(resolve))])
  assert.equal(proposed[0]?.type, 'addLearnerNode')
})

test("a follower forwards changes that the leader must check, and returns the guard's reason", async () => {
  const leader = setUp({ guard: () => '1 of 3 voters are active' })
  const peers = fakePeerCalls(() => ({ memberChange: (request) => leader.changes.handlePeerRequest(request) }))
  const leadership: MemberChangesOptions['leadership'] = {
    ...leading,
    isLeader: false,
    callLeader: (name, request) => peers.call(2n, name, request, 0),
  }
  const { changes } = setUp({ leadership, guard: () => 'this member is not the leader' })
  await assert.rejects(changes.execute(learner), {
    reason: 'QuorumAtRisk',
    cause: new Error('1 of 3 voters are active'),
  })
  const promotion = setUp({ leadership }).changes.execute({ kind: Kind.PROMOTE, memberId: 2n })
  await assert.rejects(promotion, { reason: 'MemberNotLearner' })
  assert.equal(leader.changes.promotions.failed.size, 1)
})

test('an addition succeeds even if the same batch of entries removes the member again', async () => {
  const { changes, proposed } = setUp()
  const added = changes.add(learner.peerUrls, true)
  await new Promise((resolve) => setImmediate(resolve))
  changes.onApplied(1n, undefined)
  const { member, members } = await added
  assert.deepEqual([member.id, member.peerUrls, members.length], [proposed[0]?.nodeId, learner.peerUrls, 3])
})

const remove = (memberId: bigint) => ({ kind: Kind.REMOVE, memberId })
const promote = { kind: Kind.PROMOTE, memberId: 5n }
const secondAway = { isConnected: (id: bigint) => id !== 2n, isStablyConnected: (id: bigint) => id !== 2n }
const justStarted = { isConnected: () => true, isStablyConnected: (id: bigint) => id !== 3n }

for (const [name, change, voting, want, options] of [
  ['the removal of another voter', remove(2n), [1n, 2n], 'Unhealthy'],
  ['a new voter', { ...learner, kind: Kind.ADD_VOTER }, [1n, 2n], 'Unhealthy'],
  ['its own removal', remove(3n), [1n, 2n], 'proposed', { connectivity: justStarted }],
  ['its own removal while a second voter is down', remove(3n), [1n], 'Unhealthy', { connectivity: secondAway }],
  ['the removal of a voter that is down', remove(2n), [1n], 'proposed', { connectivity: secondAway }],
  ['the removal of a learner', remove(5n), [1n], 'proposed'],
  ['the promotion of a sound learner', promote, [1n, 2n, 5n], 'proposed'],
  ['the promotion of a learner that cannot vote either', promote, [1n, 2n], 'Unhealthy'],
  ['a removal without the strict check', remove(2n), [1n, 2n], 'proposed', { strict: false }],
  ['a removal that the guard allows', remove(2n), [1n, 2n], 'QuorumAtRisk', { strict: false, guard: () => undefined }],
] as const) {
  test(`while a connected voter cannot vote, the result of ${name} is ${want}`, async () => {
    const { changes, proposed, membership } = setUp({
      findVoting: async () => new Map(voting.map((id) => [id, 'healthy'])),
      ...options,
    })
    membership.add({ id: 5n, name: 'm5', peerUrls: ['http://m5:1'], clientUrls: [], isLearner: true })
    const rejected = changes.execute(change).catch(({ reason }) => reason)
    await new Promise((resolve) => setImmediate(resolve))
    assert.equal(proposed.length > 0 ? 'proposed' : await rejected, want)
  })
}

for (const [conditions, want] of [
  [['damaged', 'healthy', 'halted'], 'Unhealthy'],
  [['healthy', 'healthy', 'halted'], 'proposed'],
  [['damaged', 'damaged', 'halted'], 'proposed'],
] as const) {
  test(`the result of removing the second of the voters ${conditions.join(', ')} is ${want}`, async () => {
    const voting = new Map(conditions.map((condition, i) => [BigInt(i + 1), condition]))
    const { changes, proposed } = setUp({ findVoting: async () => voting })
    const rejected = changes.execute(remove(2n)).catch(({ reason }) => reason)
    await new Promise((resolve) => setImmediate(resolve))
    assert.equal(proposed.length > 0 ? 'proposed' : await rejected, want)
  })
}
