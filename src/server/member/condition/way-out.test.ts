/**
 * Rule 10 of docs/internals/repair.md: every condition has a way out. Any finding may lead into a state, but a way out
 * counts only if the component that takes it runs in that state.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { BrokenInvariant } from '../../../base/assert.ts'
import { findings, sickFindings } from './findings.fixture.ts'
import { allConditions, type Permits, permitsOf } from './permits.ts'
import { awaitsFiles, conditionsOf, type Facts, type Finding, initialFacts, seeksHelp, step } from './transitions.ts'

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

/** A reopen ends no doubt about the history, and no lasting damage. */
function reopen({ facts, isSoleVoter }: State): State {
  const remembered: Finding[] = [
    { kind: 'hashCompared', differs: facts.hasOtherHash },
    { kind: 'corruptAlarm', isActive: facts.hasCorruptAlarm },
  ]
  if (facts.history === 'disputed') remembered.push(findings.disputed)
  if (facts.damage?.mayPass === false) remembered.push(findings.damaged)
  return remembered.reduce(report, start(isSoleVoter))
}

const permits = ({ facts }: State): Permits => permitsOf(conditionsOf(facts))
/** Neither Raft nor a repair runs yet. */
const isAbstaining = ({ facts }: State): boolean => facts.history === 'abstaining'
/** A comparison starts with a linearizable read. */
const canCompare = (state: State): boolean => permits(state).applies && permits(state).votes

/** What a member does by itself once the faults have ended. */
const waysOut: Record<string, (state: State) => State | false> = {
  'the start check finds a majority': (state) => isAbstaining(state) && report(state, findings.admitted),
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
  'the leader supplies a state': ({ facts, isSoleVoter }) =>
    seeksHelp(facts) &&
    facts.history !== 'abstaining' &&
    !isSoleVoter &&
    facts.damage?.mayPass === false &&
    report(start(false), { kind: 'corruptAlarm', isActive: facts.hasCorruptAlarm }),
}

/** The states that are left to an operator, by the heading of their runbook. */
const decisions: Record<string, (state: State) => boolean> = {
  'Members have different data': ({ facts }) => facts.history === 'outvoted',
  'CORRUPT alarm': ({ facts }) => facts.hasCorruptAlarm,
  'Full or failing disk': ({ facts, isSoleVoter }) => facts.hasDiskFailed && !isSoleVoter,
  'My data is damaged': ({ facts, isSoleVoter }) => facts.damage?.mayPass === false && isSoleVoter,
}

function walk(from: readonly State[], next: (state: State) => readonly State[]): State[] {
  const reached = new Map(from.map((state) => [JSON.stringify(state), state]))
  for (const state of reached.values()) for (const other of next(state)) reached.set(JSON.stringify(other), other)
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

function becomesHealthy(state: State): boolean {
  const reached = walk([state], (each) => Object.values(waysOut).flatMap((take) => take(each) || []))
  return reached.some(({ facts }) => conditionsOf(facts)[0] === 'healthy')
}

const dataStates = walk([start(false), start(true)], afterAnyFinding)
/** Sickness is independent of the other facts, so one state stands for each combination of conditions. */
const samples = [...new Map(dataStates.toReversed().map((state) => [conditionsOf(state.facts).join(), state])).values()]
const sickStates = walk(samples, (state) => Object.values(sickFindings).map((finding) => report(state, finding)))
const reachable = [...dataStates, ...sickStates]

test('a sick member is neither stopped, repaired nor marked, and keeps its part in Raft', () => {
  for (const state of sickStates) {
    for (const finding of Object.values(sickFindings)) {
      const { facts, actions } = step(state.facts, finding)
      const [before, after] = [permits(state), permitsOf(conditionsOf(facts))]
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
    assert.equal(becomesHealthy(state), !isDecision, JSON.stringify(state))
  }
})

test('each decision has its runbook', () => {
  const runbooks = readFileSync(new URL('../../../../docs/runbooks.md', import.meta.url), 'utf8')
  for (const heading of Object.keys(decisions)) assert.ok(runbooks.includes(`## ${heading}\n`), heading)
})

test('no finding restores a permit without which the loop has dropped work', () => {
  for (const state of dataStates.filter((each) => !isAbstaining(each))) {
    for (const permit of ['votes', 'applies'] as const) {
      const isRestored = !permits(state)[permit] && afterAnyFinding(state).some((next) => permits(next)[permit])
      assert.ok(!isRestored, `${permit} in ${JSON.stringify(state)}`)
    }
  }
})
