/** Passes the rows of a benchmark's tables to `npm run bench -- release`, through a file with a line of JSON for each row. */
import { appendFileSync, readFileSync } from 'node:fs'

/** The environment variable that names the file. Without it, nothing is recorded. */
export const tablesVariable = 'KEELSON_BENCH_TABLES'

export interface RecordedTable {
  readonly heading: string
  readonly titles: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

interface RecordedRow extends Omit<RecordedTable, 'rows'> {
  readonly cells: readonly string[]
}

export function recordRow(row: RecordedRow): void {
  const file = process.env[tablesVariable]
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(row)}\n`)
}

/** Rows with the same heading and titles form one table. */
export function readTables(file: string): RecordedTable[] {
  const tables = new Map<string, RecordedTable>()
  for (const line of readFileSync(file, 'utf8').split('\n').filter(Boolean)) {
    const { heading, titles, cells }: RecordedRow = JSON.parse(line)
    const key = JSON.stringify([heading, titles])
    tables.set(key, { heading, titles, rows: [...(tables.get(key)?.rows ?? []), cells] })
  }
  return [...tables.values()]
}
