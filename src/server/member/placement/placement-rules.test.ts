/** Each rule of `Placement` on its own. `placement.integration.test.ts` runs them together in a model of a cluster. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Condition, severityOf } from '../condition/permits.ts'
import { Placement, type Round, type Tenure } from './placement.ts'
import { idleReport, idleSamples, idleVitals, isQuorum, links } from './report.fixture.ts'
import type { VitalsReport } from './report.ts'

interface Situation {
  readonly own?: Partial<Round>
  readonly condition?: Condition
  /** What members 2, 3 and so on report before each round. Undefined is a silent member. */
  readonly peers?: readonly (Partial<VitalsReport> | undefined)[]
  readonly tenure?: Partial<Tenure> | 'follower'
  readonly avoidsSlowMembers?: boolean
}

const slow = { syncsMs: [500] }
const overloaded = { timerDelaysMs: [50], cpuMs: 200 }
const preferred = { priority: 2 }
const cutFromOne = { vitals: { ...idleVitals, connectedPeers: 1 } }
const at = (distanceMs: number) => ({ vitals: { ...idleVitals, distanceMs } })
const after = (kind: string) => ({ transfers: [{ kind, version: 1, count: 9, ageMs: 0 }] })

/** Member 1, which leads in term 5. Time stands still, so no back-off ends. */
function setUp(base: Situation = {}) {
  let situation = base
  const { avoidsSlowMembers = true } = base
  const condition = () => situation.condition ?? 'healthy'
  const placement = new Placement({ memberId: 1n, priority: 1, avoidsSlowMembers, isQuorum, condition })
  /** Returns the plan of the last round. */
  const run = (rounds: number, changes: Situation = {}): string | undefined => {
    situation = { ...base, ...changes }
    const { own, peers = [{}, {}], tenure } = situation
    const plans = Array.from({ length: rounds }, () => {
      for (const [i, report] of peers.entries()) {
        if (report === undefined) continue
        placement.reportTo(BigInt(i + 2), 0)
        placement.onReport(BigInt(i + 2), { ...idleReport, ...report }, 0)
      }
      placement.onRound({ ...idleSamples, leaderBytesPerSecond: 0, ...own }, 0)
      return placement.planTransfer(
        tenure === 'follower' ? undefined : { term: 5, successors: [2n, 3n], isRegional: false, ...tenure },
        0,
      )
    })
    const plan = plans.at(-1)
    return plan && `${plan.reason} ${plan.to}`
  }
  const runUntil = (isDone: () => boolean, changes?: Situation): number => {
    let rounds = 0
    for (; !isDone(); rounds++) {
      assert.ok(rounds < 100)
      run(1, changes)
    }
    return rounds
  }
  const counts = () => Object.fromEntries(placement.history.share(0).transfers.map(({ kind, count }) => [kind, count]))
  return { placement, run, runUntil, counts }
}

// biome-ignore format: one row per rule
const plans: readonly [string, Situation, string?][] = [
  ['a leader among equals stays', {}],
  ['a follower plans nothing', { own: slow, tenure: 'follower' }],
  ['a slow leader chooses the best successor', { own: slow, condition: 'slow', peers: [{}, preferred] }, 'slow 3'],
  ['a slow leader passes over a slow member', { own: slow, peers: [{ ...preferred, isSlow: true }, { priority: 0 }] }, 'slow 3'],
  ['a slow leader does not transfer to a slow member', { own: slow, peers: [{ isSlow: true }, { isSlow: true }] }],
  ['a slow leader does not transfer to an overloaded member', { own: slow, peers: [{ isOverloaded: true }, { isOverloaded: true }] }],
  ['a slow leader does not transfer to a recovering member', { own: slow, peers: [{ condition: 'recovering' }, { condition: 'recovering' }] }],
  ['a slow leader transfers to an unconfirmed member', { own: slow, peers: [{ condition: 'unconfirmed' }, {}] }, 'slow 2'],
  ['a slow leader passes over a member that reaches fewer peers', { own: slow, peers: [cutFromOne, {}] }, 'slow 3'],
  ['a slow leader passes over a member that has never reported', { own: slow, tenure: { successors: [4n, 3n] } }, 'slow 3'],
  ['a slow leader without successors stays', { own: slow, tenure: { successors: [] } }],
  ['a slow leader stays if reactions are off', { own: slow, avoidsSlowMembers: false }],
  ['a slow leader leaves although an operator chose it', { own: slow, peers: [{ chosenTerm: 5 }, {}] }, 'slow 2'],
  ['a slow region leader leaves', { own: slow, tenure: { isRegional: true } }, 'slow 2'],
  ['a slow leader waits for its back-off', { own: slow, peers: [after('slow'), {}] }],
  ['a slow leader waits after a failed transfer', { own: slow, peers: [after('failed'), {}] }],
  ['a slow leader ignores other back-offs', { own: slow, peers: [after('overloaded'), after('preference')] }, 'slow 2'],
  ['a damaged leader is left to its own rules', { own: slow, condition: 'damaged' }],
  ['a disputed leader is left to its own rules', { own: slow, condition: 'disputed' }],
  ['a damaged peer is no basis for a comparison', { own: slow, peers: [{}, { condition: 'damaged' }] }],
  ['a slow peer is a basis for a comparison', { own: slow, peers: [{}, { condition: 'slow' }] }, 'slow 2'],
  ['an overloaded leader tries a transfer', { own: overloaded }, 'overloaded 2'],
  ['a recovering leader stays', { condition: 'recovering' }],
  ['a higher priority attracts the leadership', { peers: [{}, preferred] }, 'preference 3'],
  ['priority applies if reactions are off', { peers: [{}, preferred], avoidsSlowMembers: false }, 'preference 3'],
  ['priority does not move a region leader', { peers: [{}, preferred], tenure: { isRegional: true } }],
  ["priority respects an operator's choice", { peers: [{ chosenTerm: 5 }, preferred] }],
  ['priority ignores the choice of an earlier term', { peers: [{ chosenTerm: 4 }, preferred] }, 'preference 3'],
  ['priority waits until all successors report', { peers: [undefined, preferred] }],
  ['priority waits after a transfer for overload', { peers: [after('overloaded'), preferred] }],
  ['a distant leader leaves', { own: links(99, 99), peers: [at(99), {}] }, 'preference 3'],
  ['a distant leader stays if reactions are off', { own: links(99, 99), avoidsSlowMembers: false }],
  ['a member that reaches fewer peers makes no leader distant', { own: links(99, 99), peers: [at(40), cutFromOne] }],
]
for (const [name, situation, plan] of plans) test(name, () => assert.equal(setUp(situation).run(30), plan))

for (const [reason, rounds, situation] of [
  ['slow', 2, { own: slow }],
  ['overloaded', 3, { own: overloaded }],
  ['preference', 10, { peers: [preferred, {}] }],
] as const) {
  test(`a transfer for the reason "${reason}" must stay due for ${rounds} further rounds`, () => {
    const { run } = setUp(situation)
    run(30)
    run(1, { tenure: 'follower' })
    assert.deepEqual([run(rounds), run(1)], [undefined, `${reason} 2`])
  })
}

test('a leader that may fill its own links is only overloaded', () => {
  const { run } = setUp()
  run(1)
  assert.equal(run(30, { own: { ...links(500, 500), leaderBytesPerSecond: 1e6 } }), 'overloaded 2')
})

test('a slow member sheds clients only while a healthy quorum has reported within three rounds', () => {
  const sheds = (situation: Situation, rounds = 0, changes?: Situation): boolean => {
    const { placement, run } = setUp(situation)
    run(20)
    run(rounds, changes)
    return placement.shouldShedClients
  }
  assert.deepEqual(
    [2, 3].map((rounds) => sheds({ own: slow }, rounds, { peers: [{}] })),
    [true, false],
  )
  for (const peer of [{ isSlow: true }, { condition: 'stalled' }] as const)
    assert.equal(sheds({ own: slow }, 1, { peers: [{}, peer] }), false)
  for (const situation of [{}, { own: overloaded }, { own: slow, avoidsSlowMembers: false }])
    assert.equal(sheds(situation), false)
})

test("a peer's fitness follows its report, and is forgotten when it disconnects", () => {
  const { placement, run } = setUp()
  run(1, { peers: [at(51), { ...at(51), priority: 7, condition: 'damaged' }] })
  assert.deepEqual(placement.fitnessOf(3n), {
    severity: severityOf('damaged'),
    isSlow: false,
    priority: 7,
    isDistant: true,
  })
  run(1, { own: links(0) })
  placement.onReport(3n, idleReport, 0)
  assert.deepEqual(placement.fitnessOf(3n), {})
})

test('a report counts for eight rounds, after which its sender ranks as slow', () => {
  const { placement, run } = setUp({ own: { ...slow, ...links(99, 99) } })
  const view = () => [
    placement.fitnessOf(2n).isSlow,
    placement.fitnessOf(1n).isDistant,
    placement.reportTo(2n, 0).suspectsDisk,
  ]
  run(3)
  run(7, { peers: [] })
  assert.deepEqual([placement.slowCause, ...view()], ['disk', false, true, true])
  run(1, { peers: [] })
  assert.deepEqual(view(), [true, false, false])
})

test('outdated reports lead to no verdict', () => {
  const { placement, run } = setUp({ own: slow })
  run(2)
  run(20, { peers: [] })
  assert.equal(placement.slowCause, undefined)
})

test("a report carries the member's figures, verdicts and history", () => {
  assert.deepEqual(setUp().placement.reportTo(2n, 0), { ...idleReport, vitals: { ...idleVitals, connectedPeers: 0 } })
  for (const own of [slow, overloaded]) {
    const { placement, run } = setUp({ own, condition: 'recovering', peers: [after('slow'), {}] })
    run(20)
    const verdicts = { isSlow: own === slow, suspectsDisk: own === slow, isOverloaded: true }
    assert.deepEqual(placement.reportTo(2n, 0), {
      ...idleReport,
      ...verdicts,
      ...after('slow'),
      vitals: placement.vitals,
      condition: 'recovering',
    })
  }
})

test('quiet members exchange reports at first contact, every five rounds, and when their condition changes', () => {
  const { placement, run, runUntil } = setUp({ peers: [] })
  for (const rounds of [0, 5, 5]) {
    assert.equal(
      runUntil(() => placement.isExchangeDue(2n)),
      rounds,
    )
    placement.reportTo(2n, 0)
  }
  run(0, { condition: 'damaged' })
  assert.ok(placement.isExchangeDue(2n))
})

test('a member reports and times its disk in each round from a suspicion until its recovery', () => {
  const { placement, run } = setUp()
  for (const [rounds, ms, isDue] of [
    [3, 500, true],
    [10, 500, true],
    [10, 1, true],
    [30, 1, false],
  ] as const) {
    run(rounds, { own: { syncsMs: [ms] } })
    assert.equal(placement.needsSync, false, 'a write has timed the disk')
    run(1)
    assert.deepEqual([placement.isExchangeDue(2n), placement.needsSync], [isDue, isDue])
  }
})

test('the end of an overload is reported at once', () => {
  const { placement, run, runUntil } = setUp()
  run(20, { own: overloaded })
  runUntil(() => placement.fitnessOf(1n).isSlow === false)
  assert.ok(placement.isExchangeDue(2n))
})

test('an idle member times its disk after 20 rounds, unless no peer reports', () => {
  const { placement, run, runUntil } = setUp()
  assert.equal(
    runUntil(() => placement.needsSync),
    20,
  )
  run(1, { own: links() })
  assert.equal(placement.needsSync, false)
})

test('an idle member times its disk for three rounds after a peer asks', () => {
  const { placement, run, runUntil } = setUp({ peers: [] })
  run(1, { peers: [{}, { suspectsDisk: true }] })
  assert.equal(
    runUntil(() => !placement.needsSync),
    3,
  )
})

test('an idle member repeats a sync that differs from the usual by over 100 ms and a factor of two', () => {
  for (const [usualMs, lastMs, repeats] of [
    [0, 100, false],
    [0, 101, true],
    [101, 0, true],
    [300, 600, false],
    [300, 601, true],
  ] as const) {
    const { placement, run } = setUp({ peers: [{}] })
    run(5, { own: { syncsMs: [usualMs] } })
    run(1, { own: { syncsMs: [lastMs] } })
    run(1)
    assert.equal(placement.needsSync, repeats, `${usualMs} ms, then ${lastMs} ms`)
  }
})

for (const [name, reason, hasMoved, quietRounds, expected] of [
  [
    'a transfer for an overload that proves to be a fault counts as one for slowness',
    'overloaded',
    true,
    0,
    { overloaded: 0, slow: 1 },
  ],
  ['a fault after the end of an overload leaves the back-off for overload', 'overloaded', true, 40, { overloaded: 1 }],
  ['a failed transfer counts only as failed', 'overloaded', false, 0, { failed: 1 }],
  ['a fault does not reclassify a transfer for preference', 'preference', true, 0, { preference: 1 }],
] as const) {
  test(name, () => {
    const { placement, run, counts } = setUp()
    run(20, { own: overloaded })
    placement.onTransfer({ to: 2n, reason }, hasMoved, 0)
    run(quietRounds)
    run(30, { own: slow })
    assert.deepEqual(counts(), expected)
  })
}
