import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { type DirectoryClaim, encodeClaim, parseClaim } from '../../../consensus/peer/directory-claim.ts'
import { findGroundsToExit, matchClaims } from './claims.ts'

const origins = {
  old: { id: '1', kind: 'empty', timeMs: 1_000 },
  new: { id: '2', kind: 'empty', timeMs: 2_000 },
  restored: { id: '3', kind: 'restored', timeMs: 3_000 },
  adopted: { id: '4', kind: 'adopted', timeMs: 4_000 },
  latest: { id: '5', kind: 'empty', timeMs: 5_000 },
  replica: { id: '6', kind: 'replica', timeMs: 6_000 },
  unassigned: { id: '', kind: 'empty', timeMs: 0 },
  unadopted: { id: '', kind: 'adopted', timeMs: 0 },
  restoring: { id: '', kind: 'restored', timeMs: 0 },
}

/** The words are an origin, whether the claim `confirms` or `contradicts` the other one, `keyless` and `voided`. */
function claim(text: string): DirectoryClaim {
  const [origin, ...words] = text.split(' ')
  const recordedId = words.includes('confirms') ? 'd1' : words.includes('contradicts') ? 'd2' : ''
  return {
    id: 'd1',
    recordedId,
    recordedIndex: 5,
    voidedIndex: words.includes('voided') ? 5 : 4,
    origin: origins[origin as keyof typeof origins],
    hasKeys: !words.includes('keyless'),
  }
}

for (const [one, other, expected] of [
  ['old confirms', 'old confirms', 'confirmed'],
  ['old confirms', 'old contradicts', 'mismatch'],
  ['old contradicts', 'unassigned', 'mismatch'],
  ['old confirms', 'new', 'confirmed'],
  ['old', 'old', 'unknown'],
  ['old', 'unassigned', 'unknown'],
  ['old', 'new', 'mismatch'],
  ['old', 'restored', 'mismatch'],
  ['old', 'adopted', 'unknown'],
  ['latest', 'adopted', 'mismatch'],
  ['old contradicts', 'old confirms voided', 'confirmed'],
  ['old contradicts', 'adopted voided', 'mismatch'],
] as const) {
  test(`the claims "${one}" and "${other}" are judged ${expected} from both sides`, () => {
    const own = claim(one)
    const peer = claim(other)
    assert.deepEqual([matchClaims({ own, peer }), matchClaims({ own: peer, peer: own })], [expected, expected])
    assert.deepEqual(parseClaim(`${encodeClaim(peer)}.later`), peer)
  })
}

for (const [directory, own, peer, expected] of [
  ['a copy from before the upgrade', 'old', 'old', 'unknown'],
  ['a copy from before the first key', 'old', 'old keyless', 'unknown'],
  ['a copy from before 0.6', 'adopted', 'unadopted', 'unknown'],
  ['a copy, while its own origin is still in its log', 'unassigned keyless', 'old', 'unknown'],
  ['a log that 0.6 left below a mount point', 'old', 'unassigned keyless', 'mismatch'],
  ['a log that 0.5 left below a mount point', 'adopted', 'unadopted keyless', 'mismatch'],
  ['a cluster that 0.6 began below the mount points', 'old', 'new', 'mismatch'],
  ['a directory that was restored by itself', 'old', 'restoring', 'mismatch'],
] as const) {
  test(`a member that has recorded an adopted ID judges ${directory} as ${expected}`, () => {
    const claims = {
      own: { ...claim(own), recordedId: 'adopted-1' },
      peer: { ...claim(peer), id: 'adopted-2', voidedIndex: 0 },
    }
    assert.equal(matchClaims(claims), expected)
    assert.equal(matchClaims({ own: claims.peer, peer: claims.own }), expected)
    assert.equal(matchClaims({ ...claims, own: { ...claims.own, recordedId: 'd1' } }), 'mismatch')
    assert.equal(matchClaims({ ...claims, peer: { ...claims.peer, id: 'd2' } }), 'mismatch')
  })
}

for (const [situation, own, peer, count, state, exits] of [
  ['an empty quorum meets the data', 'new keyless', 'old contradicts', 1, 'served leader', true],
  ['an empty quorum with a wrong clock meets the data', 'old keyless', 'new contradicts', 1, 'served leader', true],
  ['a directory without a first entry meets the data', 'unassigned keyless', 'old contradicts', 1, '', true],
  ['a member that is behind meets one that started over', 'old contradicts keyless', 'new contradicts', 1, '', false],
  ['two clusters without keys meet', 'old contradicts keyless', 'new keyless', 1, 'served leader', false],
  ['a reinstalled member meets one old machine', 'new', 'old contradicts', 1, 'served', false],
  ['a reinstalled quorum meets two old machines', 'new', 'old contradicts', 2, 'served leader', false],
  ['a founder that started over meets those that joined it', 'new', 'old contradicts', 2, 'served leader alone', true],
  ["a replica's founder does so", 'replica', 'old contradicts', 2, 'served leader alone', true],
  ['a new cluster of one meets one old machine', 'new', 'old contradicts', 1, 'served leader alone', false],
  ['an older trial lies below the mount points', 'new contradicts', 'old contradicts', 2, '', false],
  ['a member that started over meets the majority', 'new', 'old contradicts', 2, '', true],
  ['the data meets a majority that started over', 'old', 'new contradicts', 2, '', false],
  ['the data meets such a majority with a wrong clock', 'new contradicts', 'old', 2, '', false],
  ['the data meets an older majority without keys', 'new contradicts', 'old contradicts keyless', 2, '', false],
  ['adopted data meets a majority that started over', 'adopted', 'new contradicts', 2, '', false],
  ['an old member meets the restored majority', 'old contradicts', 'restored', 2, '', true],
  ['the majority has recorded another directory', 'old confirms', 'old contradicts', 2, '', true],
  ['the majority runs on other directories', 'old contradicts', 'old confirms', 2, '', false],
] as const) {
  test(`a member ${exits ? 'exits' : 'keeps running'} when ${situation}`, () => {
    const grounds = findGroundsToExit({
      mismatches: new Map([2n, 3n].slice(0, count).map((id) => [id, { own: claim(own), peer: claim(peer) }])),
      hasServed: state.includes('served'),
      hasLeader: state.includes('leader'),
      voterCount: state.includes('alone') ? 1 : 3,
      isMajority: (ids) => ids.length >= 2,
    })
    assert.equal(grounds.length > 0, exits)
  })
}

test('no claims break an assertion', async () => {
  const id = fc.constantFrom('', 'd1', 'd2', 'adopted-1', 'adopted-2')
  const kind = fc.constantFrom('empty', 'adopted', 'restored', 'replica', 'later', '')
  const origin = fc.record({ id: fc.constantFrom('', '1', '2'), kind, timeMs: fc.oneof(fc.nat(2), fc.double()) })
  const index = fc.nat(3)
  const anyClaim = fc.record({
    id,
    recordedId: id,
    recordedIndex: index,
    voidedIndex: index,
    origin,
    hasKeys: fc.boolean(),
  })
  const pairs = fc.array(fc.record({ own: anyClaim, peer: anyClaim }), { maxLength: 4 })
  const standing = fc.record({ hasServed: fc.boolean(), hasLeader: fc.boolean(), voterCount: fc.nat(4) })
  await fc.assert(
    fc.property(pairs, standing, (claims, facts) => {
      for (const each of claims) matchClaims(each)
      const mismatches = new Map(claims.map((each, i) => [BigInt(i), each]))
      findGroundsToExit({ ...facts, mismatches, isMajority: (ids) => 2 * ids.length > facts.voterCount })
    }),
    { numRuns: 3_000 },
  )
})
