import assert from 'node:assert/strict'
import { test } from 'node:test'
import { vitalsReport } from '../../../consensus/peer/call-messages.ts'
import { rankSuccessors } from '../../../consensus/raft/successors.ts'
import type { SlowCause } from '../condition/transitions.ts'
import { type Machine, ModelCluster, type Scenario } from './cluster.fixture.ts'

const faultSecond = 20
const slowDisk = { syncMs: 500 }
const stopped = { blockedShare: 0.8 }
const sites = (...roundTripsMs: number[]) => ({ roundTripMs: (a: number, b: number) => roundTripsMs[a + b - 1] ?? 0 })

function withFault(sick: number, fault: Partial<Machine>, endSecond = Number.POSITIVE_INFINITY): Scenario {
  return { machine: (member, { second }) => member === sick && second > faultSecond && second <= endSecond && fault }
}

/** Load that follows the leader. */
function withLoad(onLeader: Partial<Machine>, onFollower: Partial<Machine>): Scenario {
  return {
    bytesPerSecond: 5_000_000,
    machine: (member, { leader, second }) => second > faultSecond && (member === leader ? onLeader : onFollower),
  }
}

const faults: readonly [string, SlowCause, Partial<Machine>][] = [
  ['syncs of 0.5 s', 'disk', slowDisk],
  ['syncs of 1.5 s', 'disk', { syncMs: 1_500 }],
  ['links that gain 100 ms', 'link', { linkMs: 100 }],
  ['pauses of 24 ms in 30', 'cpu', { ...stopped, periodMs: 30 }],
  ['pauses of 80 ms in 100', 'cpu', stopped],
  ['pauses of 0.8 s in 1', 'cpu', { ...stopped, periodMs: 1_000 }],
]
const settings: readonly [string, seconds: number, Scenario][] = [
  ['light load', 25, {}],
  ['five members', 25, { members: 5 }],
  ['distant sites', 25, sites(30, 70, 90)],
  ['heavy load', 35, { bytesPerSecond: 5_000_000 }],
  ['no load', 45, { bytesPerSecond: 0 }],
]

for (const [name, cause, fault] of faults) {
  test(`a member with ${name} is found, does not lead, and returns only after the fault`, () => {
    for (const [setting, seconds, scenario] of settings) {
      for (const sick of [0, 1]) {
        const where = `${setting}, member ${sick}`
        const cluster = new ModelCluster({ ...scenario, ...withFault(sick, fault, 100) })
        for (let second = faultSecond + seconds; second <= 125; second++) {
          assert.ok(cluster.runUntil(second).at(sick).shouldShedClients, `${where}, second ${second}`)
          assert.notEqual(cluster.leader, sick, where)
          if (second === 100) assert.equal(cluster.at(sick).slowCause, cause, where)
        }
        assert.equal(cluster.runUntil(150).at(sick).slowCause, undefined, where)
        assert.deepEqual([[...cluster.calledSlow], cluster.transfers.length], [[sick], 1 - sick], where)
      }
    }
  })
}

const equalLimits = withLoad({ ...stopped, cpuShare: 0.2 }, { cpuShare: 0.17 })
const harmless: readonly [string, transfersMax: number, Scenario][] = [
  [
    'saturation',
    0,
    withLoad({ blockedShare: 1, periodMs: 150, cpuShare: 1 }, { blockedShare: 0.4, periodMs: 5, cpuShare: 0.4 }),
  ],
  ['saturation under equal CPU limits', 1, equalLimits],
  [
    'a load that only the preferred leader cannot bear',
    1,
    { priorities: [2], machine: (member, { leader }) => member === 0 && leader === 0 && { ...stopped, cpuShare: 0.2 } },
  ],
  ["saturation of the leader's link", 1, withLoad({ linkMs: 200 }, {})],
  ['a client that keeps one member busy', 0, withFault(1, { blockedShare: 0.7, periodMs: 400, cpuShare: 0.7 })],
  ['occasional long syncs', 0, { machine: (_, { random }) => random.chance(0.05) && { syncMs: 900 } }],
  ['a disk that is slow for five seconds', 0, withFault(0, slowDisk, faultSecond + 5)],
  ['a disk that is slower, but fast enough', 0, withFault(0, { syncMs: 40 })],
  ['equally slow disks', 0, withLoad({ syncMs: 1_500 }, { syncMs: 1_500 })],
  ['equally slow disks without load', 0, { ...withLoad(slowDisk, slowDisk), bytesPerSecond: 0 }],
  ['two slow disks of three', 0, { machine: (member) => member < 2 && slowDisk }],
  ['a slow disk in a cluster of two', 0, { members: 2, ...withFault(0, slowDisk) }],
  ['links that all gain 200 ms', 0, withLoad({ linkMs: 100 }, { linkMs: 100 })],
  [
    'a busy machine',
    0,
    { machine: (_, { random }) => ({ jitterMs: random.between(5, 60), syncMs: random.between(2, 200) }) },
  ],
  ['saturation on a busy machine', 1, withLoad({ jitterMs: 60, cpuShare: 0.25 }, { jitterMs: 8, cpuShare: 0.1 })],
  ['sites 70 ms apart', 0, sites(70, 70, 70)],
  ['sites 90, 70 and 30 ms apart', 0, sites(90, 70, 30)],
  ['a leader far from two close sites', 1, sites(150, 150, 2)],
]

for (const [name, transfersMax, scenario] of harmless) {
  test(`with ${name}, no member is called slow in ten minutes`, () => {
    const { calledSlow, transfers } = new ModelCluster(scenario).runUntil(faultSecond + 600)
    assert.deepEqual([...calledSlow], [])
    assert.ok(transfers.length <= transfersMax, `transfers at ${transfers}`)
  })
}

const leaders: readonly [string, leader: number, Scenario][] = [
  ['the highest priority leads', 2, { priorities: [1, 2, 3] }],
  [
    'priority 0 yields, also while a member is down',
    2,
    { priorities: [0], machine: (member) => ({ isDown: member === 1 }) },
  ],
  ['priority 0 leads if the others are slow', 1, { priorities: [1, 0, 0], ...withFault(0, slowDisk) }],
  [
    'a damaged member is not preferred',
    1,
    { priorities: [1, 2, 3], machine: (member) => member === 2 && { condition: 'damaged' } },
  ],
  [
    'a member that would cut another off is not preferred',
    0,
    { priorities: [1, 2], ...sites(1, 1, Number.POSITIVE_INFINITY) },
  ],
  ['priorities wait for the reports of all voters', 0, { priorities: [1, 2], silentMember: 2 }],
  ['a distant leader yields', 1, sites(100, 100, 2)],
  ['a distant leader that is preferred stays', 0, { ...sites(100, 100, 2), priorities: [2] }],
  ['priorities apply with the reactions to slowness off', 1, { priorities: [1, 2], avoidsSlowMembers: false }],
]

for (const [name, leader, scenario] of leaders) {
  test(name, () => {
    const cluster = new ModelCluster(scenario).runUntil(120)
    assert.deepEqual([cluster.leader, cluster.transfers.length], [leader, Number(leader !== 0)])
  })
}

test('with the reactions off, a slow leader only reports its slowness', () => {
  const cluster = new ModelCluster({ ...withFault(0, slowDisk), avoidsSlowMembers: false }).runUntil(100)
  assert.deepEqual([cluster.leader, cluster.at(0).slowCause, cluster.at(0).shouldShedClients], [0, 'disk', false])
})

test('a slow member takes clients again as soon as the healthy majority is gone', () => {
  for (const secondFault of [{ isDown: true }, { condition: 'stalled' }] as const) {
    const cluster = new ModelCluster({
      machine: (member, { second }) => (member === 1 ? slowDisk : member === 2 && second > 40 && secondFault),
    })
    assert.ok(cluster.runUntil(40).at(1).shouldShedClients)
    assert.ok(!cluster.runUntil(42).at(1).shouldShedClients)
  }
})

test('two members of three that are slow in different ways both keep their clients', () => {
  const cluster = new ModelCluster({ machine: (member) => [slowDisk, stopped][member] ?? {} }).runUntil(100)
  assert.deepEqual([cluster.leader, cluster.members.some((member) => member.shouldShedClients)], [2, false])
})

test('a member that is slow only while it has clients stays away longer each time', () => {
  const cluster = new ModelCluster({
    machine: (member, model) => member === 1 && !model.at(1).shouldShedClients && stopped,
  })
  let servingSeconds = 0
  for (let second = 1; second <= 900; second++) if (!cluster.runUntil(second).at(1).shouldShedClients) servingSeconds++
  assert.ok(servingSeconds < 80, `${servingSeconds} s`)
})

test('a transfer away from a starved leader does not delay the next one', () => {
  const cluster = new ModelCluster({
    machine: (member, { leader, second }) => ({
      cpuShare: member === leader ? 0.2 : 0.1,
      ...(member === Math.floor(second / 100) && stopped),
    }),
  })
  assert.deepEqual([cluster.runUntil(35).leader, cluster.at(0).slowCause], [1, 'cpu'])
  assert.equal(cluster.runUntil(150).leader, 2)
})

test("an operator's choice outranks priority until the next election, but not a fault", () => {
  const cluster = new ModelCluster({
    priorities: [2],
    machine: (member, { second }) => member === 1 && second > 200 && slowDisk,
  })
  cluster.runUntil(10).moveLeader(1)
  assert.equal(cluster.runUntil(200).leader, 1)
  assert.equal(cluster.runUntil(225).leader, 0)
  cluster.elect(2)
  assert.equal(cluster.runUntil(240).leader, 0)
})

test('transfers that fail back off', () => {
  const { transfers } = new ModelCluster({ priorities: [0], transfersFail: true }).runUntil(100)
  assert.deepEqual(
    transfers.slice(1).map((second, i) => second - (transfers[i] ?? 0)),
    [5, 10, 20, 40],
  )
})

test('extra syncs are rare in an idle cluster, even if all its disks are slow', () => {
  const { extraSyncs } = new ModelCluster({ bytesPerSecond: 0, machine: () => slowDisk }).runUntil(200)
  assert.ok(extraSyncs < 50, `${extraSyncs} syncs`)
})

test('a leader that stops ranks a slow follower last, whatever its priority', () => {
  const leader = new ModelCluster({ priorities: [2, 2, 0], ...withFault(1, slowDisk) }).runUntil(40).at(0)
  assert.deepEqual(
    rankSuccessors([1n, 2n], (id) => leader.fitnessOf(id)),
    [2n, 1n],
  )
})

test('a report survives its encoding', () => {
  const report = new ModelCluster(withFault(0, stopped)).runUntil(60).at(0).reportTo(1n, 60_000.5)
  assert.deepEqual(vitalsReport.decode(vitalsReport.encode(report)), report)
})
