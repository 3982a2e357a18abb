/** A slider over the revisions that are not compacted, with their times: people remember when it still worked, not at which revision. */
import { Clock } from 'lucide-preact'
import { type Timeline as Known, routes } from '../../messages.ts'
import { describeRevision, stepsBack } from '../formats/moments.ts'
import { call } from '../server/requests.ts'
import { useInput } from './form.tsx'
import { useLoad } from './load.tsx'
import { Button, Failure } from './parts.tsx'

interface TimelineProps {
  /** Undefined: now. */
  readonly revision: number | undefined
  readonly onChange: (revision: number | undefined) => void
}

const reloadMs = 10_000

function Slider({ known, revision, onChange }: TimelineProps & { known: Known }) {
  const [held, setHeld] = useInput(revision)
  const newest = Math.max(known.revision, revision ?? 0)
  const chosen = ({ valueAsNumber }: HTMLInputElement) => (valueAsNumber === newest ? undefined : valueAsNumber)
  const text = held === undefined ? 'Now' : describeRevision(known, held)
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
      {stepsBack(known).map((step) => (
        <Button key={step.name} kind="quiet" onClick={() => onChange(step.revision)}>
          {step.name}
        </Button>
      ))}
    </>
  )
}

export function Timeline(props: TimelineProps) {
  const { value, error } = useLoad((signal) => call<Known>(routes.timeline, {}, signal), 'timeline', reloadMs)
  return (
    <div class="row timeline">
      <Failure error={error} />
      {value && <Slider known={value} {...props} />}
    </div>
  )
}
