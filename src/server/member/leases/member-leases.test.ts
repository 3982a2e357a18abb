import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { Command } from '../../../generated/keelson/raft.ts'
import type { Call } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import { Leases } from '../../../state/lease/leases.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { MemberParts } from '../member-parts.ts'
import { Leadership, type LeadershipOptions } from '../members/leadership.ts'
import { MemberLeases, type MemberLeasesOptions } from './member-leases.ts'

const call: Call = { deadlineMs: undefined, canceled: false, commonName: undefined, metadata: () => undefined }
const revoke = { type: 'normal', data: Command.encode({ request: { case: 'leaseRevoke', value: { id: 7n } } }) }

/** A leader of term 2 that has applied entry 4. Catching up revokes lease 7, and attaches a key to lease 8. */
function setUp({ lastEmptyEntryTerm = 2, commit = 4, earlyCommitIndex = 0, regionsIndex = 0, isStalled = false } = {}) {
  const clock = new SimulatedClock()
  const leases = new Leases(new RowCounter())
  for (const id of [7n, 8n]) leases.grant({ id, ttlSeconds: 600 })
  const store = { waitForLeaseAttachments: async () => undefined }
  const machine = { leases, store, alarms: { isSuperseded: false }, appliedIndex: 4, lastEmptyEntryTerm }
  const confirmLeader: MemberLeasesOptions['confirmLeader'] = async (options) => {
    if (options?.quorumOnly === true) return
    if (isStalled) await new Promise(() => undefined)
    leases.revoke(7n)
    leases.attach(8n, 'k')
    member.lessor.onRevoked(7n)
    Object.assign(machine, { lastEmptyEntryTerm: 2, appliedIndex: 5 })
  }
  const config = { electionTimeoutMs: 1_000 }
  const regions = regionsIndex > 0 ? { ...config, visibleIndex: regionsIndex, entry: () => revoke } : undefined
  const consensus = {
    term: 2,
    leader: 1n,
    role: 'leader',
    earlyCommitIndex,
    status: () => ({ commit }),
    entry: () => (regions === undefined ? revoke : undefined),
    linearize: (finish: (error?: unknown) => void, { deadlineMs }: { deadlineMs: number }) => {
      clock.setTimer(deadlineMs - clock.monotonicMs(), () => finish(new RequestError('DeadlineExceeded')))
      void confirmLeader().then(finish)
    },
  }
  /** After these errors, the peer renews a lease for 9 seconds. */
  const peerErrors: Error[] = []
  const peers = {
    call: async () => (peerErrors.length > 0 ? Promise.reject(peerErrors.shift()) : [9n]),
  }
  const leadership = new Leadership({ memberId: 1n, clock, consensus, peers } as unknown as LeadershipOptions)
  const parts = { config, clock, machine, consensus, regions }
  const options = {
    auth: { enabled: false },
    leadership,
    confirmLeader,
    source: () => undefined,
    stopping: () => false,
  }
  const member = new MemberLeases(parts as unknown as MemberParts, options as unknown as MemberLeasesOptions)
  member.lessor.onLeader(true)
  const follow = (leader: bigint): void => {
    Object.assign(consensus, { leader, role: 'follower' })
    member.lessor.onLeader(false)
    leadership.onChange()
  }
  /** Advances the clock until the call completes, and returns its result or the reason of its error. */
  const outcomeOf = async (pending: Promise<unknown>): Promise<unknown> => {
    const outcome = pending.catch((error: RequestError) => error.reason)
    for (; clock.monotonicMs() < 20_000; clock.advance(50))
      if ((await Promise.race([outcome, nextTurn('pending')])) !== 'pending') return outcome
    return 'pending'
  }
  return { member, clock, follow, peerErrors, outcomeOf }
}

for (const [writer, lag] of Object.entries({
  'its predecessor': { lastEmptyEntryTerm: 1 },
  'followers with faster disks': { commit: 5 },
  'a follower with early commit': { earlyCommitIndex: 5 },
  'another region': { regionsIndex: 5 },
})) {
  test(`a leader's responses reflect the writes that ${writer} acknowledged`, async () => {
    assert.equal(await setUp(lag).member.timeToLive(7n, false, call), undefined)
    assert.deepEqual((await setUp(lag).member.timeToLive(8n, true, call))?.keys, ['k'])
    assert.deepEqual(await setUp(lag).member.ids(call), [8n])
    assert.deepEqual(await setUp(lag).member.renew(7n, call), { ttlSeconds: 0 })
  })
}

test('a stalled leader renews and reports the leases that no unapplied entry revokes', async () => {
  for (const lag of [{ commit: 5 }, { regionsIndex: 5 }]) {
    const { member, outcomeOf } = setUp({ ...lag, isStalled: true })
    assert.deepEqual(await outcomeOf(member.renew(8n, call)), { ttlSeconds: 600 })
    assert.equal(await outcomeOf(member.timeToLive(8n, false, call).then((lease) => lease?.grantedSeconds)), 600)
  }
})

test('a member that cannot catch up lists its own leases after an election timeout, or at once without a leader', async () => {
  const { member, clock, follow, outcomeOf } = setUp({ isStalled: true })
  for (const leader of [2n, 0n]) {
    follow(leader)
    assert.deepEqual([await outcomeOf(member.ids(call)), clock.monotonicMs()], [[7n, 8n], 1_000])
  }
})

test("a renewal that waits for a stalled leader's disk moves to the successor", async () => {
  const { member, follow, outcomeOf } = setUp({ isStalled: true })
  const renewal = member.renew(99n, call)
  follow(2n)
  assert.deepEqual(await outcomeOf(renewal), { ttlSeconds: 9 })
})

test('a forwarded renewal outlasts a leader that stalls, stops or is unreachable', async () => {
  const { member, follow, peerErrors, outcomeOf } = setUp({ isStalled: true })
  follow(2n)
  peerErrors.push(new RequestError('DiskStalled'), new RequestError('Stopped'), new Error('connection reset'))
  assert.deepEqual(await outcomeOf(member.renew(7n, call)), { ttlSeconds: 9 })
})

test("a renewal at a member without a leader waits for etcd's request timeout", async () => {
  const { member, clock, follow, outcomeOf } = setUp()
  follow(0n)
  assert.equal(await outcomeOf(member.renew(7n, call)), 'NoLeader')
  assert.ok(clock.monotonicMs() >= 7_000)
})
