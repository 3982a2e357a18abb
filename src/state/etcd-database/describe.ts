/** The summary that `etcdutl snapshot status` prints for a database. */
import { crc32c } from '../../base/crc32c.ts'
import { LargeSet } from '../../base/large-set.ts'
import { RowReader } from '../mvcc/types/row.ts'
import type { EtcdDatabase } from './database.ts'

export interface DatabaseSummary {
  /** CRC-32C over each bucket's name followed by its keys and values. */
  readonly hash: number
  readonly revision: number
  /** The number of live keys. */
  readonly keys: number
}

const tombstoneBytes = 18

/** Reads the whole database. */
export async function describeDatabase({ bolt }: EtcdDatabase): Promise<DatabaseSummary> {
  const live = new LargeSet<string>()
  const reader = new RowReader()
  let hash = 0
  let revision = 0
  for (const bucket of bolt.buckets) {
    hash = crc32c(Buffer.from(bucket), hash)
    for await (const rows of bolt.scan(bucket)) {
      for (const { key, value } of rows) {
        hash = crc32c(value, crc32c(key, hash))
        if (bucket !== 'key') continue
        revision = Number(key.readBigUInt64BE())
        reader.read(value)
        if (key.length === tombstoneBytes) live.delete(reader.key)
        else live.add(reader.key)
      }
    }
  }
  return { hash, revision, keys: live.size }
}
