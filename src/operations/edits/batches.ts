/** Edits that a member plans. Each batch is one transaction, which the member previews and later applies. */
import { Code } from '../../rules/errors.ts'
import { type EditResult, execute, type Frontend, type Receipt, type Transaction } from './executor.ts'
import { type Cluster, type Edit, isDelete, isWrite, type Preview } from './model.ts'
import { Conflict } from './outcome.ts'

export interface Batch<P extends Preview = Preview> extends Transaction {
  readonly edit: Edit
  readonly preview: P
  /** The batch overwrites no key that was written after this revision. All batches of a copy or rename share it. */
  readonly planRevision: number
}

/** Previews the batches of each edit, in the order of the keys. */
export async function* previewBatches<P extends Preview>(
  cluster: Cluster<P>,
  edits: readonly Edit[],
): AsyncGenerator<Batch<P>> {
  for (const whole of edits) {
    let sharedRevision = 0
    for (let edit: Edit | undefined = whole; edit !== undefined;) {
      edit = edit.case === 'import' ? edit : withFields(edit, { batched: true })
      const preview: P = await cluster.preview({ edit, planRevision: sharedRevision })
      const planRevision: number = sharedRevision || (preview.header?.revision ?? 0)
      if (edit.case === 'copy' || edit.case === 'rename') sharedRevision = planRevision
      yield { edit, preview, planRevision, changes: preview.changes.filter(isWrite) }
      edit = findRest(edit, preview)
    }
  }
}

function withFields<E extends Edit>(edit: E, fields: Partial<E['value']>): E {
  return { ...edit, value: { ...edit.value, ...fields } }
}

/** Returns the edit of the keys that a response does not cover. */
function findRest(edit: Edit, { next, growth }: Preview): Edit | undefined {
  if (next === '' || edit.case === 'import') return undefined
  if (edit.case === 'revert') return withFields(edit, { from: next, earlierGrowth: growth })
  return withFields(edit, { start: next })
}

/** @param hasCopy true if a revert's old values are in a file, so that a compaction cannot harm it */
export function writeBatches(
  cluster: Cluster,
  batches: readonly Batch[],
  frontend: Frontend,
  hasCopy = false,
): Promise<EditResult> {
  // The store may have grown since the preview, so the member repeats its forecast before the first write.
  let wholeGrowth = hasCopy ? undefined : batches.at(-1)?.preview.growth
  const send = async (batch: Batch, isRetry: boolean): Promise<Receipt<Batch> | Conflict> => {
    const receipt = await applyBatch(cluster, batch, wholeGrowth)
    if (receipt instanceof Conflict) return receipt
    wholeGrowth = undefined
    // A repeated rename finds nothing to move, whether the first attempt or another client has removed the keys.
    return isRetry && receipt.changes.length === 0 ? new Conflict() : receipt
  }
  const sort = (unwritten: readonly Batch[]): Batch[][] => unwritten.map((batch) => [batch])
  return execute(
    {
      kind: batches[0]?.edit.case ?? 'import',
      rounds: sort(batches.filter(({ changes }) => changes.length > 0).map(boundMove)),
      send,
      sort,
      findReceipt: (batch) => findReceipt(cluster, batch),
      listQuotas: () => cluster.listQuotas(),
    },
    frontend,
  )
}

/** A batch of a copy or rename keeps its keys, although more would fit after other clients have deleted some. */
function boundMove(batch: Batch): Batch {
  const { edit, preview } = batch
  if (edit.case !== 'copy' && edit.case !== 'rename') return batch
  return { ...batch, edit: withFields(edit, { end: preview.next }) }
}

async function applyBatch(
  cluster: Cluster,
  batch: Batch,
  wholeGrowth: object | undefined,
): Promise<Receipt<Batch> | Conflict> {
  const { preview, planRevision } = batch
  const edit = batch.edit.case === 'revert' ? withFields(batch.edit, { wholeGrowth }) : batch.edit
  let response: Preview
  try {
    response = await cluster.apply({ edit, digest: preview.digest, planRevision })
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === Code.Aborted) return new Conflict(error.message)
    throw error
  }
  if (response.hazard !== '')
    throw new Error(
      'Nothing was written, because the store has grown since the preview. A new preview says what to do.',
    )
  const changes = response.changes.filter(isWrite)
  const restEdit = edit.case === 'revert' ? undefined : findRest(edit, response)
  const written = new Set(changes.map(({ key }) => key))
  const rest = restEdit && { ...batch, edit: restEdit, changes: batch.changes.filter(({ key }) => !written.has(key)) }
  return { changes, revision: response.header?.revision ?? 0, rest }
}

/**
 * A batch is in effect if none of its writes remains to be done. That would also be so if another client had deleted the sources
 * of a rename, so one of the written keys is checked too. A rename may have written a newer value than its preview showed.
 */
async function findReceipt(
  cluster: Cluster,
  { edit, changes, planRevision }: Batch,
): Promise<Receipt<Batch> | undefined> {
  const { header, changes: remaining } = await cluster.preview({ edit, planRevision })
  const keys = new Set(changes.map(({ key }) => key))
  if (remaining.some(({ key }) => keys.has(key))) return undefined
  const receipt = { changes, revision: header?.revision ?? 0 }
  const put = changes.find((change) => !isDelete(change))
  if (put === undefined) return receipt
  const stored = await cluster.get(put.key)
  if (stored === undefined || stored.modRevision <= planRevision) return undefined
  const { value } = stored
  const isPlanned = value.length === put.afterBytes && put.after.every((byte, i) => byte === value[put.offset + i])
  return isPlanned || edit.case === 'rename' ? receipt : undefined
}
