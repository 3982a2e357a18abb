/** Lists the uncompacted revisions of one key, newest first. A deletion has version 0. */
import { notFound } from '../index/key-index.ts'
import { emptyValue, type KeyValue } from '../types/key-value.ts'
import { type KeyspaceReader, listBytesMax } from './keyspace-reader.ts'

export interface HistoryQuery {
  readonly key: string
  /** Exclusive upper bound on the revision. 0 starts from the newest. */
  readonly before: number
  readonly limit: number
}

export async function readKeyHistory(
  reader: KeyspaceReader,
  { key, before, limit }: HistoryQuery,
): Promise<{ revisions: KeyValue[]; more: boolean }> {
  const revisions: KeyValue[] = []
  let bytes = 0
  for (let at = before > 0 ? Math.min(before - 1, reader.revision) : reader.revision; ;) {
    const slot = reader.index.find(key)
    const record = slot < 0 ? notFound : reader.recordAt(slot, at)
    if (record === notFound) return { revisions, more: false }
    if (revisions.length >= limit || bytes > listBytesMax) return { revisions, more: true }
    const modRevision = reader.index.mainRevisionOf(slot, record)
    const kv = await reader.get(key, at)
    revisions.push(kv ?? { key, modRevision, createRevision: 0, version: 0, value: emptyValue, lease: 0n })
    bytes += kv?.value.length ?? 0
    at = modRevision - 1
  }
}
