/** Displays a value with line numbers, plus highlighting and folding if it is structured. */
import { ChevronDown } from 'lucide-preact'
import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import { formatQuantity } from '../formats/units.ts'
import { listViews, renderView, type View } from '../formats/views.ts'
import { Button, type ChildrenProps, Empty, ToggleGroup } from './parts.tsx'
import { ScrollBox, useShowMore } from './table.tsx'

/** Longer lines are truncated until the user asks for the rest, because laying out a 1 MB line takes seconds. */
export const lineLengthShown = 2000
/** Longer documents open with their inner levels folded. */
const unfoldedLinesMax = 200

/** Returns the selected view and the buttons for switching it. */
export function useView(...values: Bytes[]): [View, ComponentChildren] {
  const views = useMemo(() => listViews(...values), values)
  const [chosen, choose] = useState<View>()
  const view = views.find((one) => one === chosen) ?? views[0]
  return [view, <ToggleGroup key="view" label="Show as" options={views} value={view} onChange={choose} />]
}

export function LongLine({ text }: { text: string }) {
  const [whole, setWhole] = useState(false)
  if (whole || text.length <= lineLengthShown) return <>{text}</>
  return (
    <>
      {text.slice(0, lineLengthShown).replace(/\p{Surrogate}$/u, '')}{' '}
      <Button onClick={() => setWhole(true)}>Show all {formatQuantity(text.length, 'character')}</Button>
    </>
  )
}

/** Highlights a line of JSON or YAML. */
function ColouredLine({ text }: { text: string }) {
  if (text.length > lineLengthShown) return <LongLine text={text} />
  const [, indent, name, value = '', comma] =
    /^( *(?:- )?)((?:"(?:[^"\\]|\\.)*"|[^\s"]+):(?: |$))?(.*?)(,?)$/s.exec(text) ?? []
  const kind = /^(-?\d+(\.\d+)?|true|false|null)$/.test(value) ? 'literal' : 'string'
  return (
    <>
      {indent}
      <span class="token-name">{name}</span>
      {/^[[\]{}]*$/.test(value) ? value : <span class={`token-${kind}`}>{value}</span>}
      {comma}
    </>
  )
}

function indentOf(line: string): number {
  return line === '' ? Infinity : line.search(/\S|$/)
}

/**
 * Returns the lines not hidden by a fold. A folded line hides the more deeply indented lines after it. `toggled` lists
 * the folds that the user has changed.
 */
function visibleLines(lines: readonly string[], structured: boolean, toggled: readonly number[]) {
  const visible = []
  let hiddenBeyond = Infinity
  for (const [at, text] of lines.entries()) {
    const indent = indentOf(text)
    if (indent > hiddenBeyond) continue
    const folds = structured && indentOf(lines[at + 1] ?? text) > indent
    const foldedAtFirst = text === '  managedFields:' || (lines.length > unfoldedLinesMax && indent === 4)
    const folded = folds && foldedAtFirst !== toggled.includes(at)
    hiddenBeyond = folded ? indent : Infinity
    visible.push({ at, text, folds, folded })
  }
  return visible
}

function Lines({ value, view }: { value: Bytes; view: View }) {
  const structured = view === 'JSON' || view === 'Kubernetes' || view === 'CBOR'
  const lines = useMemo(() => renderView(value, view).split('\n'), [value, view])
  const [toggled, setToggled] = useState<readonly number[]>([])
  const toggle = (at: number) =>
    setToggled(toggled.includes(at) ? toggled.filter((one) => one !== at) : [...toggled, at])
  const [shown, more] = useShowMore(visibleLines(lines, structured, toggled), 500)
  return (
    <ScrollBox label="Value">
      <div class="lines" data-view={view}>
        {shown.map(({ at, text, folds, folded }) => (
          <div key={at} data-line={at + 1} class={folded ? 'folded' : ''}>
            {folds && (
              <button
                type="button"
                class="fold"
                aria-label={`Fold line ${at + 1}`}
                aria-expanded={!folded}
                onClick={() => toggle(at)}
              >
                <ChevronDown />
              </button>
            )}
            {structured ? <ColouredLine text={text} /> : <LongLine text={text} />}
          </div>
        ))}
      </div>
      {more}
    </ScrollBox>
  )
}

/** @param children rendered next to the view selector */
export function Value({ value, children }: ChildrenProps & { value: Bytes }) {
  const [view, choice] = useView(value)
  if (value === '') return <Empty>The value is empty.</Empty>
  return (
    <div class="viewer">
      <div class="row spread">
        {choice}
        {children}
      </div>
      <Lines key={view} value={value} view={view} />
    </div>
  )
}
