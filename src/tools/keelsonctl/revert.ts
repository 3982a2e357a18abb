/** `revert`: restores the keys under a prefix to their state at a revision. */

import { createHash } from 'node:crypto'
import { hasReason } from '../../base/errors.ts'
import { describeRevertHazard } from '../../base/revert-hazard.ts'
import { type EditGrowth, EditResponse, ExplorerService, type RevertInit } from '../../generated/keelson/explorer.ts'
import { badArguments, ExitCode, Failure } from '../../platform/command-line/failure.ts'
import { integer, text } from '../../platform/command-line/flags.ts'
import { command } from './shared/command.ts'
import { callExplorer, parseKeyArgument } from './shared/explorer.ts'
import { checkRevertArguments, editReport, rejectAmbiguousPrefix, revertFlags } from './shared/revert.ts'
import { writeBatches } from './shared/revert-batches.ts'
import { backupRevertFlags, txnKeysMax } from './shared/revert-keys.ts'
import type { Session } from './shared/session.ts'
import { sourceFlags } from './shared/snapshot-source.ts'

/** One transaction of a revert. */
interface Batch {
  readonly edit: { readonly case: 'revert'; readonly value: RevertInit }
  readonly preview: EditResponse
}

const resumeAdvice = 'run the same command again, without --digest, to revert the remaining keys'
const compactedAdvice =
  'the revision has been compacted meanwhile, so a second run cannot work. Revert the remaining keys from a backup, with --from-snapshot or archive revert'

const snapshotFlags = { ...backupRevertFlags, ...sourceFlags }

export const revert = command({
  name: 'revert',
  usage: 'revert [options] <prefix> --to-revision <revision> | --from-snapshot <filename>',
  summary: 'Restores the keys under a prefix to their state at a revision or in a snapshot',
  description: `Restores changed and deleted keys, and deletes newly created ones. This creates a new revision, so a revert can itself be
reverted. Up to 10,000 keys or the member's --max-request-bytes are written in one transaction, and more in several. If a key
changes concurrently, the command stops before that key's transaction. After an interruption, run the command again
before the revision is compacted: keys that are already restored stay as they are. If the revert's own writes could make
--compact-to-fit remove the revision, the command writes nothing, and prints the commands that revert from a snapshot.

With --from-snapshot, the old keys come from a snapshot file, an s3:// name or a data directory. On Kubernetes, they can also
come from a name that 'backups' lists. This works after a compaction, and with etcd. A transaction then has up to ${txnKeysMax} keys,
and --to-revision defaults to the snapshot's revision.`,
  flags: {
    'to-revision': integer('the revision to restore'),
    'from-snapshot': { ...text('the snapshot that has the old keys'), isFile: true },
    ...revertFlags,
    ...snapshotFlags,
  },
  async run({ session, flags, args, given }) {
    const key = checkRevertArguments(session, args, flags, given)
    const revision = flags['to-revision']
    if (revision < 1 && (given.has('to-revision') || !given.has('from-snapshot')))
      throw badArguments('revert needs --to-revision, 1 or higher: keelsonctl history shows those of a key')
    if (given.has('from-snapshot')) {
      if (flags['from-snapshot'] === '') throw badArguments('--from-snapshot is empty: give the name of a snapshot')
      return (await import('./revert-snapshot.ts')).revertFromSnapshot(session, parseKeyArgument(key), flags)
    }
    const unused = Object.keys(snapshotFlags).find((flag) => given.has(flag))
    if (unused !== undefined) throw badArguments(`--${unused} needs --from-snapshot`)
    const value = {
      key: parseKeyArgument(key),
      prefix: !flags.exact,
      revision,
      dropEndedLeases: flags['drop-ended-leases'],
    }
    const batches = await previewBatches(session, value)
    const preview = summarize(batches)
    const hazard = await findHazard(session, batches)
    const endangered = {
      ...{ key, isPrefix: value.prefix, revision, dropsEndedLeases: value.dropEndedLeases },
      largestBytes: preview.changes.reduce((most, each) => Math.max(most, each.key.length + each.afterBytes), 0),
      currentRevision: preview.header?.revision ?? 0,
      isNamespaced: batches.some((batch) => batch.preview.isNamespaced),
    }
    const refusal = hazard && describeRevertHazard(endangered, hazard, session.connectionFlags())
    if (flags['dry-run']) {
      if (refusal) session.printStderr(`Warning: ${refusal}`)
      if (batches.length > 1) session.printStderr(`This revert needs ${batches.length} transactions.`)
      return session.print(editReport(session, preview, true))
    }
    if (flags.digest === '') rejectAmbiguousPrefix(session, value.key, preview)
    else if (flags.digest !== preview.digest)
      throw new Failure(
        ExitCode.Error,
        'the keys have changed since the preview, and nothing was written: preview again',
      )
    if (refusal) throw new Failure(ExitCode.Error, refusal)
    await session.print(editReport(session, { ...preview, header: await applyBatches(session, batches) }, false))
  },
})

async function previewBatches(session: Session, revert: RevertInit): Promise<Batch[]> {
  const batches: Batch[] = []
  let from = ''
  let earlierGrowth: EditGrowth | undefined
  do {
    const edit = { case: 'revert', value: { ...revert, batched: true, from, earlierGrowth } } as const
    const preview = await callExplorer(session, ExplorerService.methods.preview, { edit })
    batches.push({ edit, preview })
    from = preview.next
    earlierGrowth = preview.growth
  } while (from !== '')
  return batches
}

/** Returns the cause if the writes could compact the revision that they restore. */
async function findHazard(session: Session, batches: readonly Batch[]): Promise<string | undefined> {
  const previews = batches.map(({ preview }) => preview)
  if (previews.every(({ growth }) => growth !== undefined)) return previews.at(-1)?.hazard
  if (previews.every(({ changes }) => changes.length === 0)) return undefined
  return (await import('./revert-estimate.ts')).estimateHazard(session, previews)
}

/** A single batch keeps the member's digest, which `Apply` also accepts. */
function summarize(batches: readonly Batch[]): EditResponse {
  const previews = batches.map(({ preview }) => preview)
  const digests = previews.map(({ digest }) => digest).join()
  return EditResponse.create({
    header: previews.at(-1)?.header,
    changes: previews.flatMap(({ changes }) => changes),
    unchanged: previews.reduce((sum, { unchanged }) => sum + unchanged, 0),
    digest: previews.length === 1 ? digests : createHash('sha256').update(digests).digest('hex'),
  })
}

/** Returns the header of the last transaction. */
async function applyBatches(session: Session, batches: readonly Batch[]): Promise<EditResponse['header']> {
  // The advice comes first, because a process that is killed cannot print it.
  if (batches.length > 1)
    session.printStderr(`Reverting in ${batches.length} transactions. If this is interrupted, ${resumeAdvice}.`)
  let header: EditResponse['header']
  let applied = 0
  const previews = batches.map(({ edit, preview }) => ({ ...preview, edit }))
  try {
    await writeBatches(session, previews, async ({ edit, digest }) => {
      header = (await callExplorer(session, ExplorerService.methods.apply, { edit, digest })).header
      applied++
    })
  } catch (error) {
    const advice = hasReason(error, 'Compacted') ? compactedAdvice : resumeAdvice
    if (applied > 0) session.printStderr(`${applied} of ${batches.length} transactions were applied: ${advice}.`)
    throw error
  }
  return header
}
