/**
 * Records which data directory each member runs on.
 *
 * A member announces its directory's ID in the entry that publishes it. Releases before 0.7 ignore that, so each announcement
 * also repeats the member's records, and merging makes them equal after an upgrade, as with the origin.
 *
 * Invariants:
 *  1. The result of no command depends on the records.
 *  2. The first ID stays. Only a directory from before 0.7 voids it, by getting published: the cluster has then accepted that
 *     directory, and cannot tell whether it is a copy of the recorded one.
 *  3. A new origin begins without records.
 */
import { assert } from '../../base/assert.ts'
import type { DirectoryRecord } from '../../generated/keelson/directory.ts'
import type { ClusterMemberAttrSetRequest } from '../../generated/keelson/raft.ts'

export type Publication = Pick<ClusterMemberAttrSetRequest, 'memberId' | 'directoryAnnouncement'>

/** Begins the ID of a directory that had a log before it got an ID. Each earlier copy of that directory adopts another one. */
export const adoptedPrefix = 'adopted-'

/** Returns '' if no directory is recorded for the member. */
export function findDirectory(records: readonly DirectoryRecord[], memberId: bigint): string {
  return records.find((record) => record.memberId === memberId)?.directoryId ?? ''
}

/** Applies the publication in the entry at `index`. */
export function mergeDirectories(
  own: readonly DirectoryRecord[],
  { memberId, directoryAnnouncement }: Publication,
  index: number,
): DirectoryRecord[] {
  const { directoryId = '', records = [] } = directoryAnnouncement ?? {}
  const predatesIds = directoryId === '' || directoryId.startsWith(adoptedPrefix)
  const all = [...own, ...records, { memberId, directoryId, index, voidedIndex: predatesIds ? index - 1 : 0 }]
  const memberIds = [...new Set(all.map((record) => record.memberId))].sort((a, b) => (a < b ? -1 : 1))
  const merged = memberIds.map((id) => {
    const ofMember = all.filter((record) => record.memberId === id)
    const voidedIndex = Math.max(...ofMember.map((record) => record.voidedIndex))
    const [first] = ofMember
      .filter((record) => record.directoryId !== '' && record.index > voidedIndex)
      .sort((a, b) => a.index - b.index)
    return { memberId: id, directoryId: first?.directoryId ?? '', index: first?.index ?? 0, voidedIndex }
  })
  for (const after of merged) {
    const before = own.find((record) => record.memberId === after.memberId)
    if (before !== undefined) assertFirstIdStays(before, after)
  }
  return merged
}

/** Invariant 2. An announcement may reveal an earlier record, which this member has missed. */
function assertFirstIdStays(before: DirectoryRecord, after: DirectoryRecord): void {
  assert(after.voidedIndex >= before.voidedIndex, 'a void record stays void', before, after)
  if (before.directoryId === '' || before.index <= after.voidedIndex) return
  const isEarlier = after.directoryId !== '' && after.index < before.index
  assert(after.directoryId === before.directoryId || isEarlier, 'the first directory ID stays', before, after)
}

/** True if a member that had `announced` at `appliedIndex` ran an earlier release when one of the `merged` records was made. */
export function hasMissedDirectory(
  merged: readonly DirectoryRecord[],
  announced: readonly DirectoryRecord[],
  appliedIndex: number,
): boolean {
  return merged.some(
    ({ memberId, directoryId, index, voidedIndex }) =>
      Math.max(index, voidedIndex) <= appliedIndex && findDirectory(announced, memberId) !== directoryId,
  )
}
