/** Previews a restore, copy, rename or import as a list of transactions, and applies exactly those. */

import { toUint8Array } from '../../../../operations/key-files/bytes.ts'
import { type SizeChange, writeWithinQuotas } from '../../../../rules/edit-order.ts'
import { Code, errorTable } from '../../../../rules/errors.ts'
import { describeRevertHazard } from '../../../../rules/revert-hazard.ts'
import { retryAtWriteRate } from '../../../../rules/write-rate.ts'
import { type Edit, type EditResponse, type KeyChange, routes } from '../../messages.ts'
import { describeError } from '../formats/errors.ts'
import { decodeBase64, int64ToNumber, range } from './etcd.ts'
import { UnknownOutcome, type WriteContext, writeOnce } from './outcome.ts'
import { listSizeQuotas } from './quotas.ts'
import { call, callOnce, RequestFailure } from './requests.ts'

/** One transaction of an edit. */
export interface Batch {
  readonly edit: Edit
  readonly preview: EditResponse
}

export const resumeAdvice = 'To resume, repeat the same action. Keys that are already written stay as they are.'
const remainderAdvice = 'A new preview shows what remains to be done.'
const compactedAdvice =
  'A second attempt cannot work. Restore the remaining keys from a backup, with keelsonctl revert --from-snapshot or archive revert.'

/** Returns the edit of the next batch, if the preview covers only the first keys. */
function findRest({ edit, preview: { next, growth } }: Batch): Edit | undefined {
  if (next === undefined || 'import' in edit) return undefined
  if ('revert' in edit) return { revert: { ...edit.revert, from: next, earlier_growth: growth } }
  return 'copy' in edit ? { copy: { ...edit.copy, start: next } } : { rename: { ...edit.rename, start: next } }
}

export async function previewEdits(edits: readonly Edit[], signal: AbortSignal): Promise<Batch[]> {
  const batches: Batch[] = []
  for (const first of edits) {
    for (let edit: Edit | undefined = first; edit !== undefined;) {
      const batch: Batch = { edit, preview: await call<EditResponse>(routes.preview, edit, signal) }
      batches.push(batch)
      edit = findRest(batch)
    }
  }
  return batches
}

export function isWrite({ action }: KeyChange): boolean {
  return action !== 'SKIP'
}

function sizeChanges({ preview }: Batch): SizeChange[] {
  return (preview.changes ?? []).map(({ key, action, before_bytes = 0, after_bytes = 0 }) => ({
    key: decodeBase64(key),
    action,
    beforeBytes: before_bytes,
    afterBytes: after_bytes,
  }))
}

/** Returns the refusal if the writes of a revert could compact the revision that it reads. */
export function describeHazard(batches: readonly Batch[]): string | undefined {
  const { edit, preview: response } = batches.at(-1) ?? {}
  if (edit === undefined || !('revert' in edit) || !response?.hazard) return undefined
  const { key, prefix = false, revision, drop_ended_leases = false, include_leased = false, undo } = edit.revert
  const revert = {
    key: new TextDecoder().decode(toUint8Array(decodeBase64(key))),
    isPrefix: prefix,
    revision: Number(revision),
    dropsEndedLeases: drop_ended_leases,
    includesLeased: include_leased,
    largestBytes: batches
      .flatMap(sizeChanges)
      .reduce((most, each) => Math.max(most, each.key.length + each.afterBytes), 0),
    currentRevision: int64ToNumber(response.header.revision),
  }
  const scope = undo
    ? '\nThat also reverts the later changes. Check it with --dry-run, or add --only-deleted to undo a delete.'
    : ''
  return describeRevertHazard(revert, response.hazard).replace(/^t/, 'T') + scope
}

/**
 * True if none of the batch's writes remains to be done. That would also be so if another client had deleted the sources of a
 * copy or rename, so one of the written values is checked too.
 */
async function isInEffect({ edit, preview }: Batch): Promise<boolean> {
  const writes = preview.changes?.filter(isWrite) ?? []
  const { changes = [] } = await call<EditResponse>(routes.preview, edit)
  const remaining = new Set(changes.map(({ key }) => key))
  if (writes.some(({ key }) => remaining.has(key))) return false
  const put = writes.find(({ action }) => action !== 'DELETE')
  if (put === undefined) return true
  const [kv] = (await range({ key: decodeBase64(put.key), prefix: false })).kvs
  if (kv === undefined || kv.modRevision <= int64ToNumber(preview.header.revision)) return false
  return kv.value.length === (put.after_bytes ?? 0) && kv.value.startsWith(decodeBase64(put.after), put.offset)
}

/** @param wholeGrowth for the first write of a revert, which the member checks again because the store may have grown */
async function applyBatch(batch: Batch, wholeGrowth: object | undefined, context: WriteContext): Promise<void> {
  const { edit, preview } = batch
  const checked = 'revert' in edit ? { revert: { ...edit.revert, whole_growth: wholeGrowth } } : edit
  const apply = () => callOnce<EditResponse>(routes.apply, { ...checked, digest: preview.digest })
  const waitForRate = async (ms: number) => {
    context.onWait('A write rate quota delays these changes. Keep this page open.')
    await new Promise((resolve) => setTimeout(resolve, ms))
    throwIfStopped(context)
  }
  const send = async () => {
    try {
      if ((await retryAtWriteRate(apply, waitForRate)).hazard === undefined) return true
    } catch (error) {
      if (error instanceof RequestFailure && error.code === Code.Aborted) return false
      throw error
    }
    throw new Error(
      'Nothing was written, because the store has grown since the preview. The new preview says what to do.',
    )
  }
  const writes = preview.changes?.filter(isWrite) ?? []
  const creates = writes.every(({ action }) => action === 'CREATE')
    ? { key: decodeBase64(writes[0]?.key), revision: int64ToNumber(preview.header.revision) }
    : undefined
  if (!(await writeOnce({ send, isInEffect: () => isInEffect(batch), creates }, context))) throw new KeysChanged()
}

class KeysChanged extends Error {
  override readonly message = 'Keys have changed since the preview.'
}

function throwIfStopped({ signal }: WriteContext): void {
  if (signal.aborted) throw new Error('The dialog was closed.')
}

/** Says how far an edit got before `cause` stopped it, and how to continue. */
function explainFailure(cause: Error, applied: number, batches: readonly Batch[], isClosed: boolean): Error {
  const reason = describeError(cause.message)
  const isCompacted = cause.message.endsWith(errorTable.Compacted.text) && batches.some(({ edit }) => 'revert' in edit)
  const advice = isCompacted ? compactedAdvice : isClosed ? resumeAdvice : remainderAdvice
  if (applied > 0)
    return new Error(
      `${applied} of ${batches.length} transactions were applied before this error: ${reason}\n${advice}`,
      {
        cause,
      },
    )
  if (cause instanceof KeysChanged)
    return new Error('Nothing was written, because keys have changed since the preview. Check the new preview.', {
      cause,
    })
  return cause instanceof UnknownOutcome ? new Error(`${reason}\n${advice}`, { cause }) : cause
}

/** Applies the batches one after another. `onWait` also reports the progress. */
export async function applyEdits(batches: readonly Batch[], context: WriteContext): Promise<void> {
  const pending = batches.filter(({ preview }) => preview.changes?.some(isWrite))
  let applied = 0
  try {
    await writeWithinQuotas(pending, {
      changesOf: sizeChanges,
      listQuotas: listSizeQuotas,
      write: async (batch) => {
        throwIfStopped(context)
        if (applied > 0) context.onWait(`${applied} of ${pending.length} transactions are applied.`)
        await applyBatch(batch, applied === 0 ? batches.at(-1)?.preview.growth : undefined, context)
        applied++
      },
    })
  } catch (error) {
    throw explainFailure(error as Error, applied, pending, context.signal.aborted)
  }
}
