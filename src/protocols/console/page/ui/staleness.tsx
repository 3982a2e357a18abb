/** Shows whether a screen is current. */
import { escapeName } from '../../../../operations/key-files/bytes.ts'
import { formatClock } from '../formats/units.ts'
import { type Staleness, stalenessStore } from '../server/heartbeat.ts'
import { session } from '../server/requests.ts'
import { Badge, Notice } from './parts.tsx'
import { useStore } from './store.ts'

const problems: Readonly<Record<Staleness['reason'], string>> = {
  silent: 'does not respond',
  noLeader: 'cannot reach a leader',
  diskStalled: 'has a stalled disk',
}

/** Shown above every screen while its member cannot vouch for it. */
export function StalenessNotice() {
  const staleness = useStore(stalenessStore)
  if (staleness === undefined) return null
  const { reason, heardMs } = staleness
  return (
    <section class="staleness" aria-label="Connection" aria-live="polite">
      <Notice tone="bad">
        <b>This page may be outdated.</b> Its member {escapeName(session().memberName)} {problems[reason]}.
        {reason === 'silent' && heardMs !== undefined && ` Its last response arrived at ${formatClock(heardMs)}.`} The
        console of another member may know more.
      </Notice>
    </section>
  )
}

/** For a stream that is connected. */
export function LiveBadge() {
  const isCurrent = useStore(stalenessStore) === undefined
  return (
    <Badge tone={isCurrent ? 'good' : 'warn'}>
      <span class="dot" /> {isCurrent ? 'live' : 'may be outdated'}
    </Badge>
  )
}
