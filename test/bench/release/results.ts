/** The measured tables of the sections. `results` holds the published ones, in a file for each section. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { RecordedTable } from '../../support/recorded-tables.ts'

export const publishedDirectory = join(import.meta.dirname, 'results')

export interface Result {
  readonly commands: readonly string[]
  readonly version: string
  readonly commit: string
  readonly node: string
  readonly machine: string
  readonly seconds: number
  readonly tables: readonly RecordedTable[]
}

/** Returns the results by the name of their section. */
export function readResults(directory: string = publishedDirectory): Map<string, Result> {
  const files = existsSync(directory) ? readdirSync(directory).filter((name) => name.endsWith('.json')) : []
  return new Map(
    files.map((name) => [basename(name, '.json'), JSON.parse(readFileSync(join(directory, name), 'utf8'))]),
  )
}
