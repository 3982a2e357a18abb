import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CatchUpPins } from '../../../src/server/member/transfer/catch-up.ts'
import { Failover } from '../../../src/server/regions/tiers/failover.ts'
import { Fetcher } from '../../../src/server/regions/tiers/fetcher.ts'
import { firstLocalLog } from '../../../src/server/regions/tiers/local-group.ts'
import { bounds } from '../../../src/server/regions/tiers/ports.ts'
import { encodeRoleCommand, regionOf } from './global-log-model.ts'
import { type SimMember, tickMs } from './member.ts'
import { LastingFaults } from './progress.ts'
import { runSeed } from './run-seed.ts'
import { settled, threeByThree } from './settled.ts'
import { memberIds, type World } from './world.ts'

const localTerm = ({ tiers }: SimMember): number => tiers?.local.node.term ?? 0
const regionWith = (world: World, { id }: SimMember): SimMember[] => world.membersOf(regionOf(id))

/** Collects the messages that members log from now on. */
function recordLog(world: World): unknown[] {
  const messages: unknown[] = []
  world.trace = (_ms, _id, _tier, message) => messages.push(message)
  return messages
}

for (const regions of [3, 4, 5]) {
  for (const members of [1, 3]) {
    for (const disk of ['local', 'state'] as const) {
      test(`${regions}x${members}: the leading region steps down while its ${disk} disks hang`, () => {
        const { world, leader } = settled({ regions, members, fast: false })
        const log = recordLog(world)
        const faults = new LastingFaults(world)
        const stopWrites = world.startWrites(100)
        faults.hang(regionWith(world, leader), disk)
        const healthy = faults.mustServe()
        world.runUntil('another region leads', () => world.leaders.some((member) => healthy.includes(member)))
        world.serve(healthy)
        assert.ok(log.includes('stepping down as leader: disks are not responding'))
        assert.equal(log.includes('this region is not storing writes'), disk === 'local')
        world.heal()
        world.serve()
        stopWrites()
        world.drain()
      })
    }
  }
}

test('a leader with a hung disk keeps leading if the other regions are not a majority', () => {
  const { world, leader } = settled({ regions: 2, members: 1, fast: false })
  const term = leader.tiers?.term
  const stopWrites = world.startWrites(100)
  leader.hungDisk = 'both'
  world.run(3000)
  world.heal()
  world.serve()
  stopWrites()
  world.drain()
  assert.equal(leader.tiers?.term, term)
})

test('a leader steps down if it reaches a majority only by counting a region that cannot store', () => {
  const { world, leader, regionLeader, otherRegionLeader } = settled({ regions: 5, members: 1, fast: false })
  const faults = new LastingFaults(world)
  world.startWrites(100)
  faults.hang([regionLeader])
  for (const member of world.members) {
    if (![leader, regionLeader, otherRegionLeader].includes(member))
      faults.cutWideArea([leader], { region: regionOf(member.id) })
  }
  assert.ok(faults.checkProgress())
})

test('the cluster keeps writing when every disk is slower than the stall threshold', () => {
  const { world } = settled({ ...threeByThree, members: 1 })
  world.diskMs = () => 2 * world.settings.stallTicks * tickMs
  world.serve()
})

test('a stalled region leader does not transfer its role to a neighbor that is stalled too', () => {
  const { world, leader } = settled({ regions: 1, members: 5, fast: false })
  const faults = new LastingFaults(world)
  world.startWrites(100)
  faults.hang([leader, ...world.members.filter((member) => member !== leader).slice(0, 1)], 'state')
  world.runUntil('a healthy member leads', () => world.leaders.some((member) => faults.mustServe().includes(member)))
})

test('no role moves while a region is down for everyone', () => {
  const { world, leader, regionLeader, otherRegionLeader } = settled(threeByThree)
  const terms = (): number[] => [leader, regionLeader].map(localTerm)
  const before = terms()
  new LastingFaults(world).crash(regionWith(world, otherRegionLeader))
  world.run(10_000)
  assert.deepEqual(terms(), before)
})

test('a region that is cut off rotates its leader with a backoff, and rejoins without a global election', () => {
  const { world, leader, regionLeader } = settled(threeByThree)
  const firstTerm = localTerm(regionLeader)
  const globalTerm = leader.tiers?.term
  new LastingFaults(world).cutWideArea(regionWith(world, regionLeader))
  world.run(16 * world.settings.globalElectionTicks * tickMs)
  assert.equal(localTerm(regionLeader) - firstTerm, 3, 'after 2, 4 and 8 more timeouts')
  world.heal()
  world.serve()
  assert.equal(leader.tiers?.term, globalTerm)
})

test('a region leader without links is replaced even if no member sends a status, as in release 0.1', () => {
  const { world, regionLeader } = settled(threeByThree)
  world.isLost = (packet) => packet.case === 'status'
  const faults = new LastingFaults(world)
  faults.cutWideArea([regionLeader])
  assert.ok(faults.checkProgress())
})

test('the simulation detects a cluster without failover', (t) => {
  t.mock.method(Failover.prototype, 'tick', () => undefined)
  assert.throws(() => Array.from({ length: 200 }, (_, seed) => runSeed(seed)), /never: every member serves/)
})

/** Returns how many snapshots a region that was down receives from other regions, under steady writes. */
function catchUpRegion(members: number, seed: number): number {
  const { world, regionLeader } = settled({ ...threeByThree, members }, seed, { snapshotCount: 10 })
  const region = regionWith(world, regionLeader)
  // Transfers and installs outlast elections, the retention of the log, and together the timeout of a pin.
  world.snapshotMs = { remote: 4000, local: 4000, install: 2000 }
  world.startWrites(40)
  for (const member of region) member.crash()
  world.run(4000)
  world.heal()
  world.serve(region)
  return world.counts.remoteSnapshots
}

for (const members of [1, 3, 5]) {
  test(`a lagging region of ${members} catches up under steady writes with one snapshot from another region`, () => {
    for (const seed of [1, 2, 3]) assert.equal(catchUpRegion(members, seed), 1, `seed ${seed}`)
  })
}

test('a region does not catch up with one snapshot if the receiver stops fetching, or the log is not pinned', (t) => {
  const needsOne = (): void => assert.equal(catchUpRegion(3, 1), 1)
  t.mock.method(Fetcher.prototype, 'onOffer', () => undefined)
  assert.throws(needsOne)
  t.mock.restoreAll()
  t.mock.method(CatchUpPins.prototype, 'pin', () => () => undefined)
  assert.throws(needsOne)
})

for (const fault of ['crash', 'hang'] as const) {
  test(`a region catches up although the receiver of its snapshot fails with a ${fault}`, () => {
    const { world, regionLeader } = settled(threeByThree, 1, { snapshotCount: 10 })
    const region = regionWith(world, regionLeader)
    world.snapshotMs = { remote: 1000, local: 100, install: 100 }
    world.startWrites(40)
    for (const member of region) member.crash()
    world.run(4000)
    world.heal()
    world.runUntil('a transfer starts', () => region.some(({ isReceiving }) => isReceiving))
    world.run(500)
    const faults = new LastingFaults(world)
    faults[fault](region.filter(({ isReceiving }) => isReceiving))
    assert.ok(faults.checkProgress())
  })
}

test('only one member of an added region gets its first snapshot from another region', (t) => {
  const { world, leader } = settled(threeByThree, 1, { snapshotCount: 4 })
  const ids = memberIds(9, 3)
  for (const id of ids) world.add(id, firstLocalLog(ids, undefined))
  leader.input((tiers) => tiers.propose([encodeRoleCommand('voter', ids), encodeRoleCommand('learner', [90n])]))
  world.runUntil('the region is listed', () => world.model.regionsAt(leader.applied).length === 4)
  world.snapshotMs.remote = 1000
  for (const member of world.membersOf(90n)) t.mock.method(member, 'needsSnapshot', () => true)
  for (const id of ids) leader.input((tiers) => tiers.receive(id, { case: 'fetchAfter', value: 0 }))
  assert.equal(world.counts.remoteSnapshots, 1)
})

test('a region leader with a full queue rejects its own proposals instead of dropping them', () => {
  const { leader } = settled(threeByThree)
  const results = [bounds.waitingBytes, 1].map((bytes) => leader.tiers?.propose([Buffer.allocUnsafe(bytes)]))
  assert.deepEqual(results, [{ ok: true }, { ok: false, dropped: 'tooMuchUncommitted' }])
})
