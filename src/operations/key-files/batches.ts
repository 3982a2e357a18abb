/** Size limits of imports and exports. */
import { formatBinarySize } from '../../base/format-size.ts'
import { escapeBytes } from './bytes.ts'
import type { Pair } from './key-files.ts'

/** An export is assembled in memory, so that a failed read never leaves a file that looks complete. */
const maxExportBytes = 128 << 20
/** A member rejects edits with more keys. */
const maxBatchKeys = 10_000
/** Counts the mark of a leased key, so that an import has room for the fields of the largest export. */
const leasedMarkBytes = 16
const shownKeyBytes = 200

/** The approximate size of a pair in a transaction, where the key also appears in a comparison. */
function estimateSize({ key, value }: Pair): number {
  return 2 * key.length + value.length + 32
}

/** Splits an import into transactions. Each uses at most half of the request limit, unless it holds a single pair. */
export function splitIntoBatches(pairs: readonly Pair[], maxRequestBytes: number): Pair[][] {
  const batches: Pair[][] = []
  let freeBytes = 0
  for (const pair of pairs) {
    if (estimateSize(pair) > freeBytes || batches.at(-1)?.length === maxBatchKeys) {
      batches.push([])
      freeBytes = maxRequestBytes / 2
    }
    batches.at(-1)?.push(pair)
    freeBytes -= estimateSize(pair)
  }
  return batches
}

/** Names the largest pair of a batch that exceeds the request limit. */
export function describeLargestPair(batch: readonly Pair[]): string {
  const { key, value } = batch.reduce((largest, pair) => (estimateSize(pair) > estimateSize(largest) ? pair : largest))
  return `"${escapeBytes(key.slice(0, shownKeyBytes))}", whose value has ${formatBinarySize(value.length)}`
}

/** @throws Error if the pages exceed the size limit of an export */
export async function collectPages(pages: AsyncIterable<readonly Pair[]>): Promise<Pair[]> {
  const pairs: Pair[] = []
  let bytes = 0
  for await (const page of pages) {
    pairs.push(...page)
    bytes += page.reduce((sum, pair) => sum + estimateSize(pair) + (pair.isLeased ? leasedMarkBytes : 0), 0)
    if (bytes > maxExportBytes) {
      throw new Error(`The export exceeds ${maxExportBytes >> 20} MiB. Export a longer prefix, or save a snapshot.`)
    }
  }
  return pairs
}
