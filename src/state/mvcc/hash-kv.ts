/**
 * HashKV: a checksum of all revisions up to a given one. It is equal on consistent members, and equal to etcd's for the
 * same rows.
 *
 * The hash is CRC-32C over the name of etcd's bucket, "key", followed by each row's revision key and bytes, in order.
 * Members differ in how far compaction has progressed, so a row at or below the compact revision is skipped unless it
 * is its key's visible value at the hashed revision. If no key is visible at that revision, etcd skips nothing, and its
 * hash changes as compaction proceeds. In that case Keelson hashes the rows that survive compaction, which gives etcd's
 * final value. A tombstone at exactly the compact revision is never hashed, because old etcd versions dropped it and
 * later ones keep it.
 */

import { keyRange } from '../../base/bytes.ts'
import { crc32c } from '../../base/crc32c.ts'
import { RequestError } from '../../base/errors.ts'
import { RowCounter } from '../../storage/engine/applied.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { parseRevisionKey, revisionRange } from '../../storage/engine/keyspace.ts'
import { KeyIndex, notFound } from './key-index.ts'
import { restoreIndex } from './restore.ts'
import { RowReader } from './row.ts'
import type { StoreState } from './state.ts'

export interface KvHash {
  readonly hash: number
  /** -1 if the store was never compacted. */
  readonly compactRevision: number
  /** The last revision included in the hash. */
  readonly hashRevision: number
  /** The store's current revision. */
  readonly revision: number
}

const bucketName = Buffer.from('key')

/** The input to the hash: rows and their index. */
export interface HashSource extends Pick<StoreState, 'index' | 'yieldToLoop'> {
  readonly engine: Pick<Engine, 'scan'>
}

/**
 * Hashes rows that are not loaded into a store, such as those in a file.
 * @param revision 0 for the newest; a negative value hashes no rows, as in etcd
 * @throws RequestError Compacted, FutureRevision
 */
export async function hashStoredRows(
  engine: Pick<Engine, 'scan'>,
  revision: number,
  yieldToLoop: () => Promise<void>,
): Promise<KvHash> {
  const hashed = { engine, index: new KeyIndex(), yieldToLoop }
  const found = await restoreIndex(hashed, engine, new RowCounter())
  const compactRevision = Math.max(found.scheduled, found.finished)
  if (revision > found.revision) throw new RequestError('FutureRevision')
  if (revision > 0 && revision < compactRevision) throw new RequestError('Compacted')
  const hashRevision = revision === 0 ? found.revision : revision
  const hash = await hashRows(hashed, hashRevision, compactRevision)
  return { hash, compactRevision, hashRevision, revision: found.revision }
}

/**
 * Hashes the rows up to `revision`. The caller must have validated and pinned it and flushed its rows to the storage
 * engine.
 * @param compacting true if `revision` is about to be compacted; its tombstones survive, so they count as visible
 */
export async function hashRows(
  state: HashSource,
  revision: number,
  compactRevision: number,
  compacting = false,
): Promise<number> {
  const { index, yieldToLoop } = state
  let hash = crc32c(bucketName)
  if (revision < 0) return hash
  const referencesAny = await isAnyRowReferenced(state, revision, compacting)
  const reader = new RowReader()
  for await (const rows of state.engine.scan(revisionRange(0, revision + 1))) {
    for (const { key, value } of rows) {
      const { main, sub, tombstone } = parseRevisionKey(key)
      if (main <= compactRevision) {
        if (tombstone && main === compactRevision) continue
        reader.read(value)
        if (referencesAny) {
          const slot = index.find(reader.key)
          const record = slot < 0 ? notFound : index.visibleRecordAt(slot, revision)
          if (
            record === notFound ||
            index.mainRevisionOf(slot, record) !== main ||
            index.subRevisionOf(slot, record) !== sub
          )
            continue
        } else if (!index.survivesCompaction(reader.key, main, sub, compactRevision)) continue
      }
      hash = crc32c(value, crc32c(key, hash, 1)) // skip the key space prefix byte
    }
    await yieldToLoop()
  }
  return hash
}

async function isAnyRowReferenced(
  { index, yieldToLoop }: HashSource,
  revision: number,
  tombstones: boolean,
): Promise<boolean> {
  const everything = keyRange('\0', '\0')
  let from: string | undefined = everything.from
  while (from !== undefined) {
    const slots: number[] = []
    from = index.collect({ from, to: undefined }, 4096, slots)
    for (const slot of slots) {
      const record = index.recordAt(slot, revision)
      if (record === notFound) continue
      if (index.versionOf(slot, record) > 0 || (tombstones && index.mainRevisionOf(slot, record) === revision))
        return true
    }
    await yieldToLoop()
  }
  return false
}
