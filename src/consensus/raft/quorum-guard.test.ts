import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { majoritySize } from './quorum.ts'
import {
  checkLearnerCaughtUp,
  checkPromotionQuorum,
  checkTemporaryLeave,
  checkVoterRemoval,
  hasLogForPromotion,
  isActive,
  type VoterActivity,
} from './quorum-guard.ts'

/** `A` is an active voter and `d` a voter that is down. Ids start at 1. */
function draw(picture: string): VoterActivity {
  const voters = [...picture].map((_, i) => BigInt(i + 1))
  return { voters, active: new Set(voters.filter((id) => picture[Number(id) - 1] === 'A')) }
}

const removals = [
  { picture: 'A', id: 1n, held: true, why: 'nobody would remain' },
  { picture: 'AA', id: 2n, held: false, why: 'both commit it, one remains of one' },
  { picture: 'Ad', id: 2n, held: true, why: 'one of two commits nothing' },
  { picture: 'AAA', id: 3n, held: false, why: 'two remain of two' },
  { picture: 'AAd', id: 3n, held: false, why: 'the dead one goes' },
  { picture: 'AAd', id: 2n, held: true, why: 'one would remain of two' },
  { picture: 'AAAd', id: 3n, held: false, why: 'two remain of three' },
  { picture: 'AAdd', id: 4n, held: true, why: 'two of four commit nothing' },
  { picture: 'AAAdd', id: 3n, held: true, why: 'two would remain of four' },
  { picture: 'AAAdd', id: 5n, held: false, why: 'three remain of four' },
  { picture: 'AAA', id: 9n, held: false, why: 'it is no voter' },
]
for (const { picture, id, held, why } of removals) {
  test(`${picture}, remove ${id}: ${held ? 'held' : 'fine'}, ${why}`, () => {
    assert.equal(checkVoterRemoval(draw(picture), id) !== undefined, held)
  })
}

const promotions = [
  { picture: 'A', held: false },
  { picture: 'AA', held: false },
  { picture: 'Ad', held: true },
  { picture: 'AAd', held: false },
  { picture: 'AAdd', held: true },
]
for (const { picture, held } of promotions) {
  test(`${picture}, promote: ${held ? 'held' : 'fine'}`, () => {
    assert.equal(checkPromotionQuorum(draw(picture)) !== undefined, held)
  })
}

const leaves = [
  { picture: 'AAA', id: 1n, leaving: [], held: false, why: 'two go on' },
  { picture: 'AAA', id: 1n, leaving: [2n], held: true, why: 'one would go on' },
  { picture: 'AAA', id: 1n, leaving: [2n, 3n], held: false, why: 'all end' },
  { picture: 'AAd', id: 1n, leaving: [], held: true, why: 'one would go on' },
  { picture: 'Add', id: 1n, leaving: [], held: false, why: 'there is nobody to wait for' },
  { picture: 'AA', id: 1n, leaving: [], held: false, why: 'both are needed, now as later' },
  { picture: 'AAAAA', id: 5n, leaving: [4n], held: false, why: 'three go on' },
  { picture: 'AAAAA', id: 5n, leaving: [3n, 4n], held: true, why: 'two would go on' },
]
for (const { picture, id, leaving, held, why } of leaves) {
  test(`${picture}, ${id} ends beside [${leaving}]: ${held ? 'waits' : 'goes'}, ${why}`, () => {
    assert.equal(checkTemporaryLeave(draw(picture), id, new Set(leaving)) !== undefined, held)
  })
}

test('a learner can be promoted when it is steadily connected, has little lag, and holds 90% of the log', () => {
  assert.equal(checkLearnerCaughtUp({ steady: true, match: 10 }, { commit: 10, lastIndex: 10 }), undefined)
  assert.match(checkLearnerCaughtUp({ steady: false, match: 10 }, { commit: 10, lastIndex: 10 }) ?? '', /five seconds/)
  assert.match(checkLearnerCaughtUp({ steady: true, match: 89 }, { commit: 100, lastIndex: 100 }) ?? '', /11 entries/)
  assert.match(
    checkLearnerCaughtUp({ steady: true, match: 99_000 - 1 }, { commit: 100_000, lastIndex: 100_000 }) ?? '',
    /1001 entries/,
  )
  assert.equal(isActive({ steady: true, match: 0 }, 10_000), true)
  assert.equal(isActive({ steady: true, match: 0 }, 10_001), false)
})

test('every change that the guard allows has a quorum before and after', async () => {
  const cluster = fc.array(fc.boolean(), { minLength: 1, maxLength: 11 })
  await fc.assert(
    fc.property(cluster, fc.nat(10), (alive, pick) => {
      const voters = alive.map((_, i) => BigInt(i + 1))
      const active = new Set(voters.filter((_, i) => alive[i]))
      const id = voters[pick % voters.length] ?? 1n
      if (checkVoterRemoval({ voters, active }, id) !== undefined) return
      assert.ok(active.size >= majoritySize(voters.length))
      active.delete(id)
      assert.ok(active.size >= majoritySize(voters.length - 1))
    }),
  )
})

test("the 90% rule uses the leader's last index, and the 1,000-entry lag uses its commit index", () => {
  assert.equal(
    checkLearnerCaughtUp({ steady: true, match: 179 }, { commit: 100, lastIndex: 200 }),
    'it is 21 entries behind',
  )
  assert.equal(checkLearnerCaughtUp({ steady: true, match: 180 }, { commit: 100, lastIndex: 200 }), undefined)
  assert.equal(
    checkLearnerCaughtUp({ steady: true, match: 99_000 }, { commit: 100_000, lastIndex: 105_000 }),
    undefined,
  )
})

test('in an old cluster, 90% of the log is not enough for a promotion', () => {
  const log = { commit: 100_000_000, lastIndex: 100_050_000 }
  const lags = [0, 10_000, 10_001, 9_000_000]
  assert.deepEqual(
    lags.map((lag) => hasLogForPromotion(log.commit - lag, log)),
    [true, true, false, false],
  )
})
