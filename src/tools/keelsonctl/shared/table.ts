/** Formats a table with borders, centred headers and right-aligned cells. */
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'

export interface Table {
  readonly headers: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

export function formatTable({ headers, rows: texts }: Table): string {
  const rows = texts.map((row) => row.map(escapeForTerminal))
  const titles = headers.map((header) => header.toUpperCase())
  const widths = titles.map((title, column) => {
    return Math.max(width(title), ...rows.map((row) => width(row[column] ?? '')))
  })
  const line = (left: string, middle: string, right: string) =>
    `${left}${widths.map((columns) => '─'.repeat(columns + 2)).join(middle)}${right}\n`
  const cells = (texts: readonly string[], place: (text: string, columns: number) => string) =>
    `│${widths.map((columns, column) => ` ${place(texts[column] ?? '', columns)} `).join('│')}│\n`
  const top = line('┌', '┬', '┐') + cells(titles, centred)
  const body = rows.map((row) => cells(row, alignRight)).join('')
  return top + (rows.length > 0 ? line('├', '┼', '┤') : '') + body + line('└', '┴', '┘')
}

/** Formats a table without borders and with left-aligned cells, for printing several tables in a row. */
export function formatColumns({ headers, rows }: Table): string {
  const lines = [headers.map((header) => header.toUpperCase()), ...rows.map((row) => row.map(escapeForTerminal))]
  const widths = headers.map((_, column) => Math.max(...lines.map((cells) => width(cells[column] ?? ''))))
  const padded = (text: string, column: number) => text + ' '.repeat((widths[column] ?? 0) - width(text) + 2)
  return lines.map((cells) => `${cells.map(padded).join('').trimEnd()}\n`).join('')
}

function alignRight(text: string, columns: number): string {
  return ' '.repeat(columns - width(text)) + text
}

function centred(text: string, columns: number): string {
  const spare = columns - width(text)
  const left = Math.floor(spare / 2)
  return ' '.repeat(left) + text + ' '.repeat(spare - left)
}

/** The display width of a string. East Asian wide characters take two columns. */
function width(text: string): number {
  let columns = 0
  for (const rune of text)
    columns += /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60]/.test(rune) ? 2 : 1
  return columns
}
