/**
 * Rule 10 of src/server/member/repair/README.md: every condition has a way out. Any finding may lead into a state, but a way out
 * counts only if the component that takes it runs in that state.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { BrokenInvariant } from '../../../base/assert.ts'
import { findings, sickFindings } from './findings.fixture.ts'
import { allConditions, type Permits, permitsOf } from './permits.ts'
import {
  awaitsFiles,
  conditionsOf,
  type Facts,
  type Finding,
  initialFacts,
  seeksHelp,
  step,
  toVerdict,
} from './transitions.ts'

interface State {
  readonly facts: Facts
  readonly isSoleVoter: boolean
  /** The waits that an action has started, and that the supervisor still runs. */
  readonly waitsForFiles: boolean
  readonly waitsForDisk: boolean
}

function start(isSoleVoter: boolean): State {
  return { facts: initialFacts, isSoleVoter, waitsForFiles: false, waitsForDisk: false }
}

function report(state: State, finding: Finding): State {
  const { facts, actions } = step(state.facts, finding)
  const kinds = actions.map(({ kind }) => kind)
  return {
    ...state,
    facts,
    waitsForFiles: (state.waitsForFiles || kinds.includes('waitForFiles')) && awaitsFiles(facts),
    waitsForDisk: state.waitsForDisk || kinds.includes('waitForDisk'),
  }
}

/** The markers and the alarm are stored in the state, so a reopen finds them again. A peer's state has only the alarm. */
function reopen({ facts, isSoleVoter }: State, isSameState = true): State {
  const found: Finding[] = [
    { kind: 'reopening', isSameState },
    { kind: 'opened', hasOtherHash: isSameState && facts.hasOtherHash },
    { kind: 'corruptAlarm', isActive: facts.hasCorruptAlarm },
  ]
  if (isSameState && facts.damage?.mayPass === false) found.push(findings.damaged)
  return found.reduce(report, { ...start(isSoleVoter), facts })
}

const verdictOf = ({ facts }: State) => toVerdict(facts, findings.outvoted.divergence, { commit: 1, isRunning: true })

/** The next process of an outvoted member. */
function appeal(state: State): State[] {
  const verdict = verdictOf(state)
  if (state.facts.history !== 'outvoted' || verdict.isFinal) return []
  return [report(reopen(report(start(state.isSoleVoter), { kind: 'verdictFound', verdict })), findings.abstained)]
}

const permits = ({ facts }: State): Permits => permitsOf(conditionsOf(facts))
/** Neither Raft nor a repair runs yet. */
const isAbstaining = ({ facts }: State): boolean => facts.history === 'abstaining'
/** A comparison starts with a linearizable read. */
const canCompare = (state: State): boolean => permits(state).applies && permits(state).votes

/** What a member does by itself once the faults have ended. */
const waysOut: Record<string, (state: State) => State | false> = {
  'the start check finds a majority': (state) => isAbstaining(state) && report(state, findings.admitted),
  'the appeal succeeds': (state) =>
    state.facts.verdict !== undefined && report(state, { kind: 'verdictLifted', byAppeal: true }),
  'the history check finds a majority': (state) => canCompare(state) && report(state, findings.agreed),
  'the disk and a quorum respond': (state) =>
    state.facts.availability !== 'available' &&
    canCompare(state) &&
    report(state, state.facts.availability === 'recovering' ? sickFindings.available : sickFindings.recovering),
  'the member is as fast as its peers': (state) =>
    state.facts.slowCause !== undefined && canCompare(state) && report(state, sickFindings.fast),
  'the repair loop starts a scrub': (state) =>
    seeksHelp(state.facts) && canCompare(state) && state.facts.state === 'intact' && report(state, findings.sameHash),
  'the files are readable again': (state) =>
    state.waitsForFiles &&
    state.facts.damage?.mayPass === true &&
    (state.facts.state === 'damaged' ? report(state, findings.readable) : reopen(state)),
  'the disk accepts writes again': (state) => state.waitsForDisk && state.facts.history !== 'outvoted' && reopen(state),
  // A read error may hit all members at once, so it must not depend on a repair.
  'the leader supplies a state': (state) =>
    seeksHelp(state.facts) &&
    !isAbstaining(state) &&
    !state.isSoleVoter &&
    state.facts.damage?.mayPass === false &&
    reopen(state, false),
}

/** The states that are left to an operator, by the heading of their runbook. */
const decisions: Record<string, (state: State) => boolean> = {
  'Members have different data': ({ facts }) => facts.history === 'outvoted',
  'CORRUPT alarm': ({ facts }) => facts.hasCorruptAlarm,
  'Full or failing disk': ({ facts, isSoleVoter }) => facts.hasDiskFailed && !isSoleVoter,
  'My data is damaged': ({ facts, isSoleVoter }) => facts.damage?.mayPass === false && isSoleVoter,
}

const describe = (state: State): string =>
  JSON.stringify({ ...state, facts: { ...state.facts, verdict: state.facts.verdict?.reason } })

function walk(from: readonly State[], next: (state: State) => readonly State[]): State[] {
  const reached = new Map(from.map((state) => [describe(state), state]))
  for (const state of reached.values()) for (const other of next(state)) reached.set(describe(other), other)
  return [...reached.values()]
}

function afterAnyFinding(state: State): State[] {
  return Object.values(findings).flatMap((finding) => {
    if ('isSoleVoter' in finding && finding.isSoleVoter !== state.isSoleVoter) return []
    try {
      return [report(state, finding)]
    } catch (error) {
      assert.ok(error instanceof BrokenInvariant)
      return []
    }
  })
}

const afterAnyWayOut = (state: State): State[] => Object.values(waysOut).flatMap((take) => take(state) || [])

/** The ways out have no cycles other than a step that changes nothing, so each state is searched once. */
const searched = new Map<string, boolean>()
function becomesHealthy(state: State): boolean {
  const key = describe(state)
  if (!searched.has(key)) {
    const isHealthy = conditionsOf(state.facts)[0] === 'healthy' && state.facts.verdict === undefined
    searched.set(key, false).set(key, isHealthy || afterAnyWayOut(state).some(becomesHealthy))
  }
  return searched.get(key) === true
}

const dataStates = walk([start(false), start(true)], (state) => [
  ...afterAnyFinding(state),
  ...afterAnyWayOut(state),
  ...appeal(state),
  ...(permits(state).serves && state.facts.verdict === undefined ? [report(state, { kind: 'served' })] : []),
])
/** Sickness is independent of the other facts, so one state stands for each combination of conditions. */
const samples = [...new Map(dataStates.toReversed().map((state) => [conditionsOf(state.facts).join(), state])).values()]
const sickStates = walk(samples, (state) => Object.values(sickFindings).map((finding) => report(state, finding)))
const reachable = [...dataStates, ...sickStates]

test('a sick member is neither stopped, repaired nor marked, and keeps its part in Raft', () => {
  for (const state of sickStates) {
    for (const finding of Object.values(sickFindings)) {
      const { facts, actions } = step(state.facts, finding)
      const before = permits(state)
      const after = permitsOf(conditionsOf(facts))
      assert.deepEqual([actions, seeksHelp(facts)], [[], seeksHelp(state.facts)])
      for (const permit of ['votes', 'applies', 'reads'] as const) assert.equal(after[permit], before[permit])
    }
  }
})

test('the walk reaches every condition', () => {
  assert.deepEqual(new Set(reachable.map(({ facts }) => conditionsOf(facts)[0])), new Set(allConditions))
})

test("every reachable state either has a path to healthy or is an operator's decision", () => {
  for (const state of reachable) {
    const isDecision = Object.values(decisions).some((applies) => applies(state))
    assert.equal(becomesHealthy(state), !isDecision, describe(state))
  }
})

test('a reopen keeps a dispute and a verdict, and a member that has served keeps serving', () => {
  for (const state of dataStates.filter(({ facts }) => facts.history !== 'outvoted')) {
    const { history, verdict, hasServed } = state.facts
    const reopened = reopen(state)
    assert.equal(reopened.facts.history === 'disputed', history === 'disputed')
    assert.equal(reopened.facts.verdict, verdict)
    assert.equal(permits(reopen(state, false)).serves, hasServed)
  }
})

test('a member that is outvoted again after its appeal stays down, unless a majority has agreed in between', () => {
  const [appealing = assert.fail()] = appeal(report(start(false), findings.outvoted))
  const rejoined = report(report(appealing, findings.admitted), { kind: 'verdictLifted', byAppeal: true })
  assert.equal(verdictOf(appealing), appealing.facts.verdict)
  assert.equal(verdictOf(reopen(rejoined)).isFinal, true)
  assert.equal(verdictOf(reopen(report(rejoined, findings.agreed))).isFinal, false)
})

test('each decision has its runbook', () => {
  const runbooks = readFileSync(new URL('../../../../docs/runbooks.md', import.meta.url), 'utf8')
  for (const heading of Object.keys(decisions)) assert.ok(runbooks.includes(`## ${heading}\n`), heading)
})

test('no finding restores a permit without which the loop has dropped work', () => {
  for (const state of dataStates.filter((each) => !isAbstaining(each))) {
    for (const permit of ['votes', 'applies'] as const) {
      const isRestored = !permits(state)[permit] && afterAnyFinding(state).some((next) => permits(next)[permit])
      assert.ok(!isRestored, `${permit} in ${describe(state)}`)
    }
  }
})
