/** Replaces the rows of the table that begins with `header` in a handwritten page. A blank line must follow the table. */
export function replaceTable(page: string, header: string, rows: readonly string[]): string {
  const start = page.indexOf(header)
  if (start < 0) throw new Error(`the page has no table with the header ${JSON.stringify(header)}`)
  return `${page.slice(0, start)}${header}${rows.join('\n')}${page.slice(page.indexOf('\n\n', start))}`
}
