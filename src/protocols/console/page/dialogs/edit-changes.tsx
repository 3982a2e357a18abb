/** The parts of an edit's preview that list its changes, and the keys that it skips. */
import { GitCompareArrows } from 'lucide-preact'
import { useState } from 'preact/hooks'
import { Action, type Change, isWrite, type Revert } from '../../../../operations/edits/model.ts'
import { trimSplitStart } from '../formats/cut.ts'
import { formatCount, formatQuantity } from '../formats/units.ts'
import { toBytes } from '../server/edits.ts'
import { Badge, Button, Excerpt, KeyText, Notice } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'
import { Difference, type PlannedChange } from './difference.tsx'

/** The skipped keys that the user has added to a revert. */
export type Inclusions = Pick<Revert, 'includeLeased' | 'dropEndedLeases' | 'overwriteLaterWrites'>

type SkipReason = 'later write' | 'released lock' | 'live lease' | 'lease ended'

const actions = [
  { action: Action.Create, name: 'create', tone: 'good' },
  { action: Action.Update, name: 'update', tone: 'warn' },
  { action: Action.Delete, name: 'delete', tone: 'bad' },
  { action: Action.Skip, name: 'skip', tone: 'plain' },
] as const

function excerpt(value: Uint8Array, size: number, offset: number) {
  return (
    <>
      {offset > 0 && <span class="muted">…</span>}
      <Excerpt value={offset > 0 ? trimSplitStart(toBytes(value)) : toBytes(value)} size={size} />
    </>
  )
}

function findSkipReason({ isLaterWrite, hasLiveLease, isReleasedLock }: Change): SkipReason {
  if (isLaterWrite) return 'later write'
  if (isReleasedLock) return 'released lock'
  return hasLiveLease ? 'live lease' : 'lease ended'
}

function ActionBadge({ change }: { change: Change }) {
  const { name, tone } = actions.find(({ action }) => action === change.action) ?? actions[3]
  return <Badge tone={tone}>{isWrite(change) ? name : `skip: ${findSkipReason(change)}`}</Badge>
}

export function Changes({ changes, unchanged }: { changes: readonly PlannedChange[]; unchanged: number }) {
  const [chosenKey, choose] = useState<string>()
  const compared = changes.find(({ key, action }) =>
    chosenKey === undefined ? action === Action.Update : key === chosenKey,
  )
  return (
    <>
      <p class="row">
        {actions.map(({ action, name, tone }) => {
          const count = changes.filter((change) => change.action === action).length
          return (
            count > 0 && (
              <Badge key={name} tone={tone}>
                {formatCount(count)} to {name}
              </Badge>
            )
          )
        })}
        <Badge>{formatCount(unchanged)} unchanged</Badge>
      </p>
      <Table
        label="Changes"
        rows={changes}
        empty="There is nothing to change."
        columns={{
          Change: (change) => <ActionBadge change={change} />,
          Key: ({ key }) => <KeyText bytes={key} />,
          Now: (change) => excerpt(change.before, change.beforeBytes, change.offset),
          Afterwards: (change) =>
            isWrite(change) ? (
              excerpt(change.after, change.afterBytes, change.offset)
            ) : (
              <span class="muted">stays as it is</span>
            ),
          Actions: (change) =>
            isWrite(change) && (
              <Button
                kind="quiet"
                icon={GitCompareArrows}
                label="Show the difference"
                onClick={() => choose(change.key)}
              />
            ),
        }}
      />
      {compared && <Difference change={compared} />}
    </>
  )
}

export function SkippedKeys({
  changes,
  onInclude,
}: {
  changes: readonly Change[]
  onInclude: (more: Inclusions) => void
}) {
  const reasons = changes.filter((change) => !isWrite(change)).map(findSkipReason)
  const count = (reason: SkipReason): number => reasons.filter((each) => each === reason).length
  const later = count('later write')
  const held = count('live lease')
  const released = count('released lock')
  const ended = count('lease ended')
  return (
    <>
      {later > 0 && (
        <Notice>
          <p>This keeps the later writes to {formatQuantity(later, 'key')}. The list below starts with them.</p>
          <Button onClick={() => onInclude({ overwriteLaterWrites: true })}>Discard the later writes too</Button>
        </Notice>
      )}
      {held > 0 && (
        <Notice>
          <p>
            This skips {formatQuantity(held, 'key')} with a live lease, such as a held lock or a running service's
            registration.
          </p>
          <Button onClick={() => onInclude({ includeLeased: true })}>
            Include keys with a live lease{released > 0 && ' and released locks'}
          </Button>
        </Notice>
      )}
      {released > 0 && (
        <Notice>
          <p>
            This skips {formatQuantity(released, 'key')} of a released lock or a resigned leader. Other clients would
            wait behind such a key, and its former owner would not delete it.
          </p>
          {held === 0 && <Button onClick={() => onInclude({ includeLeased: true })}>Include released locks</Button>}
        </Notice>
      )}
      {ended > 0 && (
        <Notice>
          <p>
            This skips {formatQuantity(ended, 'key')} whose lease has ended. Without a lease, such a key never expires.
          </p>
          <Button onClick={() => onInclude({ dropEndedLeases: true })}>Restore them without a lease</Button>
        </Notice>
      )}
    </>
  )
}
