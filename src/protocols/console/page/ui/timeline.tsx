/** A slider over the uncompacted revisions. It shows their times, which users remember better than revisions. */
import { Clock } from 'lucide-preact'
import { useRef, useState } from 'preact/hooks'
import { routes, type Timeline as TimelineData } from '../../messages.ts'
import { describeRevision, listTimeShortcuts } from '../formats/revision-times.ts'
import { call } from '../server/requests.ts'
import { useInput } from './form.tsx'
import { refresh, useLoad } from './load.tsx'
import { Button, Failure } from './parts.tsx'

interface TimelineProps {
  /** Undefined means the current revision. */
  readonly revision: number | undefined
  readonly onChange: (revision: number | undefined) => void
}

function Slider({ timeline, revision, onChange }: TimelineProps & { timeline: TimelineData }) {
  const [sliderRevision, setSliderRevision] = useInput(revision)
  const newest = Math.max(timeline.revision, revision ?? 0)
  const chosen = ({ valueAsNumber }: HTMLInputElement) => (valueAsNumber === newest ? undefined : valueAsNumber)
  const text =
    sliderRevision === undefined ? 'Now. Slide to go back in time.' : describeRevision(timeline, sliderRevision)
  return (
    <>
      <input
        type="range"
        aria-label="Go back in time"
        aria-valuetext={text}
        min={timeline.oldestRevision}
        max={newest}
        value={sliderRevision ?? newest}
        onInput={(event) => setSliderRevision(chosen(event.currentTarget))}
        onChange={(event) => onChange(chosen(event.currentTarget))}
      />
      <span>
        <Clock /> {text}
      </span>
    </>
  )
}

function TimeShortcuts({ timeline, onChange }: TimelineProps & { timeline: TimelineData }) {
  const [error, setError] = useState<Error>()
  // Fetch the timeline again, because the page may have been open for hours.
  const go = async (name: string) => {
    setError(undefined)
    const step = listTimeShortcuts(await call<TimelineData>(routes.timeline)).find((each) => each.name === name)
    refresh()
    if (step === undefined) throw new Error(`The revision from ${name} has been compacted.`)
    onChange(step.revision)
  }
  return (
    <>
      {listTimeShortcuts(timeline).map(({ name }) => (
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
  const { value: loaded, error } = useLoad((signal) => call<TimelineData>(routes.timeline, {}, signal), visits)
  const last = useRef(loaded)
  const value = loaded ?? last.current
  last.current = value
  return (
    <div class="row timeline" onPointerEnter={visit} onFocusIn={visit}>
      <Failure error={error} />
      {value && <Slider timeline={value} {...props} />}
      {value && <TimeShortcuts timeline={value} {...props} />}
    </div>
  )
}
