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
    // A rename moves whichever sources are left. If some are missing, either an earlier attempt or another client has removed them.
    const mayBePartial = isRetry && batch.edit.case === 'rename'
    if (mayBePartial && (await previewAgain(cluster, batch)).remaining < batch.changes.length) return new Conflict()
    const receipt = await applyBatch(cluster, batch, wholeGrowth)
    if (receipt instanceof Conflict) return receipt
    wholeGrowth = undefined
    // A delayed attempt may have written the keys that this one has not.
    return isRetry && receipt.changes.length < batch.changes.length ? new Conflict() : receipt
  }
  const sort = (unwritten: readonly Batch[]): Batch[][] => unwritten.map((batch) => [batch])
  return execute(
    {
      kind: batches[0]?.edit.case ?? 'import',
      rounds: sort(batches.filter(({ changes }) => changes.length > 0).map(boundMove)),
      startRevision: batches.at(-1)?.preview.header?.revision ?? 0,
      send,
      readHistory: (key) => cluster.readHistory(key),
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

/** Returns how many of the batch's writes a new preview still contains, and the revision of that preview. */
async function previewAgain(
  cluster: Cluster,
  { edit, changes, planRevision }: Batch,
): Promise<{ remaining: number; revision: number }> {
  const preview = await cluster.preview({ edit, planRevision })
  const keys = new Set(changes.map(({ key }) => key))
  return {
    remaining: preview.changes.filter(({ key }) => keys.has(key)).length,
    revision: preview.header?.revision ?? 0,
  }
}

/** A batch is in effect if none of its writes remains to be done, and its first put shows that the batch was the cause. */
async function findReceipt(cluster: Cluster, batch: Batch): Promise<Receipt<Batch> | undefined> {
  const { edit, changes, planRevision } = batch
  const { remaining, revision } = await previewAgain(cluster, batch)
  if (remaining > 0) return undefined
  const put = changes.find((change) => !isDelete(change))
  if (put === undefined) return { changes, revision }
  const stored = await cluster.get(put.key)
  if (stored === undefined || stored.modRevision <= planRevision) return undefined
  const { value, modRevision } = stored
  const isOwnWrite =
    edit.case === 'rename'
      ? await isRenamedAt(cluster, batch, modRevision, value)
      : value.length === put.afterBytes && put.after.every((byte, i) => byte === value[put.offset + i])
  return isOwnWrite ? { changes, revision: modRevision } : undefined
}

/**
 * True if the revision that wrote the first target has moved that value from the first source, and has removed as many sources and
 * written as many targets as the batch planned. A rename moves current values, so the preview's value is no evidence.
 */
async function isRenamedAt(
  cluster: Cluster,
  { changes }: Batch,
  revision: number,
  value: Uint8Array,
): Promise<boolean> {
  const sources = changes.filter(isDelete).map(({ key }) => key)
  const targets = changes.filter((change) => !isDelete(change)).map(({ key }) => key)
  const [first = ''] = sources
  const end = `${sources.at(-1)}\0`
  const [source, before, after, puts] = await Promise.all([
    cluster.get(first, revision - 1),
    cluster.count(first, end, revision - 1),
    cluster.count(first, end, revision),
    cluster.countPuts(targets[0] ?? '', `${targets.at(-1)}\0`, revision),
  ])
  const isMoved = source?.value.length === value.length && source.value.every((byte, i) => byte === value[i])
  return isMoved && before - after === sources.length && puts === targets.length
}
