/**
 * Verifies every block and every row of a closed database, and counts the rows, while reading each table file once.
 *
 * A scan through RocksDB could not replace the check of the blocks (`table.ts`), so it would read all files a second
 * time. This file merges the tables and the logs as a scan does: the newest write of each key decides whether it is a row.
 * A table is opened when the merge reaches its first key, so only the few that overlap are in memory.
 */
import { join } from 'node:path'
import { realFiles } from '../../../../platform/io/real-files.ts'
import type { RowCounter } from '../../applied.ts'
import { findFaultError } from '../../damage.ts'
import { keyspace, spaceOf } from '../../keyspace.ts'
import { unsealValue } from '../../row-envelope.ts'
import { liveLogs } from './log.ts'
import type { Manifest } from './manifest.ts'
import { compareKeys, compareWrites, keySuffixBytes, LogCursor, TableCursor, type WriteCursor } from './row-cursors.ts'

/**
 * Adds the replicated rows to `counts`. The logs must have no hole.
 * @throws Error that names the first damaged file, or the file system's error
 */
export async function verifyRows(
  directory: string,
  manifest: Manifest,
  { counts, signal }: { readonly counts: RowCounter; readonly signal: AbortSignal },
): Promise<void> {
  const logs = liveLogs(await realFiles.list(directory), manifest.firstLiveLog)
  const log = await LogCursor.open(logs.map((name) => join(directory, name)))
  const tables = [...manifest.tables].map(([name, bytes]) => ({
    cursor: new TableCursor(directory, name, bytes),
    firstKey: manifest.smallestKeyOf(name).subarray(0, -keySuffixBytes),
  }))
  const merge = new RowMerge(log, tables, counts)
  try {
    const fault = await findFaultError(() => merge.run(signal))
    signal.throwIfAborted()
    if (fault !== undefined) throw new Error(`${merge.current.name} is damaged: ${fault.message}`, { cause: fault })
  } finally {
    for (const { cursor } of tables) await cursor.close()
  }
}

interface UnopenedTable {
  readonly cursor: WriteCursor
  readonly firstKey: Buffer
}

class RowMerge {
  /** The cursor that is being read. */
  current: WriteCursor
  /** Both lists are sorted with the next one last. */
  readonly #open: WriteCursor[] = []
  readonly #unopened: UnopenedTable[]
  readonly #counts: RowCounter
  #lastKey = Buffer.alloc(0)

  constructor(log: WriteCursor, tables: readonly UnopenedTable[], counts: RowCounter) {
    this.current = log
    this.#unopened = tables.toSorted((a, b) => compareKeys(b.firstKey, a.firstKey))
    this.#counts = counts
  }

  async run(signal: AbortSignal): Promise<void> {
    do {
      signal.throwIfAborted()
      if (await this.current.readNext()) this.#insert(this.current)
    } while (this.#mergeUntilRead())
  }

  /** Returns true if `current` has to read, and false after the last write. */
  #mergeUntilRead(): boolean {
    for (;;) {
      const table = this.#unopened.at(-1)
      const next = this.#open.at(-1)
      if (table !== undefined && (next === undefined || compareKeys(table.firstKey, next.key) <= 0)) {
        this.#unopened.pop()
        this.current = table.cursor
        return true
      }
      if (next === undefined) return false
      this.#open.pop()
      this.current = next
      this.#checkWrite(next)
      if (!next.tryNext()) return true
      this.#insert(next)
    }
  }

  /** Few tables overlap, so a cursor nearly always returns to the end. */
  #insert(cursor: WriteCursor): void {
    const open = this.#open
    let at = open.length
    for (; at > 0 && compareWrites(open[at - 1] as WriteCursor, cursor) < 0; at--)
      open[at] = open[at - 1] as WriteCursor
    open[at] = cursor
  }

  #checkWrite({ key, sealed }: WriteCursor): void {
    const order = compareKeys(key, this.#lastKey)
    if (order === 0) return
    if (order < 0) throw new Error(`the row with key ${key.toString('hex')} is out of order`)
    if (key.length !== this.#lastKey.length) this.#lastKey = Buffer.allocUnsafe(key.length)
    this.#lastKey.set(key)
    if (sealed === undefined) return
    if (unsealValue(key, sealed) === undefined)
      throw new Error(`the row with key ${key.toString('hex')} fails its checksum`)
    const space = spaceOf(key)
    if (space === undefined) throw new Error(`the row with key ${key.toString('hex')} is in no known key space`)
    if (keyspace[space].replicated) this.#counts.add(space, 1)
  }
}
