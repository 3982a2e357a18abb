/** Renders the table of exit codes in docs/guides/operations.md, from the text of `keelson --help`. */
import { exitCodeHelp } from '../src/rules/exit-codes.ts'
import { replaceTable } from './replace-table.ts'

const header = '| Code | Meaning | Remedy |\n|---|---|---|\n'

export function withExitCodes(page: string): string {
  const rows = Object.entries(exitCodeHelp).map(([code, { meaning, remedy = 'None.' }]) =>
    `| ${code} | ${meaning} | ${remedy} |`.replaceAll(/--[a-z-]+/g, '`$&`'),
  )
  return replaceTable(page, header, rows)
}
