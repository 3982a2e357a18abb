/**
 * Scans revision rows by reading several parts concurrently and returning them in order.
 *
 * A single scan has one read in flight, and each read costs two trips between the event loop and the thread pool.
 * Without read-ahead, the event loop is idle a third of the time while indexing a million rows.
 */
import { RowCounter, readApplied } from '../../../storage/engine/applied.ts'
import type { Engine, KeyRange, Row } from '../../../storage/engine/engine.ts'
import { parseRevisionKey, revisionRange, spaceRange } from '../../../storage/engine/keyspace.ts'
import type { RevisionSource } from './restore.ts'

/** Approximate rows per part, assuming that rows are spread evenly over revisions. */
const partRows = 4000
/** Parts read concurrently: enough to keep two cores busy. */
const concurrentParts = 3
/**
 * One count advances by only a thousand rows per event loop iteration, which is slower than loading the index
 * checkpoint. Several counts therefore run concurrently.
 */
const concurrentCounts = 4
/** Maximum chunks buffered per part. The rest is read on demand. */
const chunksAhead = 32

/**
 * Wraps the engine in a source that reads ahead within one range of revisions. The engine must not be written to during
 * the scan.
 * @param rows the approximate number of rows in that range; defaults to the total in the applied record
 */
export async function withReadAhead(
  engine: Engine,
  revisions = spaceRange('revisions'),
  rows?: number,
): Promise<RevisionSource> {
  const expected = rows ?? new RowCounter((await readApplied(engine))?.rows).of('revisions')
  const parts = await splitRange(engine, revisions, Math.ceil(expected / partRows))
  return {
    scan: (range) => (range.from.equals(revisions.from) ? inOrder(engine, parts) : engine.scan(range)),
  }
}

/** Counts the revision rows in several parts concurrently. The engine must not be written to in the meantime. */
export async function countRevisionRows(engine: Engine): Promise<number> {
  const parts = await splitRange(engine, spaceRange('revisions'), concurrentCounts)
  const counts = await Promise.all(parts.map((part) => engine.count(part)))
  return counts.reduce((sum, count) => sum + count, 0)
}

/** Splits `whole` into ranges with equal numbers of revisions. */
export async function splitRange(
  engine: Pick<Engine, 'scan'>,
  whole: KeyRange,
  count: number,
): Promise<readonly KeyRange[]> {
  if (count < 2) return [whole]
  const first = await findBoundaryRevision(engine, whole, false)
  const last = await findBoundaryRevision(engine, whole, true)
  if (first === undefined || last === undefined) return [whole]
  const step = Math.max(1, Math.ceil((last - first + 1) / count))
  const parts: KeyRange[] = []
  for (let from = first; from <= last; from += step) parts.push(revisionRange(from, Math.min(from + step, last + 1)))
  return parts
}

async function findBoundaryRevision(
  engine: Pick<Engine, 'scan'>,
  range: KeyRange,
  reverse: boolean,
): Promise<number | undefined> {
  for await (const rows of engine.scan({ ...range, reverse, chunkEntries: 1 })) {
    const [row] = rows
    if (row !== undefined) return parseRevisionKey(row.key).main
  }
  return undefined
}

async function* inOrder(engine: Engine, parts: readonly KeyRange[]): AsyncGenerator<readonly Row[], void, undefined> {
  const open: PrefetchingScan[] = []
  const rest = parts.values()
  try {
    for (;;) {
      while (open.length < concurrentParts) {
        const part = rest.next()
        if (part.done === true) break
        open.push(new PrefetchingScan(engine.scan(part.value)))
      }
      const first = open[0]
      if (first === undefined) return
      yield* first.chunks()
      open.shift()
    }
  } finally {
    await Promise.all(open.map((reading) => reading.end()))
  }
}

/** A scan that prefetches its chunks. */
class PrefetchingScan {
  readonly #scan: AsyncIterator<readonly Row[]>
  readonly #prefetched: Promise<IteratorResult<readonly Row[]>>[] = []

  constructor(scan: AsyncIterable<readonly Row[]>) {
    this.#scan = scan[Symbol.asyncIterator]()
    while (this.#prefetched.length < chunksAhead) this.#prefetch()
  }

  async *chunks(): AsyncGenerator<readonly Row[], void, undefined> {
    for (let next = this.#prefetched.shift(); next !== undefined; next = this.#prefetched.shift()) {
      const chunk = await next
      if (chunk.done === true) return
      this.#prefetch()
      yield chunk.value
    }
  }

  /** Resolves when no read is in flight. */
  async end(): Promise<void> {
    await this.#scan.return?.()
  }

  #prefetch(): void {
    const next = this.#scan.next()
    // The error is thrown when the consumer reaches this chunk, if it ever does.
    next.catch(() => undefined)
    this.#prefetched.push(next)
  }
}
