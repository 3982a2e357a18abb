/** Lists the most recent revisions that changed a key under a prefix. It scans only the key index. */
import { notFound } from '../index/key-index.ts'
import { type KeyspaceReader, listBytesMax, prefixSpan } from './keyspace-reader.ts'

export interface ChangesQuery {
  readonly prefix: string
  /** Exclusive bounds on the revision. If `before` is 0, the list starts at the newest revision. */
  readonly after: number
  readonly before: number
  /** The maximum number of revisions. */
  readonly limit: number
  readonly deletesOnly?: boolean
  readonly excludedPrefixes?: readonly string[]
}

export interface ChangedRevision {
  readonly revision: number
  /** The first changed keys, with their resulting versions. A deletion has version 0. */
  readonly keys: { readonly key: string; readonly version: number }[]
  /** The number of changed keys. */
  count: number
  /** How many of them were deleted. */
  deletedCount: number
  /** The stored size of their writes. */
  bytes: number
  /** The longest prefix that all changed keys share. */
  commonPrefix: string
  /** True if the revision also changed keys that the query or the caller's permissions leave out. */
  readonly partial: boolean
}

interface FoundRevision extends Omit<ChangedRevision, 'partial'> {
  /** The highest sub-revision of the counted keys. The writes of a revision are numbered from 0. */
  lastSub: number
}

const maxKeysPerRevision = 10

/** Returns the revisions newest first. Memory is proportional to the limit, however long the history is. */
export async function listChanges(
  reader: KeyspaceReader,
  { prefix, after, before, limit, deletesOnly = false, excludedPrefixes = [] }: ChangesQuery,
): Promise<{ revisions: ChangedRevision[]; more: boolean }> {
  const { index } = reader
  const newest = before > 0 ? Math.min(before - 1, reader.revision) : reader.revision
  const found = new Map<number, FoundRevision>()
  const sortFound = () => [...found.values()].sort((a, b) => b.revision - a.revision)
  // Rises as newer revisions displace older ones.
  let floor = after
  for await (const slots of reader.slices(prefixSpan(prefix))) {
    for (const slot of slots) {
      for (let record = reader.recordAt(slot, newest); record !== notFound;) {
        const revision = index.mainRevisionOf(slot, record)
        if (revision <= floor) break
        const key = index.slots.keyOf(slot)
        if (excludedPrefixes.some((excluded) => key.startsWith(excluded))) break
        const version = index.versionOf(slot, record)
        const bytes = index.rowBytesOf(slot, record)
        if (version === 0 || !deletesOnly)
          addChange(found, { revision, sub: index.subRevisionOf(slot, record), key, version, bytes })
        for (const displaced of found.size > 2 * limit ? sortFound().slice(limit) : []) {
          found.delete(displaced.revision)
          floor = Math.max(floor, displaced.revision)
        }
        record = reader.recordAt(slot, revision - 1)
      }
    }
  }
  const revisions: ChangedRevision[] = []
  let bytes = 0
  for (const { lastSub, ...change } of sortFound()) {
    if (revisions.length >= limit || bytes > listBytesMax) return { revisions, more: true }
    const partial = change.count <= lastSub || (await reader.readWrite(change.revision, lastSub + 1)) !== undefined
    revisions.push({ ...change, partial })
    bytes += change.keys.reduce((sum, { key }) => sum + key.length, change.commonPrefix.length)
  }
  return { revisions, more: floor > after }
}

function addChange(
  found: Map<number, FoundRevision>,
  {
    revision,
    sub,
    key,
    version,
    bytes,
  }: { revision: number; sub: number; key: string; version: number; bytes: number },
): void {
  const change = found.get(revision) ?? {
    revision,
    keys: [],
    count: 0,
    deletedCount: 0,
    bytes: 0,
    commonPrefix: key,
    lastSub: 0,
  }
  change.lastSub = Math.max(change.lastSub, sub)
  found.set(revision, change)
  change.bytes += bytes
  if (version === 0) change.deletedCount++
  if (++change.count <= maxKeysPerRevision) change.keys.push({ key, version })
  if (key.startsWith(change.commonPrefix)) return
  let shared = 0
  while (key[shared] === change.commonPrefix[shared]) shared++
  change.commonPrefix = key.slice(0, shared)
}
