import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BrokenInvariant } from '../../../base/assert.ts'
import { UnexplainedFailure } from '../../../storage/engine/storage-error.ts'
import { findings, sickFindings } from './findings.fixture.ts'
import { allConditions, permitsOf } from './permits.ts'
import { conditionsOf, type Facts, initialFacts, recheckDelayMs, step } from './transitions.ts'

function run(script: string): ReturnType<typeof step> {
  let result: ReturnType<typeof step> = { facts: initialFacts, actions: [] }
  for (const name of script.split(' ')) result = step(result.facts, findings[name as keyof typeof findings])
  return result
}

const all = 'votes applies leads reads serves keepsClients maintains sendsSnapshot repairs'
for (const [script, condition, permits, actions] of [
  ['disarmed', 'uncompared', 'votes applies leads maintains sendsSnapshot', ''],
  ['inconclusive', 'unconfirmed', 'votes applies leads reads serves keepsClients maintains sendsSnapshot', ''],
  ['agreed inconclusive', 'healthy', all, ''],
  ['agreed otherHash', 'suspect', 'votes applies reads serves keepsClients maintains', 'keepState'],
  ['agreed alarm', 'suspect', 'votes applies reads serves keepsClients maintains', 'keepState'],
  ['otherHash alarm agreed sameHash', 'suspect', 'votes applies reads serves keepsClients maintains', 'keepState'],
  ['agreed alarm disarmed', 'healthy', all, 'releaseState'],
  ['agreed damaged', 'damaged', 'votes applies reads serves keepsClients maintains', 'reportDamage markDamaged'],
  ['damaged', 'damaged', 'votes applies maintains', 'reportDamage markDamaged'],
  ['agreed disputed', 'disputed', 'votes applies leads reads keepsClients', 'keepState'],
  ['disputed damaged inconclusive', 'disputed', 'votes applies reads keepsClients', ''],
  ['disputed agreed', 'healthy', all, 'releaseState'],
  ['agreed diskFailed', 'diskFailed', 'applies reads serves keepsClients maintains', 'exit'],
  ['agreed diskFailedAlone', 'diskFailed', 'applies reads serves keepsClients maintains', 'waitForDisk'],
  ['agreed damaged haltedAlone', 'haltedAlone', 'votes leads reads keepsClients', 'markDamaged'],
  ['agreed damaged halted', 'halted', 'votes', 'markDamaged'],
  [
    'agreed unreadable',
    'damaged',
    'votes applies reads serves keepsClients maintains',
    'reportDamage markDamaged waitForFiles',
  ],
  ['agreed unreadable readable', 'healthy', all, 'clearDamage'],
  ['agreed unreadable unreadableInApply', 'halted', 'votes', 'markDamaged'],
  ['agreed unreadableInApply damaged', 'halted', 'votes', 'reportDamage markDamaged'],
  [
    'agreed unreadableInApplyAlone',
    'haltedAlone',
    'votes leads reads keepsClients',
    'reportDamage markDamaged waitForFiles',
  ],
  ['outvoted diskFailed', 'outvoted', '', ''],
  ['agreed halted damaged', 'halted', 'votes', ''],
  ['stateless', 'stateless', '', 'reportDamage waitForFiles'],
  ['agreed outvoted', 'outvoted', '', 'quarantine'],
  ['abstained inconclusive', 'abstaining', 'applies', ''],
  ['outvoted agreed', 'outvoted', '', ''],
] as const) {
  test(`after the findings "${script}", a member is ${condition}`, () => {
    const result = run(script)
    const conditions = conditionsOf(result.facts)
    const granted = Object.entries(permitsOf(conditions)).flatMap(([name, has]) => (has ? [name] : []))
    const kinds = result.actions.map(({ kind }) => kind)
    assert.deepEqual([conditions[0], granted.join(' '), kinds.join(' ')], [condition, permits, actions])
  })
}

test('a read error does not hide lasting damage, in either order', () => {
  for (const script of ['unreadable halted', 'unreadable damaged', 'damaged unreadable', 'damaged unreadableInApply'])
    assert.equal(run(script).facts.damage?.mayPass, false, script)
})

const reopen = (facts: Facts): Facts => step(facts, { kind: 'reopening', isSameState: true }).facts

test('a voter exits at its fourth unexplained failure within ten minutes', () => {
  const cause: Error = Object.create(UnexplainedFailure.prototype)
  let facts = initialFacts
  const kinds = [0, 5, 9, 11, 12].map((minutes) => {
    const result = step(facts, { ...findings.diskFailed, cause, atMs: minutes * 60_000 })
    facts = reopen(result.facts)
    return result.actions[0]?.kind
  })
  assert.deepEqual(kinds, [...Array(4).fill('reopenOrExit'), 'exit'])
})

test('the checks of unreadable files slow down across reopens, until a quiet minute has passed', () => {
  let facts = initialFacts
  const delays = [1, 3, 7, 15, 31, 92].map((seconds) => {
    facts = reopen(step(facts, { kind: 'stillUnreadable', atMs: seconds * 1000 }).facts)
    return recheckDelayMs(facts) / 1000
  })
  assert.deepEqual(delays, [2, 4, 8, 16, 16, 2])
})

test('an impossible finding breaks an invariant', () => {
  for (const script of [
    'damaged stateless',
    'stateless halted',
    'stateless agreed',
    'halted haltedAlone',
    'damaged readable',
    'unreadableInApply readable',
  ])
    assert.throws(() => run(script), BrokenInvariant, script)
})

test('in no reachable combination does a member with any doubt supply a state', () => {
  const reached = new Map<string, Facts>([['', initialFacts]])
  for (const facts of reached.values()) {
    const { sendsSnapshot, repairs } = permitsOf(conditionsOf(facts))
    const isSound = facts.state === 'intact' && !facts.hasOtherHash && !facts.hasCorruptAlarm && !facts.hasDiskFailed
    assert.equal(repairs, isSound && facts.history === 'agreed')
    assert.equal(sendsSnapshot, isSound && !['abstaining', 'disputed', 'outvoted'].includes(facts.history))
    for (const finding of Object.values(findings)) {
      try {
        const next = step(facts, finding).facts
        reached.set(JSON.stringify(next), next)
      } catch (error) {
        assert.ok(error instanceof BrokenInvariant)
      }
    }
  }
  const ofData = allConditions.filter((condition) => !(condition in sickFindings))
  assert.deepEqual(new Set([...reached.values()].map((facts) => conditionsOf(facts)[0])), new Set(ofData))
})
