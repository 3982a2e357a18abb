/** Runs a revert from the cluster's history, or from the keys of an archive or a snapshot. The latter uses only etcd's API. */
import { hexId } from '../../../base/bytes.ts'
import type { Revert } from '../../../operations/edits/model.ts'
import { planFromKeys } from '../../../operations/edits/plan-from-keys.ts'
import { type RevertContext, revertFromHistory, writePlan } from '../../../operations/edits/revert.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { memberPod } from '../../../platform/kubernetes/member-pod.ts'
import type { KeyValue } from '../../../state/mvcc/types/key-value.ts'
import { createClient } from '../shared/create-client.ts'
import { connectCluster, openFrontend, warnOfLosses } from '../shared/edits.ts'
import type { Json } from '../shared/json.ts'
import type { Session } from '../shared/session.ts'
import { readConnectedCluster } from './connected-cluster.ts'
import { type BackupRevertFlags, checkPreview, editReport, type RevertFlags } from './preview.ts'

const pageKeys = 1000
/** The share of the memory limit that a revert may take in a member's container, where more could get the member killed. */
const memberMemoryShare = 0.25

export interface OldKeys {
  readonly keys: ReadonlyMap<string, KeyValue>
  readonly revision: number
  /** The cluster of an archive, in hex. */
  readonly clusterId?: string
  /** Name the point that the keys are from, in each output format. */
  readonly description: string
  readonly json: Readonly<Record<string, Json | undefined>>
}

export async function revertToRevision(
  session: Session,
  prefix: string,
  revision: number,
  flags: RevertFlags,
): Promise<void> {
  const context = await createContext(session, prefix, flags)
  const result = await revertFromHistory(context, describeRevert(prefix, revision, flags))
  await session.print(editReport(session, result, flags['dry-run']))
}

export async function revertKeys(
  session: Session,
  prefix: string,
  { keys, revision, clusterId, description, json }: OldKeys,
  flags: BackupRevertFlags,
): Promise<void> {
  const context = await createContext(session, prefix, flags)
  const revert = { ...describeRevert(prefix, revision, flags), onlyDeleted: flags['only-deleted'] }
  const plan = await planFromKeys(context.client, revert, splitIntoPages(keys))
  const targetId = hexId(plan.preview.header?.clusterId ?? 0n)
  if (clusterId !== undefined && targetId !== clusterId && !flags['other-cluster']) {
    throw badArguments(
      `the archive is of cluster ${clusterId}, but --endpoints is cluster ${targetId}: correct it, or add --other-cluster`,
    )
  }
  context.review(plan.preview)
  const report = editReport(session, await writePlan(context, plan), flags['dry-run'])
  await session.print({
    simple: () => [...report.simple(), `The old keys are those of ${description}\n`],
    json: () => Object.assign({ ...json }, report.json()),
  })
}

function describeRevert(key: string, revision: number, flags: RevertFlags): Revert {
  return {
    key,
    prefix: !flags.exact,
    revision,
    dropEndedLeases: flags['drop-ended-leases'],
    includeLeased: flags['include-leased'],
  }
}

async function createContext(session: Session, prefix: string, flags: RevertFlags): Promise<RevertContext> {
  const { environment } = session
  const memoryBytesMax = environment[memberPod.urlVariable] ? memberMemoryShare * process.constrainedMemory() : 0
  return {
    cluster: connectCluster(session),
    client: await session.client(),
    environment,
    connectionFlags: session.connectionFlags(),
    isDryRun: flags['dry-run'],
    readPosition: () => readConnectedCluster(session),
    notify: (text) => session.printStderr(text),
    openFrontend: () => openFrontend(session, 'reverting', 'run the same command again, without --digest'),
    async connect(bytes) {
      const options = await session.clientOptions()
      return createClient({ ...options, requestBytesMax: options.requestBytesMax ?? bytes })
    },
    review(preview) {
      if (!flags['dry-run']) checkPreview(session, prefix, preview, flags)
      warnOfLosses(session, preview.changes)
    },
    checkMemory(bytes) {
      if (memoryBytesMax === 0 || bytes <= memoryBytesMax) return
      const remedy = "Run it now on another machine, with 'kubectl keelson revert'"
      throw new Error(`this revert needs too much of the member's memory, and nothing was written. ${remedy}`)
    },
  }
}

async function* splitIntoPages(keys: ReadonlyMap<string, KeyValue>): AsyncGenerator<KeyValue[]> {
  const sorted = [...keys.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  for (let start = 0; start < sorted.length; start += pageKeys) yield sorted.slice(start, start + pageKeys)
}
