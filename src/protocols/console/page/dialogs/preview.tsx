/** The last step of restore, undo, copy, rename and import: lists the changes, then applies exactly those. */

import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { type Batch, previewBatches, writeBatches } from '../../../../operations/edits/batches.ts'
import { countKeys } from '../../../../operations/edits/executor.ts'
import { findHazard } from '../../../../operations/edits/hazard.ts'
import { describeLosses, needsAttention } from '../../../../operations/edits/losses.ts'
import { Action, type Edit } from '../../../../operations/edits/model.ts'
import { type Bytes, escapeBytes } from '../../../../operations/key-files/bytes.ts'
import { takeEnd } from '../formats/cut.ts'
import { formatCount, formatQuantity } from '../formats/units.ts'
import { connectCluster } from '../server/edits.ts'
import { createCaller, type WriteContext } from '../server/outcome.ts'
import { Notice } from '../ui/parts.tsx'
import { PreviewDialog, type PreviewView } from '../ui/preview-dialog.tsx'
import { useWriteStatus } from '../ui/write-status.tsx'
import type { PlannedChange } from './difference.tsx'
import { Changes, type Inclusions, SkippedKeys } from './edit-changes.tsx'
import { reportEdit } from './edit-result.tsx'

export interface Plan {
  /** The name that the user must type to confirm overwriting or deleting keys. */
  readonly name: Bytes
  /** They are of one kind. Only an import has several. */
  readonly edits: readonly Edit[]
  /** The URL to navigate to afterwards. */
  readonly next?: string
  /** Says what the edits cover. */
  readonly scope?: string
  /** Warns of what the edits leave out. */
  readonly omission?: ComponentChildren
}

interface Preview extends Plan {
  readonly batches: readonly Batch[]
  /** Those that need attention come first. */
  readonly changes: readonly PlannedChange[]
  readonly losses: readonly string[]
  readonly refusal: string | undefined
}

const guarantees = {
  revert: 'It is rejected if any of these keys has changed since this preview.',
  import: 'It is rejected if any of these keys has changed since this preview.',
  copy: 'It copies the values of this preview, and overwrites no key that has been written since.',
  rename:
    'It moves these keys with their current values, and overwrites no key that has been written since this preview.',
}

/** The confirmation text: the key or prefix, or its last 80 bytes if it is longer. */
export function confirmationText(key: Bytes): string {
  return escapeBytes(takeEnd(key, 80)) || 'all keys'
}

function Atomicity({ kind, transactions }: { kind: Edit['case']; transactions: number }) {
  if (transactions === 1) return <p class="muted">This is one transaction. {guarantees[kind]}</p>
  return (
    <Notice tone="warn">
      This is too large for one transaction, and is applied as {transactions}, one after another. Closing this page
      interrupts them. {kind === 'rename' && 'Each key then has either its old or its new name. '}To resume, repeat the
      same action. Keys that are already written stay as they are.
    </Notice>
  )
}

async function loadPreview(plan: Plan, inclusions: Inclusions, { signal, onWait }: WriteContext): Promise<Preview> {
  const edits = plan.edits.map((edit) =>
    edit.case === 'revert' ? { ...edit, value: { ...edit.value, ...inclusions } } : edit,
  )
  const batches: Batch[] = []
  let keys = 0
  for await (const batch of previewBatches(connectCluster(signal), edits)) {
    batches.push(batch)
    keys += countKeys(batch.edit.case, batch.preview.changes) + batch.preview.unchanged
    if (batch.preview.next !== '' || edits.length > 1) onWait(`Compared ${formatQuantity(keys, 'key')} so far.`)
  }
  const all = batches.flatMap(({ edit, preview, planRevision }) =>
    preview.changes.map((change) => ({ ...change, edit, revision: planRevision })),
  )
  const changes = [
    ...all.filter(({ isLaterWrite }) => isLaterWrite),
    ...all.filter((change) => !change.isLaterWrite && needsAttention(change)),
    ...all.filter((change) => !needsAttention(change)),
  ]
  const refusal = (await findHazard(batches))?.replace(/^t/, 'T')
  return { ...plan, batches, changes, losses: describeLosses(all), refusal }
}

function write(batches: readonly Batch[], context: WriteContext) {
  return writeBatches(connectCluster(), batches, {
    ...createCaller(context),
    repeatStep: 'apply a new preview',
    onProgress(keys, plannedKeys) {
      if (keys > 0) context.onWait(`Written: ${formatCount(keys)} of ${formatQuantity(plannedKeys, 'key')}.`)
    },
  })
}

interface EditDialogProps {
  readonly title: string
  /** Called for each preview. */
  readonly plan: (signal: AbortSignal) => Plan | Promise<Plan>
  readonly initial?: Preview
}

export function EditDialog({ title, plan, initial }: EditDialogProps) {
  const [inclusions, setInclusions] = useState<Inclusions>({})
  const { status, run } = useWriteStatus()
  const show = ({ name, next, scope, omission, batches, changes, losses, refusal }: Preview): PreviewView => {
    const writing = batches.filter((batch) => batch.changes.length > 0)
    const writes = writing.flatMap((batch) => batch.changes)
    const edit = refusal === undefined ? writing[0]?.edit : undefined
    const unchanged = batches.reduce((sum, { preview }) => sum + preview.unchanged, 0)
    const action =
      edit?.case === 'rename'
        ? `Rename ${formatQuantity(countKeys('rename', writes), 'key')}`
        : `Apply ${formatQuantity(writes.length, 'change')}`
    return {
      action: edit && action,
      confirm: writes.some(({ action }) => action !== Action.Create) ? confirmationText(name) : undefined,
      subject: name,
      status,
      work: async (_, closed) => {
        if (edit === undefined) return undefined
        const result = await run(closed, (context) => write(batches, context))
        const report = await reportEdit(edit, result, changes.length - writes.length)
        if (next !== undefined && typeof report === 'string' && !closed.aborted) location.assign(next)
        return report
      },
      body: (
        <>
          {refusal !== undefined && <Notice tone="bad">{refusal}</Notice>}
          {losses.map((loss) => (
            <Notice key={loss} tone="warn">
              {loss}
            </Notice>
          ))}
          {omission && <Notice tone="warn">{omission}</Notice>}
          {batches[0]?.edit.case === 'revert' && (
            <SkippedKeys changes={changes} onInclude={(more) => setInclusions({ ...inclusions, ...more })} />
          )}
          {scope && <p class="muted">{scope}</p>}
          {edit && <Atomicity kind={edit.case} transactions={writing.length} />}
          <Changes changes={changes} unchanged={unchanged} />
        </>
      ),
    }
  }
  const load = (signal: AbortSignal) =>
    run(signal, async (context) => loadPreview(await plan(signal), inclusions, context))
  return (
    <PreviewDialog wide title={title} load={load} inputs={inclusions} initial={initial} progress={status}>
      {show}
    </PreviewDialog>
  )
}

/** For a form: `preview` loads the first preview and returns its dialog, so that an error leaves the form open. */
export function usePreview() {
  const { status, run } = useWriteStatus()
  const preview = async (title: string, plan: Plan, signal: AbortSignal) => {
    const initial = await run(signal, (context) => loadPreview(plan, {}, context))
    return <EditDialog title={title} plan={() => plan} initial={initial} />
  }
  return { status, preview }
}
