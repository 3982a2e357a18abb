/** Two values side by side, with the differences marked. */
import { Fragment } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import {
  type DiffLine,
  type DiffRow,
  differs,
  findManagedFields,
  markChangedWords,
  sideBySide,
} from '../formats/differences.ts'
import { formatQuantity } from '../formats/units.ts'
import { renderView } from '../formats/views.ts'
import { Button } from './parts.tsx'
import { ScrollBox, useShowMore } from './table.tsx'
import { LongLine, lineLengthShown, useView } from './value.tsx'

export interface ComparisonSide {
  readonly title: string
  readonly value: Bytes
}

const contextLines = 8

function Cell({
  line,
  other,
  mark: Mark,
}: {
  line: DiffLine | undefined
  other: DiffLine | undefined
  mark: 'del' | 'ins'
}) {
  if (line === undefined) return <td class="absent" />
  const changed = line.text !== other?.text
  const byWords = changed && other !== undefined && Math.max(line.text.length, other.text.length) <= lineLengthShown
  const segments = byWords ? markChangedWords(line.text, other.text) : [{ text: line.text, changed }]
  return (
    <td data-line={line.number} class={changed ? Mark : ''}>
      {segments.map((segment, i) => {
        const text = <LongLine key={i} text={segment.text} />
        return segment.changed ? <Mark key={i}>{text}</Mark> : text
      })}
    </td>
  )
}

function isNearChange(rows: readonly DiffRow[], at: number): boolean {
  return rows.slice(Math.max(0, at - contextLines), at + contextLines + 1).some(differs)
}

function summaryOf(rows: readonly DiffRow[], sameBytes: boolean): string {
  const count = rows.filter(differs).length
  if (count > 0) return `${formatQuantity(count, 'line')} changed`
  return sameBytes ? 'The values are the same' : 'The bytes differ, but not in this view'
}

export function Comparison({ before, after }: { before: ComparisonSide; after: ComparisonSide }) {
  const [view, choice] = useView(before.value, after.value)
  const rows = useMemo(
    () => sideBySide(renderView(before.value, view), renderView(after.value, view)),
    [before.value, after.value, view],
  )
  const [whole, setWhole] = useState(false)
  const [showsManaged, setShowsManaged] = useState(false)
  const folded = useMemo(() => (showsManaged ? new Set<number>() : findManagedFields(rows)), [rows, showsManaged])
  const unfolded = useMemo(() => [...rows.entries()].filter(([at]) => !folded.has(at)), [rows, folded])
  const wanted = useMemo(() => {
    const visible = unfolded.map(([, row]) => row)
    return unfolded.filter((_, i) => whole || isNearChange(visible, i))
  }, [unfolded, whole])
  const foldedChanges = rows.filter((row, at) => folded.has(at) && differs(row)).length
  const [shown, more] = useShowMore(wanted, 300)
  return (
    <div class="viewer">
      <div class="row spread">
        {choice}
        {wanted.length < unfolded.length && (
          <Button kind="quiet" onClick={() => setWhole(true)}>
            Show {formatQuantity(unfolded.length - wanted.length, 'unchanged line')}
          </Button>
        )}
        {folded.size > 0 && (
          <Button kind="quiet" onClick={() => setShowsManaged(true)}>
            Show managedFields{foldedChanges > 0 && ` (${formatQuantity(foldedChanges, 'changed line')})`}
          </Button>
        )}
        <span class="muted">{summaryOf(rows, before.value === after.value)}</span>
      </div>
      <ScrollBox label="Differences">
        <table class="comparison">
          <thead>
            <tr>
              <th>{before.title}</th>
              <th>{after.title}</th>
            </tr>
          </thead>
          <tbody>
            {shown.map(([at, { left, right }], i) => (
              <Fragment key={at}>
                {at > (shown[i - 1]?.[0] ?? -1) + 1 && (
                  <tr>
                    <td class="absent" colSpan={2}>
                      ⋯
                    </td>
                  </tr>
                )}
                <tr>
                  <Cell line={left} other={right} mark="del" />
                  <Cell line={right} other={left} mark="ins" />
                </tr>
              </Fragment>
            ))}
          </tbody>
        </table>
        {more}
      </ScrollBox>
    </div>
  )
}
