/** Side-by-side diff: pairs up the lines of two texts and finds the changed words in each pair. */
import { diffArrays, diffWordsWithSpace } from 'diff'

export interface DiffLine {
  readonly number: number
  readonly text: string
}
export interface DiffRow {
  readonly left: DiffLine | undefined
  readonly right: DiffLine | undefined
}
export interface DiffSegment {
  readonly text: string
  readonly changed: boolean
}

/**
 * Diffing is quadratic in the number of edits. Beyond these limits, lines are paired in order and a whole line is
 * marked as changed.
 */
const lineEditsMax = 1000
const wordEditsMax = 60

function linesOf(text: string): DiffLine[] {
  return text === '' ? [] : text.split('\n').map((line, i) => ({ number: i + 1, text: line }))
}

export function differs({ left, right }: DiffRow): boolean {
  return left?.text !== right?.text
}

export function sideBySide(before: string, after: string): DiffRow[] {
  const left = linesOf(before)
  const right = linesOf(after)
  const changes = diffArrays(left, right, { comparator: (a, b) => a.text === b.text, maxEditLength: lineEditsMax })
  const rows: DiffRow[] = []
  const pair = (lefts: readonly DiffLine[], rights: readonly DiffLine[]) => {
    for (let i = 0; i < Math.max(lefts.length, rights.length); i++) rows.push({ left: lefts[i], right: rights[i] })
  }
  const pending = { removed: 0, added: 0 }
  for (const { added, removed, count } of changes ?? []) {
    if (removed || added) {
      pending[removed ? 'removed' : 'added'] += count
      continue
    }
    pair(left.splice(0, pending.removed), right.splice(0, pending.added))
    pair(left.splice(0, count), right.splice(0, count))
    pending.removed = pending.added = 0
  }
  pair(left, right)
  return rows
}

/** Splits `text` into segments and marks those that `other` lacks. */
export function markChangedWords(text: string, other: string): DiffSegment[] {
  const changes = diffWordsWithSpace(text, other, { maxEditLength: wordEditsMax })
  if (changes === undefined) return [{ text, changed: true }]
  return changes.filter(({ added }) => !added).map(({ value, removed }) => ({ text: value, changed: removed }))
}

/**
 * Returns the positions of the rows within `metadata.managedFields`, in YAML or JSON. The API server rewrites that field with most
 * updates, and it precedes the fields that the update was about.
 */
export function findManagedFields(rows: readonly DiffRow[]): Set<number> {
  const found = new Set<number>()
  for (const side of ['left', 'right'] as const) {
    let nested: string | undefined
    for (const [at, { [side]: line }] of rows.entries()) {
      if (line === undefined) continue
      if (nested !== undefined && line.text.startsWith(nested)) found.add(at)
      else nested = managedFieldsStarts.get(line.text)
    }
  }
  return found
}

/** The field's first line, and the indentation of its content. */
const managedFieldsStarts = new Map([
  ['  managedFields:', ' '.repeat(4)],
  ['    "managedFields": [', ' '.repeat(6)],
])
