import { compareVersions } from './log-rows.ts'
import { RowChunker, type RowVersion } from './source.ts'

type Run = AsyncIterator<readonly RowVersion[]> | Iterator<readonly RowVersion[]>

interface Cursor {
  readonly run: Run
  readonly rest: Iterator<RowVersion, undefined>
  readonly row: RowVersion
}

/** Merges sorted runs into the newest write of each key, and omits the deleted keys. */
export async function* mergeRuns(
  runs: readonly Run[],
  onOverwritten?: (older: RowVersion, newest: RowVersion) => void,
): AsyncGenerator<RowVersion[]> {
  // Sorted with the next row last. Few tables overlap, so a cursor nearly always returns to the end.
  const cursors: Cursor[] = []
  const advance = (run: Run, rest: Cursor['rest']): boolean => {
    const row = rest.next().value
    if (row === undefined) return false
    cursors.splice(cursors.findLastIndex((other) => compareVersions(other.row, row) > 0) + 1, 0, { run, rest, row })
    return true
  }
  const refill = async (run: Run): Promise<void> => {
    for (let next = await run.next(); !next.done && !advance(run, next.value.values());) next = await run.next()
  }
  for (const run of runs) await refill(run)
  const chunker = new RowChunker()
  let newest: RowVersion | undefined
  for (let cursor = cursors.pop(); cursor !== undefined; cursor = cursors.pop()) {
    const { run, rest, row } = cursor
    if (newest?.key.equals(row.key)) onOverwritten?.(row, newest)
    else {
      newest = row
      if (row.value !== undefined && chunker.add(row)) yield chunker.take()
    }
    if (!advance(run, rest)) await refill(run)
  }
  yield chunker.take()
}
