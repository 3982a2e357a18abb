/** The last step of restore, undo, copy, rename and import: lists the changes, then applies exactly those. */

import { GitCompareArrows } from 'lucide-preact'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { type Bytes, escapeBytes } from '../../../../operations/key-files/bytes.ts'
import type { Base64, Edit } from '../../messages.ts'
import { formatCount, formatQuantity } from '../formats/units.ts'
import { applyEdits, type Batch, describeHazard, isWrite, previewEdits, resumeAdvice } from '../server/edits.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { Badge, Button, Excerpt, KeyText, Notice } from '../ui/parts.tsx'
import { PreviewDialog, type PreviewView } from '../ui/preview-dialog.tsx'
import { Table } from '../ui/table.tsx'
import { useWriteStatus } from '../ui/write-status.tsx'
import { Difference, type PlannedChange } from './difference.tsx'

export interface Plan {
  /** The name that the user must type to confirm overwriting or deleting keys. */
  readonly name: Bytes
  /** Each edit is one transaction, except that a batched edit takes as many as it needs. */
  readonly edits: readonly Edit[]
  /** The URL to navigate to afterwards. */
  readonly next?: string
  /** Says what the edits leave out. */
  readonly omission?: ComponentChildren
}

interface Preview extends Plan {
  readonly batches: readonly Batch[]
}

/** The keys with a lease that the user has added to a revert. */
interface LeaseChoices {
  readonly include_leased?: true
  readonly drop_ended_leases?: true
}

type SkipReason = 'released lock' | 'live lease' | 'lease ended'

const tones = { CREATE: 'good', UPDATE: 'warn', DELETE: 'bad', SKIP: 'plain' } as const

/** The confirmation text: the key or prefix, or its last 80 bytes if it is longer. */
export function confirmationText(key: Bytes): string {
  return escapeBytes(key.slice(-80)) || 'all keys'
}

function excerpt(value: Base64 | undefined, size = 0, offset = 0) {
  return (
    <>
      {offset > 0 && <span class="muted">…</span>}
      <Excerpt value={decodeBase64(value)} size={size} />
    </>
  )
}

function findSkipReason({ has_live_lease, is_released_lock }: PlannedChange): SkipReason {
  if (is_released_lock) return 'released lock'
  return has_live_lease ? 'live lease' : 'lease ended'
}

function Changes({ changes, unchanged }: { changes: readonly PlannedChange[]; unchanged: number }) {
  const [chosenKey, choose] = useState<Base64>()
  const compared = changes.find(({ key, action }) =>
    chosenKey === undefined ? action === 'UPDATE' : key === chosenKey,
  )
  return (
    <>
      <p class="row">
        {Object.entries(tones).map(([action, tone]) => {
          const count = changes.filter((change) => change.action === action).length
          return (
            count > 0 && (
              <Badge key={action} tone={tone}>
                {formatCount(count)} to {action.toLowerCase()}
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
          Change: (change) => (
            <Badge tone={tones[change.action]}>
              {isWrite(change) ? change.action.toLowerCase() : `skip: ${findSkipReason(change)}`}
            </Badge>
          ),
          Key: ({ key }) => <KeyText bytes={decodeBase64(key)} />,
          Now: (change) => excerpt(change.before, change.before_bytes, change.offset),
          Afterwards: (change) => excerpt(change.after, change.after_bytes, change.offset),
          Actions: ({ key }) => (
            <Button kind="quiet" icon={GitCompareArrows} label="Show the difference" onClick={() => choose(key)} />
          ),
        }}
      />
      {compared && <Difference change={compared} />}
    </>
  )
}

function SkippedKeys({
  changes,
  onInclude,
}: {
  changes: readonly PlannedChange[]
  onInclude: (choice: LeaseChoices) => void
}) {
  const reasons = changes.filter((change) => !isWrite(change)).map(findSkipReason)
  const count = (reason: SkipReason): number => reasons.filter((each) => each === reason).length
  const held = count('live lease')
  const released = count('released lock')
  const ended = count('lease ended')
  return (
    <>
      {held > 0 && (
        <Notice>
          <p>
            This skips {formatQuantity(held, 'key')} with a live lease, such as a held lock or a running service's
            registration.
          </p>
          <Button onClick={() => onInclude({ include_leased: true })}>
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
          {held === 0 && <Button onClick={() => onInclude({ include_leased: true })}>Include released locks</Button>}
        </Notice>
      )}
      {ended > 0 && (
        <Notice>
          <p>
            This skips {formatQuantity(ended, 'key')} whose lease has ended. Without a lease, such a key never expires.
          </p>
          <Button onClick={() => onInclude({ drop_ended_leases: true })}>Restore them without a lease</Button>
        </Notice>
      )}
    </>
  )
}

function Atomicity({ batches }: { batches: readonly Batch[] }) {
  const writing = batches.filter(({ preview }) => preview.changes?.some(isWrite))
  if (writing.length === 1)
    return (
      <p class="muted">This is one transaction. It is rejected if any of these keys has changed since this preview.</p>
    )
  return (
    <Notice tone="warn">
      This is too large for one transaction, and is applied as {writing.length}, one after another. Closing this page
      interrupts them.{' '}
      {writing.some(({ edit }) => 'rename' in edit) && 'Each key then has either its old or its new name. '}
      {resumeAdvice}
    </Notice>
  )
}

function listChanges(batches: readonly Batch[]): PlannedChange[] {
  return batches.flatMap(({ edit, preview }) => {
    const revision = int64ToNumber(preview.header.revision)
    return preview.changes?.map((change) => ({ ...change, edit, revision })) ?? []
  })
}

async function loadPreview(plan: Plan, choices: LeaseChoices, signal: AbortSignal): Promise<Preview> {
  const edits = plan.edits.map((edit) => ('revert' in edit ? { revert: { ...edit.revert, ...choices } } : edit))
  return { ...plan, batches: await previewEdits(edits, signal) }
}

interface EditDialogProps {
  readonly title: string
  /** Called for each preview. */
  readonly plan: (signal: AbortSignal) => Plan | Promise<Plan>
  readonly initial?: Preview
}

export function EditDialog({ title, plan, initial }: EditDialogProps) {
  const [choices, setChoices] = useState<LeaseChoices>({})
  const { status, run } = useWriteStatus()
  const show = ({ name, next, omission, batches }: Preview): PreviewView => {
    const changes = listChanges(batches)
    const writes = changes.filter(isWrite)
    const refusal = describeHazard(batches)
    const canApply = writes.length > 0 && refusal === undefined
    const unchanged = batches.reduce((sum, { preview }) => sum + int64ToNumber(preview.unchanged), 0)
    return {
      action: canApply ? `Apply ${formatQuantity(writes.length, 'change')}` : undefined,
      confirm: writes.some(({ action }) => action !== 'CREATE') ? confirmationText(name) : undefined,
      status,
      work: async (_, closed) => {
        await run(closed, (context) => applyEdits(batches, context))
        if (next !== undefined && !closed.aborted) location.assign(next)
        return `Changed ${formatQuantity(writes.length, 'key')}.`
      },
      body: (
        <>
          {refusal !== undefined && <Notice tone="bad">{refusal}</Notice>}
          {omission && <Notice tone="warn">{omission}</Notice>}
          <SkippedKeys changes={changes} onInclude={(choice) => setChoices({ ...choices, ...choice })} />
          {canApply && <Atomicity batches={batches} />}
          <Changes changes={changes} unchanged={unchanged} />
        </>
      ),
    }
  }
  const load = async (signal: AbortSignal) => loadPreview(await plan(signal), choices, signal)
  return (
    <PreviewDialog wide title={title} load={load} inputs={choices} initial={initial}>
      {show}
    </PreviewDialog>
  )
}

/** For a form: loads the first preview and returns its dialog, so that an error leaves the form open. */
export async function preview(title: string, plan: Plan, signal: AbortSignal) {
  return <EditDialog title={title} plan={() => plan} initial={await loadPreview(plan, {}, signal)} />
}
