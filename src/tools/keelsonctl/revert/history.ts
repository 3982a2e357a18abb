/**
 * Implements `revert --to-revision`, which takes the old values from the cluster's history.
 *
 * A compaction can remove that history at any time, and the revert's own writes can cause one. The revert therefore has all old
 * values before its first write:
 *  - If the changes fit one transaction, the member plans and applies it.
 *  - Otherwise the old keys are first copied to a file, and this process plans the transactions from that. A second run resumes
 *    from the file.
 *  - Without a lasting file, the values are only in memory, and a second run needs the history. The revert is then refused if
 *    the member forecasts that its writes could compact the revision.
 */
import { errorMessage } from '../../../base/error-message.ts'
import { KvService } from '../../../generated/etcdserverpb/kv.ts'
import {
  ChangeAction,
  type EditResponse,
  ExplorerService,
  type RevertInit,
} from '../../../generated/keelson/explorer.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { showProgress } from '../../../platform/command-line/progress.ts'
import { errorCode } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { memberPod } from '../../../platform/kubernetes/member-pod.ts'
import { hasReason } from '../../../rules/errors.ts'
import { isLockKey } from '../../../rules/lock-key.ts'
import { describeRevertHazard } from '../../../rules/revert-hazard.ts'
import { createBulkWriter } from '../shared/bulk-writer.ts'
import { callExplorer, parseKeyArgument } from '../shared/explorer.ts'
import type { Session } from '../shared/session.ts'
import { exceedsRequestLimit, RevertWriter } from './batches.ts'
import { RevertCopies, type RevertTarget, readCopy } from './copy.ts'
import { type KeyPages, planRevert, type RevertPlan, selectRange, streamKeys } from './plan.ts'
import { checkPreview, editReport, type RevertFlags } from './preview.ts'

const resumeAdvice = 'run the same command again, without --digest, to revert the remaining keys'
const compactedAdvice =
  'the revision has been compacted meanwhile, so a second run cannot work. Revert the remaining keys from a backup, with --from-snapshot or archive revert'
/** The share of the memory limit that a revert may take in a member's container, where more could get the member killed. */
const memberMemoryShare = 0.25

/** @param argument the key or prefix, as the user has typed it */
export async function revertFromHistory(
  session: Session,
  argument: string,
  revision: number,
  flags: RevertFlags,
): Promise<void> {
  const result = await new HistoryRevert(session, argument, revision, flags).run()
  await session.print(editReport(session, result, flags['dry-run']))
}

class HistoryRevert {
  readonly #session: Session
  readonly #argument: string
  readonly #flags: RevertFlags
  readonly #request: RevertInit & RevertTarget
  readonly #copies: RevertCopies
  /** The path of the file with the old keys. */
  #copy: string | undefined

  constructor(session: Session, argument: string, revision: number, flags: RevertFlags) {
    this.#session = session
    this.#argument = argument
    this.#flags = flags
    this.#request = {
      key: parseKeyArgument(argument),
      prefix: !flags.exact,
      revision,
      batched: true,
      dropEndedLeases: flags['drop-ended-leases'],
      includeLeased: flags['include-leased'],
    }
    this.#copies = new RevertCopies(session, this.#request)
  }

  async run(): Promise<EditResponse> {
    this.#copy = await this.#copies.find()
    if (this.#copy !== undefined) this.#session.printStderr(`An earlier run has left the old values in ${this.#copy}.`)
    const first = await this.#preview().catch((error: unknown) => {
      if (this.#copy === undefined || !hasReason(error, 'Compacted')) throw error
      return undefined
    })
    const isAtomic = first?.next === '' && first.knowsIncludeLeased && !(await this.#revivesLock(first))
    const result = (isAtomic ? await this.#revertAtomically(first) : undefined) ?? (await this.#revertInParts(first))
    if (!this.#flags['dry-run']) await this.#removeCopy(result)
    return result
  }

  /** Returns undefined if the member has written nothing, and the revert must take several transactions after all. */
  async #revertAtomically(preview: EditResponse): Promise<EditResponse | undefined> {
    const session = this.#session
    if (!this.#flags['dry-run']) checkPreview(session, this.#request.key, preview, this.#flags)
    // The transaction may wait for a compaction of the revision, and fail afterwards.
    if (this.#copy === undefined && preview.hazard !== '') await this.#protectOldValues(preview)
    if (this.#flags['dry-run']) return preview
    const request = { edit: { case: 'revert', value: this.#request }, digest: preview.digest } as const
    try {
      const { header } = await createBulkWriter(session)(() =>
        callExplorer(session, ExplorerService.methods.apply, request),
      )
      return { ...preview, header }
    } catch (error) {
      // A standby forwards the transaction to its source, whose --max-txn-ops then applies.
      if (exceedsRequestLimit(error) || (this.#copy !== undefined && hasReason(error, 'Compacted'))) return undefined
      throw error
    }
  }

  /** @param first the preview of the first batch. It is undefined only if there is a copy. */
  async #revertInParts(first: EditResponse | undefined): Promise<EditResponse> {
    const session = this.#session
    const isFirstRun = this.#copy === undefined && first !== undefined
    if (isFirstRun) await this.#protectOldValues(first)
    const { preview, writes } = await this.#plan().catch(async (error: unknown) => {
      if (isFirstRun && this.#copy !== undefined && (await this.#isInHistory())) await realFiles.remove(this.#copy)
      throw error
    })
    const isLastChance = async (): Promise<boolean> => this.#copy === undefined && (await this.#isInHistory()) === false
    const writer = new RevertWriter(session, writes, isLastChance)
    const count = writer.transactionCount
    if (this.#flags['dry-run']) {
      if (count > 1) session.printStderr(`This revert needs ${count} transactions.`)
      return preview
    }
    // The advice comes first, because a process that is killed cannot print it.
    if (count > 1) session.printStderr(`Reverting in ${count} transactions. If this is interrupted, ${resumeAdvice}.`)
    const header = await writer.run(async () => ((await isLastChance()) ? compactedAdvice : resumeAdvice))
    return { ...preview, header: header ?? preview.header }
  }

  async #plan(): Promise<RevertPlan> {
    const session = this.#session
    const flags = this.#flags
    const { key } = this.#request
    const bytesMax = session.environment[memberPod.urlVariable] ? memberMemoryShare * process.constrainedMemory() : 0
    const oldKeys = this.#copy === undefined ? await this.#readHistory() : readCopy(this.#copy)
    const plan = await planRevert(session, key, oldKeys, flags, (bytes) => {
      if (bytesMax === 0 || bytes <= bytesMax) return
      const remedy = "Run it now on another machine, with 'kubectl keelson revert'"
      throw new Failure(
        ExitCode.Error,
        `this revert needs too much of the member's memory, and nothing was written. ${remedy}`,
      )
    })
    if (!flags['dry-run']) checkPreview(session, key, plan.preview, flags)
    return plan
  }

  /** Copies the old keys. If no lasting copy is possible, it refuses a revert that could compact them. A dry run only warns. */
  async #protectOldValues(first: EditResponse): Promise<void> {
    const problem = await this.#copies.findProblem()
    if (problem !== undefined) await this.#checkWithoutCopy(first, problem)
    if (this.#flags['dry-run']) return
    try {
      this.#copy = await this.#copies.save(await this.#readHistory())
      this.#session.printStderr(`Copied the old values to ${this.#copy}, which stays until the revert has finished.`)
    } catch (error) {
      if (errorCode(error) === undefined) throw error
      if (problem === undefined) await this.#checkWithoutCopy(first, errorMessage(error))
    }
  }

  async #checkWithoutCopy(first: EditResponse, problem: string): Promise<void> {
    const session = this.#session
    session.printStderr(
      `Warning: cannot keep a lasting copy of the old values in ${this.#copies.directory} (${problem}), so an interrupted revert must be repeated before the revision is compacted. XDG_STATE_HOME selects another directory.`,
    )
    const refusal = await this.#forecast(first)
    if (refusal === undefined) return
    if (!this.#flags['dry-run']) throw new Failure(ExitCode.Error, refusal)
    session.printStderr(`Warning: ${refusal}`)
  }

  /** Returns the refusal if the writes could compact the revision. The preview of the last batch tells. */
  async #forecast(first: EditResponse): Promise<string | undefined> {
    using progress = showProgress({ label: 'checking', unit: 'keys' })
    let last = first
    let largestBytes = 0
    for (;;) {
      for (const { key, afterBytes } of last.changes) largestBytes = Math.max(largestBytes, key.length + afterBytes)
      progress.add(last.changes.length)
      if (last.next === '') break
      last = await this.#preview({ from: last.next, earlierGrowth: last.growth })
    }
    const endangered = {
      key: this.#argument,
      isPrefix: this.#request.prefix,
      revision: this.#request.revision,
      largestBytes,
      dropsEndedLeases: this.#flags['drop-ended-leases'],
      includesLeased: this.#flags['include-leased'],
      currentRevision: last.header?.revision ?? 0,
      isNamespaced: last.isNamespaced,
    }
    if (last.hazard === '') return undefined
    return describeRevertHazard(endangered, last.hazard, this.#session.connectionFlags())
  }

  /** Called once every change is written. A skipped key's old value is not written, so the copy may be the last one of that. */
  async #removeCopy({ changes }: EditResponse): Promise<void> {
    if (this.#copy === undefined) return
    const hasSkippedValues = changes.some(({ action, afterBytes }) => action === ChangeAction.SKIP && afterBytes > 0)
    if (!hasSkippedValues || (await this.#isInHistory())) return realFiles.remove(this.#copy)
    this.#session.printStderr(
      `Kept ${this.#copy}, which may have the last copy of the skipped keys' old values. Restore them by repeating the command with --drop-ended-leases or --include-leased, or delete the file.`,
    )
  }

  /** True if a member of release 0.9 has planned to recreate a released lock, because it does not know that rule. */
  async #revivesLock({ knowsReleasedLocks, changes }: EditResponse): Promise<boolean> {
    const created = new Set(changes.filter(({ action }) => action === ChangeAction.CREATE).map(({ key }) => key))
    if (knowsReleasedLocks || this.#flags['include-leased'] || created.size === 0) return false
    for await (const page of await this.#readHistory()) {
      if (page.some(({ key, lease }) => created.has(key) && isLockKey(key, lease))) return true
    }
    return false
  }

  async #preview(batch: RevertInit = {}): Promise<EditResponse> {
    const edit = { case: 'revert', value: { ...this.#request, ...batch } } as const
    return callExplorer(this.#session, ExplorerService.methods.preview, { edit })
  }

  async #readHistory(): Promise<KeyPages> {
    const { key, revision } = this.#request
    return streamKeys(await this.#session.client(), { ...selectRange(key, this.#flags.exact), revision })
  }

  /** Returns undefined if the cluster does not tell whether it still has the revision. */
  #isInHistory(): Promise<boolean | undefined> {
    const { key } = selectRange(this.#request.key, true)
    return this.#session.call(KvService.methods.range, { key, revision: this.#request.revision, countOnly: true }).then(
      () => true,
      (error: unknown) => (hasReason(error, 'Compacted') ? false : undefined),
    )
  }
}
