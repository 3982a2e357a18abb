import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { isQuorum, majoritySize, pollOutcome, reachedByQuorum, type VoterSets } from './quorum.ts'

const id = fc.bigInt(1n, 8n)
const sets = fc.array(fc.uniqueArray(id, { minLength: 1, maxLength: 6 }), { minLength: 1, maxLength: 2 })
const values = <T>(value: fc.Arbitrary<T>): fc.Arbitrary<Map<bigint, T>> =>
  fc.array(fc.tuple(id, value), { maxLength: 16 }).map((pairs) => new Map(pairs))

function majorities(voters: readonly bigint[]): bigint[][] {
  const all = Array.from({ length: 2 ** voters.length }, (_, bits) => voters.filter((_, i) => (bits >> i) & 1))
  return all.filter((some) => some.length * 2 > voters.length)
}

/** Lists every way to take a majority from each set. */
function quorums([first, ...rest]: VoterSets): bigint[][] {
  if (first === undefined) return [[]]
  return majorities(first).flatMap((some) => quorums(rest).map((others) => [...some, ...others]))
}

test('a majority is more than half', () => {
  assert.deepEqual([1, 2, 3, 4, 5, 6, 7].map(majoritySize), [1, 2, 2, 3, 3, 4, 4])
})

test('a quorum of another size is needed in each set', () => {
  const joint = [
    [1n, 2n],
    [2n, 3n, 4n],
  ]
  const everyone = (voters: number) => voters
  const withoutFour = (voter: bigint) => voter !== 4n
  assert.equal(isQuorum(joint, withoutFour), true)
  assert.equal(isQuorum(joint, withoutFour, everyone), false)
})

test('reachedByQuorum returns the highest number that any quorum has reached', async () => {
  await fc.assert(
    fc.property(sets, values(fc.nat({ max: 20 })), (voters, reached) => {
      const reachedBy = (voter: bigint) => reached.get(voter) ?? 0
      const byQuorum = quorums(voters).map((quorum) => Math.min(...quorum.map(reachedBy)))
      assert.equal(reachedByQuorum(voters, reachedBy), Math.max(...byQuorum))
    }),
  )
})

test('a poll is won once a quorum has agreed, and lost once none can', async () => {
  await fc.assert(
    fc.property(sets, values(fc.boolean()), (voters, responses) => {
      const all = quorums(voters)
      const isWon = all.some((quorum) => quorum.every((voter) => responses.get(voter) === true))
      const isOpen = all.some((quorum) => quorum.every((voter) => responses.get(voter) !== false))
      assert.equal(pollOutcome(voters, responses), isWon ? 'won' : isOpen ? 'open' : 'lost')
    }),
  )
})
