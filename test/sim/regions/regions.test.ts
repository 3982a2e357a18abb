import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LogImage } from '../../../src/consensus/raft/log-image.ts'
import type { ReadState } from '../../../src/consensus/raft/ready.ts'
import { Confirmations } from '../../../src/server/regions/tiers/confirmations.ts'
import { RegionEarlyCommitLeader } from '../../../src/server/regions/tiers/decisive-appends.ts'
import { Fetcher } from '../../../src/server/regions/tiers/fetcher.ts'
import { WriteQueue } from '../../../src/server/regions/tiers/write-queue.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { encodeRoleCommand } from './global-log-model.ts'
import { type SimMember, tickMs } from './member.ts'
import { isolateFromOwnRegion, runSeed } from './run-seed.ts'
import { settled, threeByThree, together } from './settled.ts'
import { betweenRegionsMs, shapes, type World } from './world.ts'

/** Returns the milliseconds until the member has applied its own write. */
function timeWrite(world: World, member: SimMember): number {
  const beganMs = world.nowMs
  const command = member.write()
  world.runUntil('the write is applied', () => world.model.commands[member.applied] === command, 1)
  return world.nowMs - beganMs
}

test('under random faults and membership changes, all members apply one log, no read is stale and all recover', () => {
  const counts = Array.from({ length: isFullForm ? 32 : 8 }, (_, seed) => runSeed(seed).counts)
  for (const name of ['snapshots', 'reads', 'fastVotes', 'progressChecks'] as const)
    assert.ok(
      counts.some((each) => each[name] > 0),
      name,
    )
})

test('a region leader that waits for a slow local round keeps the entries that its core has not read', () => {
  for (const seed of [991, 1063]) assert.doesNotThrow(() => runSeed(seed))
})

test("the last member of a region recovers if it crashes just after announcing the other's removal", () => {
  for (let seed = 0; seed < (isFullForm ? 10 : 3); seed++) {
    const { world, regionLeader, proposer: other } = settled({ regions: 3, members: 2, fast: false }, seed)
    world.diskMs = () => 3 * tickMs
    const gone = encodeRoleCommand('gone', [other.id])
    world.onSend = (from, _to, packet) => {
      if (from !== regionLeader.id || packet.case !== 'global') return
      if (!packet.value.message.entries.some(({ data }) => data.equals(gone))) return
      world.onSend = undefined
      world.after(1, () => regionLeader.crash())
    }
    regionLeader.input((tiers) => tiers.propose([encodeRoleCommand('leaving', [other.id])]))
    world.runUntil('the other one is gone', () => world.model.roleOf(other.id) === 'gone')
    assert.equal(regionLeader.tiers, undefined, 'it has crashed')
    world.heal()
    world.serve()
    world.drain()
  }
})

const strideMs = isFullForm ? 13 : 52

for (const shape of shapes) {
  test(`${shape.regions}x${shape.members}, fast path ${shape.fast}: each role crashes or is partitioned at each step of a write`, {
    skip: shape.regions > 3 && fullFormOnly,
  }, () => {
    const calm = settled(shape)
    const steps = timeWrite(calm.world, calm.proposer)
    // Each hop and each disk write takes at least one millisecond.
    for (let ms = 0; ms <= steps; ms += process.env['EVERY_STEP'] === undefined ? strideMs : 1) {
      for (const role of ['proposer', 'regionLeader', 'otherRegionLeader', 'leader'] as const) {
        for (const crashes of [true, false]) {
          const { world, proposer, [role]: victim } = settled(shape)
          proposer.write()
          world.run(ms)
          if (crashes) victim.crash()
          else world.isolate((id) => id === victim.id)
          world.serve(world.members.filter((member) => member !== victim))
          world.heal()
          world.serve([victim])
          world.drain()
        }
      }
    }
  })
}

test('a write outside the leading region takes 2 cross-region hops with 3 regions, and 4 with 5 (3 on the fast path)', () => {
  const hops = (regions: number, fast: boolean): number => {
    const { world, proposer } = settled({ regions, members: 1, fast })
    return Math.floor(timeWrite(world, proposer) / betweenRegionsMs)
  }
  assert.deepEqual([hops(3, false), hops(3, true), hops(5, false), hops(5, true)], [2, 2, 4, 3])
})

test('without early commit, a write outside the leading region takes 4 cross-region hops with 3 regions', () => {
  const { world, proposer } = settled({ regions: 3, members: 1, fast: false }, 1, { earlyCommit: false })
  assert.equal(Math.floor(timeWrite(world, proposer) / betweenRegionsMs), 4)
})

test('a write leaves its region after one local hop, where a local fast path would take two and a sync', () => {
  const { world, proposer } = settled(threeByThree)
  const sent: string[] = []
  world.onSend = (_from, _to, packet) => {
    if (packet.case === 'global' && packet.value.message.entries.length > 0) sent.push(packet.value.message.type)
    else if (packet.case === 'request' || (packet.case === 'local' && packet.value.entries.length > 0))
      sent.push(packet.case)
  }
  timeWrite(world, proposer)
  assert.deepEqual(sent.slice(0, 2), ['request', 'MsgProp'])
})

test('the data of a write enters each other region once, and is not sent back to its own', () => {
  const { world, proposer, leader, otherRegionLeader } = settled(threeByThree)
  const receivers: bigint[] = []
  world.onSend = (_from, to, packet) => {
    if (packet.case === 'global' && packet.value.message.entries.some(({ data }) => data.length > 0)) receivers.push(to)
  }
  timeWrite(world, proposer)
  world.run(200)
  assert.deepEqual(receivers, [leader.id, otherRegionLeader.id])
})

function readAtLeaderAfterEarlyCommit(): void {
  const { world, leader, proposer } = settled({ ...threeByThree, members: 1 })
  timeWrite(world, proposer)
  assert.ok(leader.applied < proposer.applied)
  world.runUntil('the read completes', leader.read())
}

test('a read at the leader sees a write that another region committed early, which its commit index alone would miss', (t) => {
  readAtLeaderAfterEarlyCommit()
  t.mock.method(
    RegionEarlyCommitLeader.prototype,
    'holdReadResponse',
    ({ index }: ReadState, respond: (index: number) => void) => respond(index),
  )
  assert.throws(readAtLeaderAfterEarlyCommit, /stale read/)
})

/**
 * The leader can reach only one other region. Then that region is lost, along with the leader or the leader's whole
 * region.
 */
function loseBothHolders(regions: number, lost: 'leader' | 'region'): void {
  const { world, leader, regionLeader } = settled({ ...threeByThree, regions })
  const isLost = (id: bigint): boolean =>
    together({ id }, regionLeader) || (lost === 'leader' ? id === leader.id : together({ id }, leader))
  world.isolate(isLost)
  leader.write()
  world.serve(world.members.filter(({ id }) => !isLost(id)))
}

test('nothing is committed early before the leading region has stored it', (t) => {
  loseBothHolders(3, 'leader')
  const { add } = WriteQueue.prototype
  t.mock.method(WriteQueue.prototype, 'add', function (this: WriteQueue, data: Buffer | undefined, done: () => void) {
    if (data === undefined) done()
    else add.call(this, data, done)
  })
  assert.throws(() => loseBothHolders(3, 'leader'), /has another entry/)
})

test('nothing is committed early if two regions are not a majority', (t) => {
  loseBothHolders(5, 'region')
  t.mock.method(RegionEarlyCommitLeader.prototype, 'areMajority', () => true)
  assert.throws(() => loseBothHolders(5, 'region'), /has another entry/)
})

/** The old leader can still reach a majority of regions, but one of them only through a replaced region leader. */
function readAtDeposedLeader(replaced: 'leader' | 'regionLeader'): void {
  const roles = settled(threeByThree)
  const { world, leader, regionLeader } = roles
  const whole = replaced === 'leader' ? regionLeader : leader
  const isOld = (id: bigint): boolean => id === roles[replaced].id || together({ id }, whole)
  isolateFromOwnRegion(world, roles[replaced])
  world.isolate(isOld)
  world.serve(world.members.filter(({ id }) => !isOld(id)))
  assert.ok(world.leaders.includes(leader))
  const isComplete = leader.read()
  world.run(500)
  assert.equal(isComplete(), false)
}

for (const replaced of ['leader', 'regionLeader'] as const) {
  test(`a replaced ${replaced} confirms no read, but would confirm a stale one without the local round`, (t) => {
    readAtDeposedLeader(replaced)
    t.mock.method(Confirmations.prototype, 'after', (step: () => void) => step())
    assert.throws(() => readAtDeposedLeader(replaced), /stale read/)
  })
}

/**
 * The leader's appends are lost and all other region leaders restart, so the write survives only in their regions' fast
 * votes.
 */
function loseLeaderAfterFastCommit(): void {
  const { world, leader, proposer } = settled({ ...threeByThree, fast: true })
  world.cuts.push((from, to) => from === leader.id && !together({ id: to }, leader))
  const command = proposer.write()
  world.runUntil('it is committed', () => world.model.commands.includes(command), 1)
  for (const member of world.members) if (together(member, leader) || member.tiers?.regionLeader) member.crash()
  world.serve(world.members.filter(({ tiers }) => tiers !== undefined))
}

test('a fast vote survives the region leader that cast it', (t) => {
  loseLeaderAfterFastCommit()
  t.mock.getter(LogImage.prototype, 'slots', () => [])
  assert.throws(loseLeaderAfterFastCommit, /has another entry/)
})

test('the simulation detects members that take snapshots without fetching the omitted entries', (t) => {
  t.mock.method(Fetcher.prototype, 'ensure', () => true)
  assert.throws(
    () => Array.from({ length: 32 }, (_, seed) => runSeed(seed)),
    /holds the entries that its region has truncated/,
  )
})

test('losing a region leader causes no global election, losing the leader causes one, and neither waits for a global timeout', () => {
  for (const [role, elections] of [
    ['regionLeader', 0],
    ['leader', 1],
  ] as const) {
    const { world, otherRegionLeader, [role]: victim } = settled(threeByThree)
    const term = otherRegionLeader.tiers?.term ?? 0
    victim.crash()
    // The local election may need several rounds.
    world.runUntil('it has a successor', () => world.regionLeaders.some((member) => together(member, victim)))
    const beganMs = world.nowMs
    world.serve(world.members.filter((member) => member !== victim))
    assert.ok(world.nowMs - beganMs < world.settings.globalElectionTicks * tickMs)
    world.run(2000)
    assert.equal(otherRegionLeader.tiers?.term, term + elections)
  }
})
