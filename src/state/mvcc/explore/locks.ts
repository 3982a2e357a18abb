/**
 * Finds locks and elections created by etcd's recipes. Each claim is a key `NAME/LEASE` attached to that lease, and the
 * oldest claim holds the lock. A claim waits for every older key below `NAME/`, so `/jobs` also waits for `/jobs/nightly`.
 */
import { isLockKey } from '../../../rules/lock-key.ts'
import { notFound } from '../index/key-index.ts'
import type { KeyValue } from '../types/key-value.ts'
import { excerpt, type KeyspaceReader, listBytesMax, prefixSpan } from './keyspace-reader.ts'

export interface LockQueue {
  readonly name: string
  readonly claims: readonly KeyValue[]
  /** The revision at which the holder acquired the lock. If that is compacted, the holder's create revision. */
  readonly acquiredRevision: number
  /** The key for which the first claim is waiting, or empty if that claim holds the lock. */
  readonly blockedBy: string
}

/** If `more` is true, the last lock is omitted, because its holder may be among the unread claims. */
export async function findLocks(
  reader: KeyspaceReader,
  prefix: string,
): Promise<{ locks: LockQueue[]; more: boolean }> {
  const byName = new Map<string, KeyValue[]>()
  let bytes = 0
  for await (const claim of claimsUnder(reader, prefix)) {
    bytes += claim.key.length + claim.value.length
    if (bytes > listBytesMax) {
      const complete = [...byName].filter(([name]) => !claim.key.startsWith(`${name}/`))
      return { locks: await buildLockQueues(reader, complete), more: true }
    }
    const name = claim.key.slice(0, claim.key.lastIndexOf('/'))
    const claims = byName.get(name) ?? []
    claims.push(claim)
    byName.set(name, claims)
  }
  return { locks: await buildLockQueues(reader, byName), more: false }
}

async function buildLockQueues(reader: KeyspaceReader, byName: Iterable<[string, KeyValue[]]>): Promise<LockQueue[]> {
  const locks: LockQueue[] = []
  for (const [name, claims] of byName) {
    const created = claims.sort((a, b) => a.createRevision - b.createRevision)[0]?.createRevision ?? 0
    const hasOtherKeys = reader.index.countAll(prefixSpan(`${name}/`)) > 1
    const standing = hasOtherKeys
      ? await findStanding(reader, name, created)
      : { acquiredRevision: created, blockedBy: '' }
    locks.push({ name, claims, ...standing })
  }
  return locks
}

/** A claim acquires the lock when the last of the older keys is deleted. */
async function findStanding(
  reader: KeyspaceReader,
  name: string,
  created: number,
): Promise<Pick<LockQueue, 'acquiredRevision' | 'blockedBy'>> {
  const { index } = reader
  let acquiredRevision = created
  let oldest = { key: '', created }
  for await (const slots of reader.slices(prefixSpan(`${name}/`))) {
    for (const slot of slots) {
      // A session reuses its key for later claims, so the key's latest deletion may not be the right one. Walk back to
      // a claim older than the holder's, and take the deletion that ended it.
      let deleted = 0
      for (let record = reader.recordAt(slot, reader.revision); record !== notFound;) {
        const revision = index.mainRevisionOf(slot, record)
        if (index.versionOf(slot, record) === 0) deleted = revision
        else if (index.createRevisionOf(slot, record) < created) {
          const key = { key: index.slots.keyOf(slot), created: index.createRevisionOf(slot, record) }
          if (deleted === 0 && key.created < oldest.created) oldest = key
          acquiredRevision = Math.max(acquiredRevision, deleted)
          break
        }
        record = revision > created ? reader.recordAt(slot, revision - 1) : notFound
      }
    }
  }
  return { acquiredRevision, blockedBy: oldest.key }
}

async function* claimsUnder(reader: KeyspaceReader, prefix: string): AsyncGenerator<KeyValue> {
  const table = reader.index.slots
  const isClaim = (slot: number): boolean => {
    const lease = table.leaseOf(slot)
    // Most keys have no lease, and `keyOf` builds a string.
    return lease !== 0n && isLockKey(table.keyOf(slot), lease)
  }
  for await (const slots of reader.slices(prefixSpan(prefix))) {
    for (const key of slots.filter(isClaim).map((slot) => table.keyOf(slot))) {
      const kv = await reader.get(key)
      if (kv !== undefined) yield { ...kv, value: excerpt(kv.value) }
    }
  }
}
