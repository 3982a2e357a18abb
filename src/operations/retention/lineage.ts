/**
 * Decides whether a snapshot is a later state of another snapshot's history.
 *
 * A snapshot has no ID for its history, and a reinstalled cluster can have the cluster ID and the revision of its predecessor. The
 * decision therefore rests on the contents. The newer snapshot must contradict the older one nowhere, and must still hold one of its
 * rows or keys. What it lacks, it must have compacted.
 */
import { defaultRevisionBump } from '../../state/mvcc/revision-bump.ts'
import type { Change, History, HistorySummary } from './history.ts'

/** A key that exists in the older snapshot. `isInBoth` is true if its last change is also in the newer one. */
interface LiveKey {
  readonly last: Change
  readonly isInBoth: boolean
}

/** The size of the Bloom filter of the keys that are not tracked. A prime. */
const filterSlots = 16_777_213

/** True after a restore that raised the revision, which otherwise takes about one Raft entry per step. */
export function hasRaisedRevision({
  revision,
  appliedIndex,
}: Pick<HistorySummary, 'revision' | 'appliedIndex'>): boolean {
  return revision - appliedIndex > defaultRevisionBump / 2
}

/**
 * Returns why `newer` is not known to continue `older`, as a clause about `older`, or undefined if it does.
 * @param rowsMax stops early, and then reports only a contradiction in these first rows
 * @throws the error of a read or of a damaged file
 */
export async function findDiscontinuity(
  newer: History,
  older: History,
  rowsMax = Number.POSITIVE_INFINITY,
): Promise<string | undefined> {
  return compareSummaries(newer, older) ?? (await compareChanges(newer, older, rowsMax))
}

function compareSummaries(newer: HistorySummary, older: HistorySummary): string | undefined {
  const growth = { revision: newer.revision - older.revision, appliedIndex: newer.appliedIndex - older.appliedIndex }
  if (growth.revision < 0) return `it has the higher revision ${older.revision}`
  // A restore starts a new Raft log.
  if (growth.appliedIndex < 0 || hasRaisedRevision(growth)) return 'it precedes a restore or a reinstallation'
  // A cluster remembers its removed members. Equal IDs prove nothing, because a reinstallation can repeat them.
  const members = new Set(newer.memberIds)
  if (members.size > 0 && older.memberIds.length > 0 && !older.memberIds.some((id) => members.has(id)))
    return 'none of its members ever belonged to this cluster'
  return undefined
}

async function compareChanges(newer: History, older: History, rowsMax: number): Promise<string | undefined> {
  const mask = newer.hashMask & older.hashMask
  const isEqual = (a: Change, b: Change): boolean =>
    a.createRevision === b.createRevision && (((a.keyHash ^ b.keyHash) | (a.rowHash ^ b.rowHash)) & mask) === 0
  const identifyKey = (change: Change): string => `${change.createRevision} ${change.keyHash & mask}`
  const filterSlot = (change: Change): number =>
    ((change.createRevision % filterSlots) * 65_537 + ((change.keyHash & mask) >>> 0)) % filterSlots
  const differsBy = (revision: number): string => `its history differs by revision ${revision}`

  const live = new Map<number, LiveKey>()
  let untracked: Uint8Array | undefined
  let [isShared, rows] = [false, 0]
  const newChanges = eachChange(newer)
  let next = (await newChanges.next()).value
  for await (const change of eachChange(older)) {
    const { main, keyNumber } = change
    const order = next === undefined ? 1 : next.main - main || next.sub - change.sub
    const isInBoth = next !== undefined && order === 0 && isEqual(next, change)
    // A compaction keeps a key's last row, and none before it.
    const isCompacted = order > 0 && main <= newer.compactRevision && live.get(keyNumber)?.isInBoth !== true
    if (!isInBoth && !isCompacted) return differsBy(main)
    if (++rows >= rowsMax) return undefined
    if (change.createRevision === 0) live.delete(keyNumber)
    else if (keyNumber !== 0) live.set(keyNumber, { last: change, isInBoth })
    else {
      untracked ??= new Uint8Array(filterSlots)
      untracked[filterSlot(change)] = 1
    }
    if (!isInBoth) continue
    isShared = true
    next = (await newChanges.next()).value
  }
  // A later change to a key that was created before the older snapshot needs that key in the older snapshot.
  const liveKeys = new Set(Array.from(live.values(), ({ last }) => identifyKey(last)))
  for (; next !== undefined; next = (await newChanges.next()).value) {
    if (next.main <= older.revision) return differsBy(next.main)
    if (++rows >= rowsMax) return undefined
    if (next.createRevision === 0 || next.createRevision > older.revision) continue
    if (liveKeys.has(identifyKey(next))) isShared = true
    else if (untracked?.[filterSlot(next)] !== 1) return differsBy(next.createRevision)
  }
  return isShared || (untracked === undefined && live.size === 0)
    ? undefined
    : 'none of its keys is left in this cluster'
}

async function* eachChange(history: History): AsyncGenerator<Change, undefined> {
  for await (const changes of history.changes()) yield* changes
}
