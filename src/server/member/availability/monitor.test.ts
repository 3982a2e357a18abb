import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { fakePeerCalls } from '../../../../test/support/fakes/peer-calls.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { findings } from '../condition/findings.fixture.ts'
import { MemberCondition } from '../condition/member-condition.ts'
import type { MemberParts } from '../member-parts.ts'
import { AvailabilityMonitor } from './monitor.ts'

/** Member 1, with the leader 2, the voter 3 and the learner 4. */
function setUp({ quorum = 2, regions = undefined as object | undefined } = {}) {
  const clock = new SimulatedClock()
  const condition = new MemberCondition()
  condition.report({ kind: 'agreed' })
  const network = { isUp: true, connectedMs: 0, reachesClientPorts: false, hasHeartbeats: false, compactsAt: [0, 0] }
  const seen = { asked: new Set<bigint>(), withdrawals: 0 }
  const readIndexes: number[] = []
  const consensus = {
    leader: 2n,
    heartbeats: 0,
    disk: { heldTicks: 0, thresholdTicks: 20 },
    probeQuorum: () => network.isUp && readIndexes.push(5),
    withdrawRequests: () => seen.withdrawals++,
  }
  const membership = {
    members: () => [1n, 2n, 3n, 4n].map((id) => ({ id, isLearner: id === 4n })),
    member: () => ({ clientUrls: ['http://peer'] }),
  }
  const respond = <T>(isUp: boolean, value: T) =>
    isUp ? Promise.resolve(value) : Promise.reject(new Error('no route'))
  const peers = {
    connectedSinceMs: () => (network.isUp ? network.connectedMs : undefined),
    ...fakePeerCalls((id) => {
      seen.asked.add(id)
      return {
        condition: () =>
          respond(network.isUp, { condition: 'healthy', oldestRevision: network.compactsAt[Number(id) - 2] }),
        memberList: () => respond(network.isUp, {}),
      }
    }),
  }
  const parts = {
    clock,
    condition,
    consensus,
    peers,
    regions,
    memberId: 1n,
    logger: silentLogger,
    config: { heartbeatIntervalMs: 100, electionTimeoutMs: 1_000 },
    reads: { takeLatestIndex: () => readIndexes.pop() },
    machine: { membership, appliedIndex: 5, store: { compactRevision: -1 } },
    askClientPort: () => respond(network.reachesClientPorts, { serves: true, isReady: true, oldestRevision: 30 }),
  }
  const monitor = new AvailabilityMonitor(parts as unknown as MemberParts, (ids) => ids.length >= quorum)
  /** Changes the network, and returns the condition after that many seconds. */
  const after = async (seconds: number, change: Partial<typeof network> = {}): Promise<string> => {
    Object.assign(network, change)
    for (let tick = 0; tick < 10 * seconds; tick++) {
      clock.advance(100)
      if (network.hasHeartbeats) consensus.heartbeats++
      monitor.tick()
      await settle()
    }
    return condition.current
  }
  return { monitor, condition, consensus, clock, seen, after }
}

test('a member asks its peers and withdraws requests only around an outage, and asks only the voters', async () => {
  const { seen, after } = setUp()
  assert.deepEqual([await after(10), seen.asked.size, seen.withdrawals], ['healthy', 0, 0])
  assert.equal(await after(5, { isUp: false }), 'isolated')
  assert.deepEqual([[...seen.asked], seen.withdrawals > 0], [[2n, 3n], true])
  assert.deepEqual([await after(2, { isUp: true }), await after(10)], ['recovering', 'healthy'])
  seen.asked.clear()
  await after(2)
  assert.equal(seen.asked.size, 0)
})

test('a peer counts as exited until it has connected again', async () => {
  const { monitor, clock, after } = setUp()
  await after(1)
  monitor.onPeerExited(2n)
  await after(0.2)
  assert.equal(await after(5, { isUp: false }), 'healthy')
  await after(1, { isUp: true, connectedMs: clock.monotonicMs() })
  assert.equal(await after(5, { isUp: false }), 'isolated')
})

test('a refused connection is no exit if the peer was silent before, or if it serves on its client port', async () => {
  const silent = setUp()
  await silent.after(5, { isUp: false })
  silent.monitor.onPeerExited(2n)
  assert.equal(await silent.after(1), 'isolated')
  const serving = setUp()
  for (const id of [2n, 3n]) serving.monitor.onPeerExited(id)
  assert.equal(await serving.after(5, { isUp: false, reachesClientPorts: true }), 'cutOff')
})

test('only new heartbeats are evidence of a leader', async () => {
  assert.equal(await setUp().after(5, { isUp: false, hasHeartbeats: true }), 'cutOff')
  const { after } = setUp()
  await after(1, { hasHeartbeats: true })
  assert.equal(await after(5, { isUp: false, hasHeartbeats: false }), 'isolated')
})

test('a stall is reported at the threshold, and again when its evidence or its stage changes', async () => {
  const { condition, consensus, after } = setUp()
  consensus.disk.heldTicks = 19
  assert.equal(await after(1), 'healthy')
  consensus.disk.heldTicks = 20
  await after(0.1)
  assert.deepEqual(condition.outage, { reason: 'DiskStalled', hasServingPeer: true, stage: 'brief' })
  await after(7)
  assert.equal(condition.outage?.stage, 'lasting')
  await after(1, { isUp: false })
  assert.deepEqual(condition.outage, { reason: 'DiskStalled', hasServingPeer: false, stage: 'lasting' })
})

test('a leader with a hung disk is not stalled while no peer serves', async () => {
  const { consensus, after } = setUp()
  consensus.leader = 1n
  consensus.disk.heldTicks = 20
  assert.equal(await after(1, { isUp: false }), 'healthy')
})

test('the only voter and a halted member have no outages', async () => {
  assert.equal(await setUp({ quorum: 1 }).after(5, { isUp: false }), 'healthy')
  const { monitor, condition, after } = setUp()
  condition.report(findings.halted)
  await after(5, { isUp: false })
  assert.deepEqual([condition.outage, monitor.unreadyReason], [undefined, undefined])
})

test('with regions, the global election timeout sets the times', async () => {
  const { after } = setUp({ regions: { electionTimeoutMs: 2_000 } })
  assert.deepEqual([await after(5, { isUp: false }), await after(2)], ['healthy', 'isolated'])
})

test('a slow member is unready for three minutes, not counting an outage', async () => {
  const { monitor, condition, after } = setUp()
  assert.equal(monitor.unreadyReason, undefined)
  await after(100, { isUp: false })
  assert.equal(monitor.unreadyReason, undefined)
  await after(1, { isUp: true })
  assert.match(String(monitor.unreadyReason), /just recovered/)
  condition.report({ kind: 'slow', cause: 'disk' })
  await after(178)
  assert.match(String(monitor.unreadyReason), /slower than its peers \(disk\)/)
  await after(2)
  assert.equal(monitor.unreadyReason, undefined)
})

test('a member tells its peers that it serves only with a fresh read index, and without an outage', async () => {
  const { monitor, condition, consensus, after } = setUp()
  const statusAfter = async (...args: Parameters<typeof after>) => {
    await after(...args)
    return [monitor.servingStatus.serves, monitor.servingStatus.isReady]
  }
  assert.deepEqual(await statusAfter(0.1), [false, false])
  assert.deepEqual(await statusAfter(1), [true, true])
  assert.deepEqual(await statusAfter(2, { isUp: false }), [false, false])
  consensus.disk.heldTicks = 20
  assert.deepEqual(await statusAfter(1, { isUp: true }), [false, false])
  consensus.disk.heldTicks = 0
  assert.deepEqual(await statusAfter(1), [true, false])
  condition.report(findings.disputed)
  assert.deepEqual(await statusAfter(1), [false, false])
})

test('during an outage, a member knows the latest compaction that its serving peers report', async () => {
  const { monitor, consensus, after } = setUp()
  const oldestAfter = async (...args: Parameters<typeof after>) => {
    await after(...args)
    return monitor.oldestPeerRevision
  }
  assert.equal(monitor.servingStatus.oldestRevision, 1)
  consensus.disk.heldTicks = 20
  assert.equal(await oldestAfter(2), undefined, 'release 0.7 reports nothing')
  assert.equal(await oldestAfter(2, { compactsAt: [7, 0] }), 7)
  assert.equal(await oldestAfter(2, { compactsAt: [7, 9] }), 9)
  assert.equal(await oldestAfter(2, { isUp: false }), undefined)
  assert.equal(await oldestAfter(2, { reachesClientPorts: true }), 30)
})
