/** The last step of restore, copy, rename and import: lists the changes, then applies exactly those. */

import { GitCompareArrows } from 'lucide-preact'
import { useMemo, useState } from 'preact/hooks'
import { type SizeChange, writeWithinQuotas } from '../../../../base/edit-order.ts'
import { describeRevertHazard } from '../../../../base/revert-hazard.ts'
import { retryAtWriteRate } from '../../../../base/write-rate.ts'
import { type Bytes, escapeBytes } from '../../../../operations/key-files/bytes.ts'
import { type Base64, type Edit, type EditResponse, routes } from '../../messages.ts'
import { describeError } from '../formats/errors.ts'
import { formatCount, formatQuantity } from '../formats/units.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { listSizeQuotas } from '../server/quotas.ts'
import { call } from '../server/requests.ts'
import { Dialog, FormDialog } from '../ui/dialog.tsx'
import { Badge, Button, Excerpt, KeyText, Notice } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'
import { Difference, type PlannedChange } from './difference.tsx'

interface Plan {
  readonly title: string
  /** The name that the user must type to confirm overwriting or deleting keys. */
  readonly name: Bytes
  /** Each edit is one transaction, except that a batched revert takes as many as it needs. */
  readonly edits: readonly Edit[]
  /** The URL to navigate to afterwards. */
  readonly next?: string
  /** The number of keys that an import has left out, because they had a lease. */
  readonly leasedKeys?: number
  /** Repeats the preview of a revert with the keys that have a live lease, if no form has offered that. */
  readonly includeLeased?: () => void
}

const resumeAdvice = 'To resume, repeat the same action. Keys that are already written stay as they are.'
const compactedAdvice =
  'A second attempt cannot work. Restore the remaining keys from a backup, with keelsonctl revert --from-snapshot or archive revert.'
const includeAdvice = 'To include such keys, start again, and select that option before the preview.'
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

function sizeChanges(preview: EditResponse | undefined): SizeChange[] {
  return (preview?.changes ?? []).map(({ key, action, before_bytes = 0, after_bytes = 0 }) => ({
    key: decodeBase64(key),
    action,
    beforeBytes: before_bytes,
    afterBytes: after_bytes,
  }))
}

/** Returns the refusal if the writes of a revert could compact the revision that it reads. */
function describeHazard(edit: Edit | undefined, previews: readonly EditResponse[]): string | undefined {
  const response = previews.at(-1)
  if (edit === undefined || !('revert' in edit) || !response?.hazard) return undefined
  const { key, prefix = false, revision, drop_ended_leases = false, include_leased = false, undo } = edit.revert
  const revert = {
    key: new TextDecoder().decode(Uint8Array.from(decodeBase64(key), (byte) => byte.charCodeAt(0))),
    ...{
      isPrefix: prefix,
      revision: Number(revision),
      dropsEndedLeases: drop_ended_leases,
      includesLeased: include_leased,
    },
    largestBytes: previews
      .flatMap(sizeChanges)
      .reduce((most, each) => Math.max(most, each.key.length + each.afterBytes), 0),
    currentRevision: int64ToNumber(response.header.revision),
  }
  const scope = undo
    ? '\nThat also reverts the later changes. Check it with --dry-run, or add --only-deleted to undo a delete.'
    : ''
  return describeRevertHazard(revert, response.hazard).replace(/^t/, 'T') + scope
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
          Change: ({ action, has_live_lease }) => (
            <Badge tone={tones[action]}>
              {action === 'SKIP' ? `skip: ${has_live_lease ? 'live lease' : 'lease ended'}` : action.toLowerCase()}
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

function Preview({
  title,
  name,
  edits,
  next,
  leasedKeys = 0,
  includeLeased,
  previews,
}: Plan & { previews: readonly EditResponse[] }) {
  const changes = edits.flatMap((edit, i) => {
    const revision = int64ToNumber(previews[i]?.header.revision)
    return previews[i]?.changes?.map((change) => ({ ...change, edit, revision })) ?? []
  })
  const writes = changes.filter(({ action }) => action !== 'SKIP')
  const heldKeys = changes.filter(({ has_live_lease }) => has_live_lease).length
  const list = (
    <>
      {heldKeys > 0 && (
        <Notice>
          <p>
            This skips {formatQuantity(heldKeys, 'key')} with a live lease, such as a held lock or a running service's
            registration.
            {includeLeased === undefined && ` ${includeAdvice}`}
          </p>
          {includeLeased && <Button onClick={includeLeased}>Include keys with a live lease</Button>}
        </Notice>
      )}
      {leasedKeys > 0 && (
        <Notice>
          This skips {formatQuantity(leasedKeys, 'key')} that had a lease, and would never expire here. {includeAdvice}
        </Notice>
      )}
      <Changes changes={changes} unchanged={previews.reduce((sum, one) => sum + int64ToNumber(one.unchanged), 0)} />
    </>
  )
  // A refresh may replace the previews with those of the remaining changes, and the count then starts again.
  const applied = useMemo(() => new Set<number>(), [previews])
  const explain = (cause: Error) => {
    if (applied.size === 0) throw cause
    const advice = cause.message.includes('required revision has been compacted') ? compactedAdvice : resumeAdvice
    throw new Error(
      `${applied.size} of ${edits.length} transactions were applied before this error: ${describeError(cause.message)}\n${advice}`,
      { cause },
    )
  }
  const [hasWaited, setWaited] = useState(false)
  const wait = (ms: number) => {
    setWaited(true)
    return new Promise<void>((resolve) => setTimeout(resolve, ms))
  }
  const work = async () => {
    const pending = [...edits.keys()].filter((i) => !applied.has(i))
    await writeWithinQuotas(pending, {
      changesOf: (i) => sizeChanges(previews[i]),
      listQuotas: listSizeQuotas,
      write: async (i) => {
        const edit = edits[i]
        // The store may have grown since the preview, so the member checks a revert again before its first write.
        const isFirst = applied.size === 0 && edit !== undefined && 'revert' in edit
        const checked = isFirst ? { revert: { ...edit.revert, whole_growth: previews.at(-1)?.growth } } : edit
        const request = { ...checked, digest: previews[i]?.digest }
        const response = await retryAtWriteRate(() => call<EditResponse>(routes.apply, request), wait)
        const refusal = describeHazard(edit, [...previews, response])
        if (refusal !== undefined) throw new Error(refusal)
        applied.add(i)
      },
    }).catch(explain)
    if (next !== undefined) location.assign(next)
    return `Changed ${formatQuantity(writes.length, 'key')}.`
  }
  const refusal = describeHazard(edits.at(-1), previews)
  if (writes.length === 0 || refusal !== undefined)
    return (
      <Dialog wide title={title}>
        <div class="stack">
          {refusal !== undefined && <Notice tone="bad">{refusal}</Notice>}
          {list}
        </div>
      </Dialog>
    )
  const confirm = writes.some(({ action }) => action !== 'CREATE') ? confirmationText(name) : undefined
  return (
    <FormDialog
      wide
      title={title}
      action={`Apply ${formatQuantity(writes.length, 'change')}`}
      confirm={confirm}
      work={work}
    >
      {list}
      {hasWaited && <Notice tone="warn">A write rate quota delays these changes. Keep this page open.</Notice>}
      {edits.length === 1 ? (
        <p class="muted">
          This is one transaction. It is rejected if any of these keys has changed since this preview.
        </p>
      ) : (
        <Notice tone="warn">
          This is too large for one transaction, and is applied as {edits.length}, one after another. Closing this page
          interrupts them. {resumeAdvice}
        </Notice>
      )}
    </FormDialog>
  )
}

/** Requests a preview of the plan from the server and returns the dialog that shows it. */
export async function preview(plan: Plan) {
  const previews: EditResponse[] = []
  const edits = [...plan.edits]
  for (const edit of edits) {
    const response = await call<EditResponse>(routes.preview, edit)
    previews.push(response)
    if (response.next !== undefined && 'revert' in edit)
      edits.push({ revert: { ...edit.revert, from: response.next, earlier_growth: response.growth } })
  }
  return <Preview {...plan} edits={edits} previews={previews} />
}
