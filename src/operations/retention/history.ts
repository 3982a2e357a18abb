/** Reduces a snapshot to the facts that `continuity.ts` compares. They hold no key names and no values. */
import { crc32 } from 'node:zlib'
import { noteBufferGarbage } from '../../base/buffer-garbage.ts'
import { digestBytes } from '../../client/snapshot.ts'
import { EtcdDatabase } from '../../state/etcd-database/database.ts'
import { RowReader } from '../../state/mvcc/types/row.ts'
import { parseRevisionKey, spaceRange } from '../../storage/engine/keyspace.ts'
import { withReadAhead } from '../backup/read-ahead.ts'
import type { StoredSnapshot } from '../backup/snapshot-store.ts'
import type { Standing } from '../lineage/records.ts'

export interface HistorySummary extends Standing {
  readonly compactRevision: number
}

/** One put or deletion. */
export interface Change {
  readonly main: number
  readonly sub: number
  /** 0 for a deletion. */
  readonly createRevision: number
  /** Links the changes of one key within one snapshot, up to its deletion. 0 if the key is not tracked. */
  readonly keyNumber: number
  readonly keyHash: number
  /** Covers the key, the value, the version and the lease. */
  readonly rowHash: number
}

/** Disposal closes the file behind the history. */
export interface History extends HistorySummary, AsyncDisposable {
  /** The bits of the hashes that are known. */
  readonly hashMask: number
  /** Yields batches of changes in revision order. Can be called repeatedly. */
  changes(): AsyncIterable<readonly Change[]>
}

/** Bounds the memory of a scan and of a comparison. */
const trackedKeysMax = 100_000

/**
 * Reads the history of a snapshot's plaintext.
 * @param stored the file that `file` decrypts, if any
 * @throws BoltCorruptError, in which case the file stays open
 */
export async function readHistory(
  file: StoredSnapshot,
  onRead?: (bytes: number) => void,
  stored = file,
): Promise<History> {
  const reader = withReadAhead(file, stored.expectScatteredReads)
  const database = await EtcdDatabase.fromOpenFile(reader, file.bytes - digestBytes, (bytes) => {
    noteBufferGarbage(bytes)
    onRead?.(bytes)
  })
  return {
    revision: await database.revision(),
    authRevision: await database.authRevision(),
    compactRevision: database.compactRevision,
    appliedIndex: database.appliedIndex,
    memberIds: await database.memberIds(),
    origin: await database.origin(),
    hashMask: ~0,
    changes: () => scanChanges(database),
    [Symbol.asyncDispose]: () => file.close(),
  }
}

async function* scanChanges(database: EtcdDatabase): AsyncGenerator<readonly Change[]> {
  const reader = new RowReader()
  const numbers = new Map<string, number>()
  let lastNumber = 0
  for await (const rows of database.scan(spaceRange('revisions'))) {
    yield rows.map(({ key, value: row }) => {
      const { main, sub, tombstone } = parseRevisionKey(key)
      reader.read(row)
      let keyNumber = numbers.get(reader.key) ?? 0
      if (tombstone) numbers.delete(reader.key)
      else if (keyNumber === 0 && numbers.size < trackedKeysMax) {
        keyNumber = ++lastNumber
        numbers.set(reader.key, keyNumber)
      }
      const keyCrc = crc32(row.subarray(reader.keyAt, reader.keyAt + reader.keyLength))
      const valueCrc = reader.valueLength === 0 ? keyCrc : crc32(reader.valueIn(row), keyCrc)
      const leaseCrc = reader.lease === 0n ? 0 : crc32(reader.lease.toString())
      // The value is hashed without a salt, and apart from the version. Otherwise each fingerprint, or each put of the
      // same value, would disclose further bits about it.
      const rowHash = mix(valueCrc) ^ mix(reader.version ^ leaseCrc)
      return { main, sub, createRevision: reader.createRevision, keyNumber, keyHash: mix(keyCrc), rowHash }
    })
  }
}

/** MurmurHash3's finalizer. It keeps a part of the result from being a linear function of the input, as a CRC is. */
function mix(crc: number): number {
  const first = Math.imul(crc ^ (crc >>> 16), 0x85ebca6b)
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35)
  return second ^ (second >>> 16)
}
