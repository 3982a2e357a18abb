import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { BrokenInvariant } from '../../base/assert.ts'
import { type ConfChangeSingle, type ConfChangeType, type ConfState, emptyConfState } from './conf-state.ts'
import { type ChangeResult, Configuration } from './configuration.ts'
import { noData } from './entry.ts'

const types: Record<string, ConfChangeType> = { v: 'addNode', l: 'addLearnerNode', r: 'removeNode', u: 'updateNode' }

/** Parses steps in the notation of the scenario files: `v1 l2 r3 u4`. */
function steps(text: string): ConfChangeSingle[] {
  return text.split(' ').map((step) => {
    const type = types[step.charAt(0)]
    assert.ok(type !== undefined)
    return { type, nodeId: BigInt(step.slice(1)) }
  })
}

function accepted(result: ChangeResult): Configuration {
  return typeof result === 'string' ? assert.fail(result) : result
}

const configOf = (stored: Partial<ConfState>) => Configuration.from({ ...emptyConfState, ...stored })
const pair = configOf({ voters: [1n, 2n] })
const joint = configOf({ voters: [1n], votersOutgoing: [2n] })

const refusals: [name: string, result: ChangeResult, reason: RegExp][] = [
  ['two voters at once', pair.changeAtOnce(steps('r1 v3')), /more than one voter/],
  ['removing the last voter', configOf({ voters: [1n] }).changeAtOnce(steps('r1')), /removed all voters/],
  ['removing the last voter in a joint change', pair.enterJoint(steps('l1 r2'), false), /removed all voters/],
  ['a single change while joint', joint.changeAtOnce(steps('v3')), /in joint config/],
  ['a joint change while joint', joint.enterJoint([], true), /already joint/],
  ['a joint change to an empty group', configOf({}).enterJoint(steps('v1'), true), /zero-voter/],
  ['leaving a configuration that is not joint', pair.leaveJoint(), /non-joint/],
]
for (const [name, result, reason] of refusals) test(`refused: ${name}`, () => assert.match(result as string, reason))

test('a demoted voter votes until the joint configuration is left, and a removed one receives the log until then', () => {
  const during = accepted(configOf({ voters: [1n, 2n, 3n] }).enterJoint(steps('l3 r2 v4'), true))
  assert.deepEqual(during.toConfState(), {
    voters: [1n, 4n],
    votersOutgoing: [1n, 2n, 3n],
    learners: [],
    learnersNext: [3n],
    autoLeave: true,
  })
  assert.deepEqual([during.isVoter(3n), during.has(2n)], [true, true])
  const after = accepted(during.leaveJoint())
  assert.deepEqual(after.toConfState(), { ...emptyConfState, voters: [1n, 4n], learners: [3n] })
  assert.deepEqual([after.isVoter(3n), after.members], [false, [1n, 3n, 4n]])
})

test('the last step for a member counts, and a step without an id does nothing', () => {
  const result = (text: string) => accepted(accepted(pair.enterJoint(steps(text), false)).leaveJoint()).toConfState()
  assert.deepEqual(result('l2 v2 v0'), pair.toConfState())
  assert.deepEqual(result('l2 r2 u1'), { ...emptyConfState, voters: [1n] })
})

for (const [transition, text, isJoint, autoLeave] of [
  ['auto', 'v3', false, false],
  ['auto', 'v3 v4', true, true],
  ['jointImplicit', 'v3', true, true],
  ['jointExplicit', 'v3', true, false],
] as const) {
  test(`the change ${text} with the transition ${transition} is ${isJoint ? '' : 'not '}joint`, () => {
    const next = accepted(pair.after({ transition, changes: steps(text), context: noData }))
    assert.deepEqual([next.isJoint, next.autoLeave], [isJoint, autoLeave])
  })
}

test('a step of an unknown type fails an assertion', () => {
  const unknown = { type: 'other', nodeId: 1n } as unknown as ConfChangeSingle
  assert.throws(() => pair.changeAtOnce([unknown]), BrokenInvariant)
})

test('a contradictory stored configuration fails an assertion', () => {
  for (const stored of [
    { learners: [1n] },
    { votersOutgoing: [1n] },
    { voters: [1n, 2n], learners: [2n] },
    { voters: [1n], votersOutgoing: [2n], learners: [2n] },
    { voters: [1n], learnersNext: [2n] },
    { voters: [1n], autoLeave: true },
  ]) {
    assert.throws(() => configOf(stored), BrokenInvariant)
  }
})

const step = fc.record({
  type: fc.constantFrom<ConfChangeType>('addNode', 'addLearnerNode', 'removeNode', 'updateNode'),
  nodeId: fc.bigInt(0n, 7n),
})
type Act = (config: Configuration) => ChangeResult
const act: fc.Arbitrary<Act> = fc.oneof(
  fc.array(step, { maxLength: 3 }).map((changes) => (config: Configuration) => config.changeAtOnce(changes)),
  fc
    .tuple(fc.array(step, { maxLength: 8 }), fc.boolean())
    .map((change) => (config: Configuration) => config.enterJoint(...change)),
  fc.constant((config: Configuration) => config.leaveJoint()),
)

/** Visits every configuration that the changes produce, starting from a single voter. */
function walk(acts: readonly Act[], visit: (before: Configuration, after: Configuration) => void): void {
  let now = configOf({ voters: [1n] })
  for (const each of acts) {
    const next = each(now)
    if (typeof next === 'string') continue
    visit(now, next)
    now = next
  }
}

test('every reachable configuration is rebuilt from its stored form', async () => {
  await fc.assert(
    fc.property(fc.array(act, { maxLength: 12 }), (acts) => {
      walk(acts, (_, config) => assert.deepEqual(Configuration.from(config.toConfState()), config))
    }),
  )
})

test('the quorums of consecutive configurations always intersect', async () => {
  await fc.assert(
    fc.property(fc.array(act, { maxLength: 8 }), (acts) => {
      walk(acts, (before, after) => {
        const others = quorums(after)
        for (const one of quorums(before)) {
          for (const other of others) assert.notEqual(one & other, 0, 'two quorums without a common voter')
        }
      })
    }),
    { numRuns: 60 },
  )
})

/** Returns the quorums as bit sets. Only the minimal ones matter. */
function quorums({ voters }: Configuration): number[] {
  const bits = (ids: readonly bigint[]): number => ids.reduce((set, id) => set | (1 << Number(id)), 0)
  const size = (set: number): number => set.toString(2).replaceAll('0', '').length
  const decides = (set: number): boolean => voters.every((ids) => size(set & bits(ids)) * 2 > ids.length)
  const all = Array.from({ length: 256 }, (_, set) => set)
  const deciding = all.filter((set) => decides(set) && (set & ~bits(voters.flat())) === 0)
  return deciding.filter((set) => !deciding.some((other) => other !== set && (other & set) === other))
}
