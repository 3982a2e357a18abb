import assert from 'node:assert/strict'
import { test } from 'node:test'
import { judgeEmptyPeer } from '../supervisor/empty-peers.ts'
import { type Hearing, judge, judgeAppeal } from './opinion.ts'

type Side = Partial<Hearing['own']>
type Change = Partial<Omit<Hearing, 'own' | 'peer'>> & { readonly own?: Side; readonly peer?: Side }

const row = { key: 'k', modRevision: 5, createRevision: 2, version: 4 }

/** Two equal members at index 10 and revision 5, apart from `change`. */
function hearing({ own, peer, ...change }: Change): Hearing {
  const side = { appliedIndex: 10, revision: 5, readRevision: 5, rows: [row], entryTerm: 2, entryChecksum: 7 }
  const facts = { commit: 10, index: 10, isCurrent: false }
  return { ...facts, ...change, own: { ...side, ...own }, peer: { ...side, ...peer } }
}

const truncated = { entryTerm: 0, entryChecksum: 0 }
const behind = (peer: Side = {}): Change => ({ index: 8, peer: { appliedIndex: 8, ...peer } })

const opinions: readonly (readonly [string, Change, string])[] = [
  ['is equal', {}, 'same'],
  ['is equal, and has a quorum', { isCurrent: true }, 'same'],
  ['has truncated the entry', { peer: truncated }, 'same'],
  ['has the same entry under another term', { peer: { entryTerm: 3 } }, 'same'],
  ['has another row', { peer: { rows: [{ ...row, version: 3 }] } }, 'differs'],
  ['has applied another entry', { peer: { entryChecksum: 8 } }, 'differs'],
  ['has another entry that it may yet drop', { peer: { entryChecksum: 8, appliedIndex: 9 } }, 'undecided'],
  ['has applied an unknown entry of another term', { peer: { entryTerm: 3, entryChecksum: 0 } }, 'unproven'],
  [
    'has stored an unknown entry of another term',
    behind({ appliedIndex: 7, entryTerm: 3, entryChecksum: 0 }),
    'undecided',
  ],
  ['is behind in the same log', behind(), 'same'],
  ['is behind in the same term', behind({ entryChecksum: 0 }), 'same'],
  ['is behind in the same log, and empty', behind({ revision: 1, rows: [] }), 'undecided'],
  ['is behind the start of this log', { ...behind(), own: truncated }, 'undecided'],
  ['is behind although it has a quorum', { ...behind(), isCurrent: true }, 'differs'],
]
for (const [name, change, want] of opinions)
  test(`the opinion of a peer that ${name} is "${want}"`, () => assert.equal(judge(hearing(change)).kind, want))

test('an empty peer that has started over is not merely behind', () => {
  const empty = behind({ revision: 1, rows: [] })
  assert.equal(judgeEmptyPeer({ ...hearing(empty), hasStartedOver: false }), 'behind')
  assert.equal(judgeEmptyPeer({ ...hearing(empty), hasStartedOver: true }), 'startedOver')
})

const compacted = { readRevision: 9, revision: 9, appliedIndex: 14 }
const overwritten = { ...compacted, rows: [{ ...row, modRevision: 9, version: 8 }] }

const proofs: readonly (readonly [string, Change, isLogVerdict: boolean, want: boolean])[] = [
  ["the member's revision is readable", { peer: { ...truncated, rows: [] } }, false, true],
  ["the member's newest write has survived a compaction", { peer: compacted }, false, true],
  ["the member's newest write was compacted", { peer: overwritten }, false, false],
  ['the entry that was in conflict is equal', { peer: overwritten }, true, true],
  ['only the term of that entry is known', { peer: { ...overwritten, entryChecksum: 0 } }, true, false],
  ["the peer has the member's unapplied entry", { own: { appliedIndex: 9 } }, false, true],
  ['an unapplied entry cannot be compared', { own: { appliedIndex: 9 }, peer: truncated }, false, false],
]
for (const [name, change, isLogVerdict, want] of proofs) {
  test(`a hearing ${want ? 'can' : 'cannot'} lift a verdict if ${name}`, () => {
    const verdict = { majority: isLogVerdict ? [] : [2n, 3n], needsFullHash: false }
    assert.equal(judgeAppeal(hearing(change), verdict).kind, want ? 'same' : 'unproven')
  })
}

test("a scrub's verdict waits for a peer that has all revisions", () => {
  const lagging = hearing(behind({ revision: 4 }))
  const kinds = [true, false].map((needsFullHash) => judgeAppeal(lagging, { majority: [], needsFullHash }).kind)
  assert.deepEqual(kinds, ['undecided', 'same'])
})
