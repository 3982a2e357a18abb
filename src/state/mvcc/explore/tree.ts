/**
 * Lists one level of the key space, split at `/`. A directory is counted using the index and then skipped, so its size
 * hardly affects the cost.
 */
import { newestRecord, notFound } from '../index/key-index.ts'
import type { KeySpan } from '../index/key-tree.ts'
import { type KeyspaceReader, listBytesMax, prefixSpan } from './keyspace-reader.ts'

export interface TreeQuery {
  readonly prefix: string
  readonly from: string
  readonly limit: number
  /** 0 means the current revision. */
  readonly revision: number
  readonly deleted: boolean
}

export type TreeEntry =
  | { readonly key: string; readonly folder: true; readonly keys: number }
  | {
      readonly key: string
      readonly folder: false
      readonly bytes: number
      readonly modRevision: number
      readonly deleted: boolean
      readonly lease: bigint
    }

/** Each step is an index search that inspects up to `stepKeys` keys. */
const stepsPerSlice = 16
const stepKeys = 32

/** `next` is the `from` of the next page, or empty after the last page. */
export async function listLevel(
  reader: KeyspaceReader,
  query: TreeQuery,
): Promise<{ entries: TreeEntry[]; next: string }> {
  if (query.revision > 0) reader.requireRevisionAvailable(query.revision)
  const whole = prefixSpan(query.prefix)
  const entries: TreeEntry[] = []
  let bytes = 0
  let from: string | undefined = query.from > whole.from ? query.from : whole.from
  for (let steps = 1; from !== undefined; steps++) {
    const [span] = reader.readablePartsOf({ from, to: whole.to })
    if (span === undefined) break
    const { entry, next } = step(reader, query, span)
    if (entry !== undefined) {
      if (entries.length >= query.limit || bytes > listBytesMax) return { entries, next: entry.key }
      entries.push(entry)
      bytes += entry.key.length
    }
    from = next
    if (steps % stepsPerSlice === 0) await reader.pause()
  }
  return { entries, next: '' }
}

/** Returns the first entry of a span, if one is near its start, and the key to continue from. */
function step(
  reader: KeyspaceReader,
  query: TreeQuery,
  span: KeySpan,
): { entry?: TreeEntry; next: string | undefined } {
  const slots: number[] = []
  const next = reader.index.collect(span, stepKeys, slots) ?? span.to
  for (const slot of slots) {
    const entry = entryOf(reader, query, slot)
    if (entry !== undefined) return { entry, next: entry.folder ? prefixSpan(entry.key).to : `${entry.key}\0` }
  }
  return { next }
}

function entryOf(reader: KeyspaceReader, query: TreeQuery, slot: number): TreeEntry | undefined {
  const { index } = reader
  const at = query.revision > 0 ? query.revision : reader.revision
  const record = reader.recordAt(slot, at)
  if (record === notFound) return undefined
  const deleted = index.versionOf(slot, record) === 0
  if (deleted && !query.deleted) return undefined
  const key = index.slots.keyOf(slot)
  const slash = key.indexOf('/', query.prefix.length)
  if (slash >= 0) {
    const folder = key.slice(0, slash + 1)
    return { key: folder, folder: true, keys: at === reader.revision ? reader.count(prefixSpan(folder)) : 0 }
  }
  const lease = record === newestRecord ? index.slots.leaseOf(slot) : 0n
  const bytes = deleted ? 0 : index.rowBytesOf(slot, record)
  return { key, folder: false, bytes, modRevision: index.mainRevisionOf(slot, record), deleted, lease }
}
