/** Splits an input line into words at whitespace. `"…"` supports Go's escapes, and `'…'` is literal. */
import { unquote } from '../../../platform/command-line/go-text.ts'

/** @throws Error for an unterminated quote or an escape that Go does not support */
export function splitWords(line: string): string[] {
  const words: string[] = []
  let rest = line.trim()
  while (rest !== '') {
    const match = /^(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([^\s"']\S*))(?=\s|$)/.exec(rest)
    if (match === null) throw new Error(`cannot read ${rest}`)
    const [whole, double, single, bare] = match
    words.push(double === undefined ? (single ?? bare ?? '') : unquote(double).toString())
    rest = rest.slice(whole.length).trimStart()
  }
  return words
}
