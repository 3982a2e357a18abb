import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BrokenInvariant } from '../../../base/assert.ts'
import { allConditions, permitsOf } from './permits.ts'
import { conditionsOf, type Facts, type Finding, initialFacts, step } from './transitions.ts'

const cause = new Error('ENOSPC')
const findings = {
  stateless: { kind: 'stateless', damage: 'x' },
  damaged: { kind: 'damaged', damage: 'x' },
  halted: { kind: 'halted', damage: 'x', isSoleVoter: false },
  haltedAlone: { kind: 'halted', damage: 'x', isSoleVoter: true },
  diskFailed: { kind: 'diskFailed', cause, isSoleVoter: false },
  diskFailedAlone: { kind: 'diskFailed', cause, isSoleVoter: true },
  abstained: { kind: 'abstained' },
  admitted: { kind: 'admitted' },
  agreed: { kind: 'agreed' },
  inconclusive: { kind: 'inconclusive' },
  disputed: { kind: 'disputed', reason: 'x' },
  outvoted: { kind: 'outvoted', divergence: { reason: 'x', majority: [1n, 2n] } },
  otherHash: { kind: 'hashCompared', differs: true },
  sameHash: { kind: 'hashCompared', differs: false },
  alarm: { kind: 'corruptAlarm', isActive: true },
  disarmed: { kind: 'corruptAlarm', isActive: false },
} as const satisfies Record<string, Finding>

function run(script: string): ReturnType<typeof step> {
  let result: ReturnType<typeof step> = { facts: initialFacts, actions: [] }
  for (const name of script.split(' ')) result = step(result.facts, findings[name as keyof typeof findings])
  return result
}

const all = 'votes leads reads serves maintains sendsSnapshot repairs'
for (const [script, condition, permits, actions] of [
  ['disarmed', 'uncompared', 'votes leads maintains sendsSnapshot', ''],
  ['inconclusive', 'unconfirmed', 'votes leads reads serves maintains sendsSnapshot', ''],
  ['agreed inconclusive', 'healthy', all, ''],
  ['agreed otherHash', 'suspect', 'votes reads serves maintains', 'keepState'],
  ['agreed alarm', 'suspect', 'votes reads serves maintains', 'keepState'],
  ['otherHash alarm agreed sameHash', 'suspect', 'votes reads serves maintains', 'keepState'],
  ['agreed alarm disarmed', 'healthy', all, 'releaseState'],
  ['agreed damaged', 'damaged', 'votes reads serves maintains', 'reportDamage markDamaged'],
  ['damaged', 'damaged', 'votes maintains', 'reportDamage markDamaged'],
  ['agreed disputed', 'disputed', 'votes leads reads', 'keepState'],
  ['disputed damaged inconclusive', 'disputed', 'votes reads', ''],
  ['disputed agreed', 'healthy', all, 'releaseState'],
  ['agreed diskFailed', 'diskFailed', 'reads serves maintains', 'exit'],
  ['agreed diskFailedAlone', 'diskFailed', 'reads serves maintains', 'waitForDisk'],
  ['agreed damaged haltedAlone', 'haltedAlone', 'votes leads reads', 'markDamaged'],
  ['agreed damaged halted', 'halted', 'votes', 'markDamaged waitForFiles'],
  ['agreed halted damaged', 'halted', 'votes', ''],
  ['stateless', 'stateless', '', 'reportDamage waitForFiles'],
  ['agreed outvoted', 'outvoted', '', 'quarantine'],
  ['abstained inconclusive', 'abstaining', '', ''],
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
  for (const [first = '', second = ''] of [
    ['I/O error', 'checksum'],
    ['checksum', 'I/O error'],
  ]) {
    const { facts } = step(initialFacts, { kind: 'damaged', damage: first })
    assert.equal(step(facts, { kind: 'halted', damage: second, isSoleVoter: false }).facts.damage, 'checksum')
  }
})

test('an impossible finding breaks an invariant', () => {
  for (const script of ['damaged stateless', 'stateless halted', 'stateless agreed', 'halted haltedAlone'])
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
  assert.deepEqual(new Set([...reached.values()].map((facts) => conditionsOf(facts)[0])), new Set(allConditions))
})
