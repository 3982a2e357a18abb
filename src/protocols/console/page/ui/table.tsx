import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { formatCount } from '../formats/units.ts'
import { Button, type ChildrenProps, Empty } from './parts.tsx'

/** A scrollable box that also works with the keyboard. */
export function ScrollBox({ label, children }: ChildrenProps & { label: string }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the arrow keys scroll only what has the focus
    <section class="scroll" aria-label={label} tabIndex={0}>
      {children}
    </section>
  )
}

/** Returns the first items of a long list, and a button that shows more. */
export function useShowMore<T>(all: readonly T[], step: number): [readonly T[], ComponentChildren] {
  const [count, setCount] = useState(step)
  const more = all.length > count && (
    <p class="more">
      <Button onClick={() => setCount(count * 2)}>Show more ({formatCount(all.length - count)} left)</Button>
    </p>
  )
  return [all.slice(0, count), more]
}

interface TableProps<T> {
  readonly label: string
  readonly rows: readonly T[]
  /** Cell renderers keyed by column heading. The `Actions` heading is visible only to screen readers. */
  readonly columns: Readonly<Record<string, (row: T) => ComponentChildren>>
  /** Numeric columns, which are right-aligned. */
  readonly figures?: readonly string[]
  readonly empty: string
  /** For rows that change their order, so that the focus and a click stay with their row. */
  readonly rowKey?: (row: T) => string
}

export function Table<T>({ label, rows, columns, figures, empty, rowKey }: TableProps<T>) {
  const [shown, more] = useShowMore(rows, 200)
  const classOf = (name: string) => (figures?.includes(name) ? 'figure' : undefined)
  if (rows.length === 0) return <Empty>{empty}</Empty>
  return (
    <ScrollBox label={label}>
      <table class="table">
        <thead>
          <tr>
            {Object.keys(columns).map((name) => (
              <th key={name} class={classOf(name)}>
                {name === 'Actions' ? <span class="unseen">{name}</span> : name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {shown.map((row, i) => (
            <tr key={rowKey?.(row) ?? i}>
              {Object.entries(columns).map(([name, cell]) => (
                <td key={name} class={classOf(name)} data-column={name}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </ScrollBox>
  )
}
