/**
 * A slider over the uncompacted revisions. It shows their times, because users remember times, not revision numbers.
 */
import { Clock } from 'lucide-preact'
import { useRef, useState } from 'preact/hooks'
import { type Timeline as Known, routes } from '../../messages.ts'
import { describeRevision, listTimeShortcuts } from '../formats/moments.ts'
import { call } from '../server/requests.ts'
import { useInput } from './form.tsx'
import { refresh, useLoad } from './load.tsx'
import { Button, Failure } from './parts.tsx'

interface TimelineProps {
  /** Undefined means the current revision. */
  readonly revision: number | undefined
  readonly onChange: (revision: number | undefined) => void
}

function Slider({ known, revision, onChange }: TimelineProps & { known: Known }) {
  const [held, setHeld] = useInput(revision)
  const newest = Math.max(known.revision, revision ?? 0)
  const chosen = ({ valueAsNumber }: HTMLInputElement) => (valueAsNumber === newest ? undefined : valueAsNumber)
  const text = held === undefined ? 'Now. Slide to go back in time.' : describeRevision(known, held)
  return (
    <>
      <input
        type="range"
        aria-label="Go back in time"
        aria-valuetext={text}
        min={known.oldestRevision}
        max={newest}
        value={held ?? newest}
        onInput={(event) => setHeld(chosen(event.currentTarget))}
        onChange={(event) => onChange(chosen(event.currentTarget))}
      />
      <span>
        <Clock /> {text}
      </span>
    </>
  )
}

function StepsBack({ known, onChange }: TimelineProps & { known: Known }) {
  const [error, setError] = useState<Error>()
  // Fetch again, because the page may have been open for hours.
  const go = async (name: string) => {
    setError(undefined)
    const step = listTimeShortcuts(await call<Known>(routes.timeline)).find((each) => each.name === name)
    refresh()
    if (step === undefined) throw new Error(`The revision from ${name} has been compacted.`)
    onChange(step.revision)
  }
  return (
    <>
      {listTimeShortcuts(known).map(({ name }) => (
        <Button key={name} kind="quiet" onClick={() => go(name).catch(setError)}>
          {name}
        </Button>
      ))}
      <Failure error={error} />
    </>
  )
}

export function Timeline(props: TimelineProps) {
  // Writes and compactions move both ends of the range, so reload it when the user hovers over or focuses the slider.
  const [visits, setVisits] = useState(0)
  const visit = () => setVisits(visits + 1)
  const { value: answer, error } = useLoad((signal) => call<Known>(routes.timeline, {}, signal), visits)
  const last = useRef(answer)
  const value = answer ?? last.current
  last.current = value
  return (
    <div class="row timeline" onPointerEnter={visit} onFocusIn={visit}>
      <Failure error={error} />
      {value && <Slider known={value} {...props} />}
      {value && <StepsBack known={value} {...props} />}
    </div>
  )
}
