import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { DirectoryRecord } from '../../generated/keelson/directory.ts'
import { RowCounter } from '../../storage/engine/applied.ts'
import { findDirectory, hasMissedDirectory, mergeDirectories } from './directories.ts'
import { Membership } from './membership.ts'
import { deriveOrigin, emptyOrigin } from './origin.ts'

const start = (memberId: bigint, directoryId: string, records: readonly DirectoryRecord[] = []) => ({
  memberId,
  directoryAnnouncement: { directoryId, records },
})
const first = mergeDirectories([], start(1n, 'a'), 5)

test('the first directory stays, also for a member that hears of it after the second', () => {
  assert.deepEqual(mergeDirectories(first, start(1n, 'b'), 9), first)
  const second = mergeDirectories([], start(1n, 'b'), 9)
  assert.equal(findDirectory(mergeDirectories(second, start(2n, 'c', first), 10), 1n), 'a')
})

test('a start on an earlier release voids the record, and an outdated announcement does not bring it back', () => {
  const voided = mergeDirectories(first, { memberId: 1n, directoryAnnouncement: undefined }, 7)
  assert.equal(findDirectory(mergeDirectories(voided, start(2n, 'c', first), 8), 1n), '')
  assert.equal(findDirectory(mergeDirectories(voided, start(1n, 'b', first), 9), 1n), 'b')
})

test('an adopted ID that gets published replaces the record', () => {
  assert.equal(findDirectory(mergeDirectories(first, start(1n, 'adopted-b', first), 9), 1n), 'adopted-b')
})

test('only a member that has applied an announcement without recording it needs a reply', () => {
  assert.equal(hasMissedDirectory(first, [], 5), true)
  assert.equal(hasMissedDirectory(first, [], 4), false)
  assert.equal(hasMissedDirectory(first, first, 5), false)
})

test('records are kept only for members, and only within one origin', () => {
  const membership = new Membership(new RowCounter())
  membership.bootstrap(7n, [{ id: 1n, name: 'a', peerUrls: [], clientUrls: [], isLearner: false }])
  const origin = { ...emptyOrigin, id: 'f' }
  membership.setOrigin(origin, mergeDirectories(first, start(2n, 'c'), 6))
  membership.setOrigin({ ...origin, kind: 'promoted' })
  assert.deepEqual(membership.directories, first)
  membership.setOrigin(deriveOrigin('forced', { origin, fallbackId: undefined, revision: 1 }))
  assert.deepEqual(membership.directories, [])
})

test('no stored records and no announcements break an assertion', async () => {
  const memberId = fc.bigInt(0n, 2n)
  const directoryId = fc.constantFrom('', 'a', 'b', 'adopted-a', 'adopted-b')
  const index = fc.oneof({ arbitrary: fc.nat(6), weight: 9 }, { arbitrary: fc.maxSafeNat(), weight: 1 })
  const records = fc.array(fc.record({ memberId, directoryId, index, voidedIndex: index }), { maxLength: 6 })
  const directoryAnnouncement = fc.option(fc.record({ directoryId, records }), { nil: undefined })
  const entries = fc.array(fc.record({ memberId, directoryAnnouncement, index }))
  await fc.assert(
    fc.property(records, entries, (stored, log) => {
      log.reduce<DirectoryRecord[]>((own, entry) => mergeDirectories(own, entry, entry.index), stored)
    }),
    { numRuns: 3_000 },
  )
})
