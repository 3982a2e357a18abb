/**
 * Hashes all revisions in independent pages, so that members can compare them slowly. One slow HashKV would delay
 * compactions, and on a store that is compacted every few minutes it would never finish.
 *
 * A page covers only the rows that a client can read, so it does not depend on how far a compaction has progressed.
 */
import { crc32c } from '../../../base/crc32c.ts'
import { RequestError } from '../../../rules/errors.ts'
import { parseRevisionKey, revisionKey } from '../../../storage/engine/keyspace.ts'
import { notFound } from '../index/key-index.ts'
import type { StoreState } from '../state/state.ts'
import type { RowRef } from '../types/requests.ts'
import { decodeRow, RowReader } from '../types/row.ts'

const pageRows = 1024
const pageBytes = 1024 * 1024

export const firstPage: RowRef = { main: 0, sub: 0 }

export interface PageRequest {
  readonly from: RowRef
  /** The last revision of the last page. Its rows must have reached the engine. */
  readonly revision: number
  readonly compactRevision: number
}

export interface PageHash {
  readonly hash: number
  /** Absent on the last page. */
  readonly next?: RowRef | undefined
}

/** @throws RequestError Compacted unless the store has the requested compact revision throughout */
export async function hashPage(state: StoreState, request: PageRequest): Promise<PageHash> {
  let hash = 0
  const next = await visitPage(state, request, (key, value) => {
    hash = crc32c(value, crc32c(key, hash))
  })
  return next === undefined ? { hash } : { hash, next }
}

/** Returns the distinct keys of a page's rows. @throws as `hashPage` does */
export async function readPageKeys(state: StoreState, request: PageRequest): Promise<string[]> {
  const keys = new Set<string>()
  await visitPage(state, request, (_, value) => keys.add(decodeRow(value).key))
  return [...keys]
}

/** Returns the start of the next page, if there is one. */
async function visitPage(
  state: StoreState,
  { from, revision, compactRevision }: PageRequest,
  visit: (key: Buffer, value: Buffer) => void,
): Promise<RowRef | undefined> {
  const checkCompaction = (): void => {
    if (state.compactRevision !== compactRevision) throw new RequestError('Compacted')
  }
  const range = { from: revisionKey(from.main, from.sub), to: revisionKey(revision + 1, 0) }
  const reader = new RowReader()
  let rowCount = 0
  let bytes = 0
  for await (const rows of state.engine.scan(range)) {
    checkCompaction()
    for (const { key, value } of rows) {
      const { main, sub } = parseRevisionKey(key)
      if (main <= compactRevision) {
        reader.read(value)
        if (!isVisibleAtCompaction(state, reader.key, { main, sub })) continue
      }
      if (rowCount >= pageRows || bytes >= pageBytes) return { main, sub }
      visit(key, value)
      rowCount++
      bytes += value.length
    }
    await state.waitForTurn()
  }
  checkCompaction()
  return undefined
}

function isVisibleAtCompaction({ index, compactRevision }: StoreState, key: string, { main, sub }: RowRef): boolean {
  const slot = index.find(key)
  const record = slot < 0 ? notFound : index.visibleRecordAt(slot, compactRevision)
  return record !== notFound && index.mainRevisionOf(slot, record) === main && index.subRevisionOf(slot, record) === sub
}
