/**
 * Runs a revert outside the browser.
 *
 * A compaction can remove the history at any time, and the revert's own writes can cause one. A revert therefore has all old values
 * before its first write. It makes two choices, once:
 *
 * | The changes           | Planned by  | The old values come from                                                    |
 * |-----------------------|-------------|-----------------------------------------------------------------------------|
 * | fit one transaction   | the member  | the history. They are also copied if the write could compact the revision   |
 * | need several          | this client | a copy in a file, from which a second run resumes                           |
 *
 * Without a lasting file, a second run needs the history. The revert is then refused if the member forecasts that its writes could
 * compact the revision.
 */
import { errorMessage } from '../../base/error-message.ts'
import type { Client } from '../../client/index.ts'
import { KvService } from '../../generated/etcdserverpb/kv.ts'
import type { EditResponse } from '../../generated/keelson/explorer.ts'
import { showProgress } from '../../platform/command-line/progress.ts'
import { errorCode } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { hasReason } from '../../rules/errors.ts'
import { isLockKey } from '../../rules/lock-key.ts'
import { type Batch, previewBatches, writeBatches } from './batches.ts'
import { type EditResult, execute, type Frontend } from './executor.ts'
import { findHazard } from './hazard.ts'
import { Action, type Cluster, exceedsRequestBytes, isWrite, type Revert } from './model.ts'
import { type KeyPages, planFromKeys, type RevertPlan, selectRange, streamKeys } from './plan-from-keys.ts'
import { type CopyContext, RevertCopies, readCopy } from './revert-copy.ts'
import { createTxnWriter, sizeOf, txnBytesMax } from './transactions.ts'

export interface RevertContext extends CopyContext {
  readonly cluster: Cluster<EditResponse>
  readonly client: Client
  readonly connectionFlags: readonly string[]
  readonly isDryRun: boolean
  /** Creates a client for requests that are larger than those that a client sends by default. */
  connect(requestBytesMax: number): Promise<Client>
  openFrontend(): Frontend & Disposable
  /** Called with the plan before anything is written, and may throw. */
  review(preview: EditResponse): void
  /** Called with the approximate memory of a plan that this client is making, and may throw. */
  checkMemory(bytes: number): void
}

/** Where a revert keeps the old values until it has finished. */
interface OldValues {
  readonly isCopy: boolean
  read(): KeyPages
  isLastChance(): Promise<boolean>
  /** Called if the plan has failed or was rejected. */
  abandon(): Promise<void>
  /** Called once every change is written. */
  finish(result: EditResponse): Promise<void>
}

/** Returns the changes, with the revision of the last one in the header. */
export async function revertFromHistory(context: RevertContext, revert: Revert): Promise<EditResponse> {
  const copies = new RevertCopies(context, revert)
  const earlierCopy = await copies.find()
  if (earlierCopy !== undefined) context.notify(`An earlier run has left the old values in ${earlierCopy}.`)
  const first = await previewFirstBatch(context, revert).catch((error: unknown) => {
    if (earlierCopy === undefined || !hasReason(error, 'Compacted')) throw error
    return undefined
  })
  const isAtomic = first?.preview.next === '' && !(await revivesLock(context, revert, first.preview))
  let old = earlierCopy === undefined ? useHistory(context, revert) : useCopy(context, revert, earlierCopy, false)
  if (isAtomic) {
    context.review(first.preview)
    if (!first.preview.knowsReleasedLocks && discardsValues(first.preview))
      context.notify(
        'Warning: this member runs release 0.9, which does not name the later writes that a revert discards.',
      )
    if (!old.isCopy && first.preview.hazard !== '') old = await protectOldValues(context, revert, copies)
    const result = await revertAtomically(context, first, old)
    if (result !== undefined) return result
  }
  return revertInParts(context, revert, old.isCopy ? old : await protectOldValues(context, revert, copies))
}

/** Returns undefined if the member has written nothing, and the revert must take several transactions after all. */
async function revertAtomically(
  context: RevertContext,
  batch: Batch<EditResponse>,
  old: OldValues,
): Promise<EditResponse | undefined> {
  if (context.isDryRun) return batch.preview
  let written: EditResult
  try {
    using frontend = context.openFrontend()
    written = await writeBatches(context.cluster, [batch], frontend, old.isCopy)
  } catch (error) {
    // A standby forwards the transaction to its source, whose limits then apply.
    const isTooLarge = exceedsRequestBytes(error) || hasReason(error, 'TooManyOps')
    if (isTooLarge || (old.isCopy && hasReason(error, 'Compacted'))) return undefined
    throw error
  }
  await old.finish(batch.preview)
  return atRevision(batch.preview, written)
}

async function revertInParts(context: RevertContext, revert: Revert, old: OldValues): Promise<EditResponse> {
  let plan: RevertPlan
  try {
    plan = await planFromKeys(context.client, revert, old.read(), context.checkMemory)
    plan = { ...plan, preview: await markMovedKeys(context, revert, plan.preview) }
    context.review(plan.preview)
  } catch (error) {
    await old.abandon()
    throw error
  }
  const result = await writePlan(context, plan, old.isLastChance)
  if (!context.isDryRun) await old.finish(result)
  return result
}

/** Writes a revert that this client has planned. A dry run only says how many transactions that takes. */
export async function writePlan(
  context: RevertContext,
  { preview, writes }: RevertPlan,
  isLastChance?: () => Promise<boolean>,
): Promise<EditResponse> {
  const largestBytes = writes.reduce((most, write) => Math.max(most, sizeOf(write)), 0)
  await using ownClient = largestBytes > txnBytesMax ? await context.connect(2 * largestBytes) : undefined
  const writer = createTxnWriter(ownClient ?? context.client, writes, preview.header?.revision ?? 0)
  const count = writer.rounds.flat().length
  if (context.isDryRun) {
    if (count > 1) context.notify(`This revert needs ${count} transactions.`)
    return preview
  }
  using frontend = context.openFrontend()
  // The advice comes first, because a process that is killed cannot print it.
  if (count > 1) context.notify(`Reverting in ${count} transactions. If this is interrupted, ${frontend.repeatStep}.`)
  return atRevision(preview, await execute(writer, frontend, isLastChance))
}

function atRevision(preview: EditResponse, { revision }: EditResult): EditResponse {
  const { header } = preview
  return { ...preview, header: header && { ...header, revision: revision || header.revision } }
}

async function previewFirstBatch(context: RevertContext, revert: Revert): Promise<Batch<EditResponse> | undefined> {
  return (await previewBatches(context.cluster, [{ case: 'revert', value: revert }]).next()).value
}

async function* previewWithProgress({ cluster }: RevertContext, revert: Revert): AsyncGenerator<Batch> {
  using progress = showProgress({ label: 'checking', unit: 'keys' })
  for await (const batch of previewBatches(cluster, [{ case: 'revert', value: revert }])) {
    progress.add(batch.preview.changes.length)
    yield batch
  }
}

function discardsValues({ changes }: EditResponse): boolean {
  return changes.some(({ action }) => action === Action.Update || action === Action.Delete)
}

/** Only a member can tell which values were moved, and only while it has the history and can plan each key. */
async function markMovedKeys(context: RevertContext, revert: Revert, preview: EditResponse): Promise<EditResponse> {
  if (!discardsValues(preview) || revert.key === '') return preview
  const moved = new Set<string>()
  try {
    for await (const { changes } of previewWithProgress(context, revert))
      for (const { key, isMoved } of changes) if (isMoved) moved.add(key)
  } catch (error) {
    if (!hasReason(error, 'Compacted') && !exceedsRequestBytes(error)) throw error
  }
  const changes = preview.changes.map((change) => (moved.has(change.key) ? { ...change, isMoved: true } : change))
  return { ...preview, changes }
}

/** True if a member of release 0.9 has planned to recreate a released lock, because it does not know that rule. */
async function revivesLock(context: RevertContext, revert: Revert, preview: EditResponse): Promise<boolean> {
  const created = new Set(preview.changes.filter(({ action }) => action === Action.Create).map(({ key }) => key))
  if (preview.knowsReleasedLocks || revert.includeLeased || created.size === 0) return false
  for await (const page of useHistory(context, revert).read()) {
    if (page.some(({ key, lease }) => created.has(key) && isLockKey(key, lease))) return true
  }
  return false
}

/** Copies the old keys. If no lasting copy is possible, it refuses a revert that could compact them. A dry run only warns. */
async function protectOldValues(context: RevertContext, revert: Revert, copies: RevertCopies): Promise<OldValues> {
  const history = useHistory(context, revert)
  const checkWithoutCopy = async (problem: string): Promise<void> => {
    context.notify(
      `Warning: cannot keep a lasting copy of the old values in ${copies.directory} (${problem}), so an interrupted revert must be repeated before the revision is compacted. XDG_STATE_HOME selects another directory.`,
    )
    const refusal = await findHazard(previewWithProgress(context, revert), context.connectionFlags)
    if (refusal === undefined) return
    if (!context.isDryRun) throw new Error(refusal)
    context.notify(`Warning: ${refusal}`)
  }
  const problem = await copies.findProblem()
  if (problem !== undefined) await checkWithoutCopy(problem)
  if (context.isDryRun) return history
  try {
    const path = await copies.save(history.read())
    context.notify(`Copied the old values to ${path}, which stays until the revert has finished.`)
    return useCopy(context, revert, path, true)
  } catch (error) {
    if (errorCode(error) === undefined) throw error
    if (problem === undefined) await checkWithoutCopy(errorMessage(error))
    return history
  }
}

function useHistory({ client }: RevertContext, revert: Revert): OldValues {
  return {
    isCopy: false,
    read: () => streamKeys(client, { ...selectRange(revert), revision: revert.revision }),
    isLastChance: async () => (await isInHistory(client, revert)) === false,
    abandon: async () => {},
    finish: async () => {},
  }
}

/** The file is removed only if each of its values is in the cluster, either as a current value or in the history. */
function useCopy({ client, notify }: RevertContext, revert: Revert, path: string, isNew: boolean): OldValues {
  return {
    isCopy: true,
    read: () => readCopy(path),
    isLastChance: async () => false,
    async abandon() {
      if (isNew && (await isInHistory(client, revert))) await realFiles.remove(path)
    },
    async finish({ changes }) {
      const hasSkippedValues = changes.some((change) => !isWrite(change) && change.afterBytes > 0)
      if (!hasSkippedValues || (await isInHistory(client, revert))) return realFiles.remove(path)
      notify(
        `Kept ${path}, which may have the last copy of the skipped keys' old values. Restore them by repeating the command with --drop-ended-leases or --include-leased, or delete the file.`,
      )
    },
  }
}

/** Returns undefined if the cluster does not tell whether it still has the revision. */
function isInHistory(client: Client, revert: Revert): Promise<boolean | undefined> {
  const request = { key: selectRange(revert).key, revision: revert.revision, countOnly: true }
  return client.call(KvService.methods.range, request).then(
    () => true,
    (error: unknown) => (hasReason(error, 'Compacted') ? false : undefined),
  )
}
