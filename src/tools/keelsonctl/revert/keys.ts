/** Reverts a prefix to the keys of an archive or a snapshot. It uses only etcd's API. */
import { hexId } from '../../../base/bytes.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool, type FlagValues } from '../../../platform/command-line/flags.ts'
import type { KeyValue } from '../../../state/mvcc/types/key-value.ts'
import type { Json } from '../shared/json.ts'
import type { Session } from '../shared/session.ts'
import { RevertWriter } from './batches.ts'
import { planRevert } from './plan.ts'
import { checkPreview, editReport, type revertFlags } from './preview.ts'

const pageKeys = 1000

export const backupRevertFlags = {
  'only-deleted': bool('only recreate the keys that no longer exist; keep later updates and new keys'),
  'other-cluster': bool('allow a backup of another cluster, such as the one that this cluster was restored from'),
}
export type BackupRevertFlags = FlagValues<typeof revertFlags & typeof backupRevertFlags>

export interface OldKeys {
  readonly keys: ReadonlyMap<string, KeyValue>
  /** The cluster of an archive, in hex. */
  readonly clusterId?: string
  /** Name the point that the keys are from, in each output format. */
  readonly description: string
  readonly json: Readonly<Record<string, Json | undefined>>
}

export async function revertKeys(
  session: Session,
  prefix: string,
  { keys: old, clusterId, description, json }: OldKeys,
  flags: BackupRevertFlags,
): Promise<void> {
  const plan = await planRevert(session, prefix, splitIntoPages(old), flags)
  let { preview } = plan
  const targetId = hexId(preview.header?.clusterId ?? 0n)
  if (clusterId !== undefined && targetId !== clusterId && !flags['other-cluster']) {
    throw badArguments(
      `the archive is of cluster ${clusterId}, but --endpoints is cluster ${targetId}: correct it, or add --other-cluster`,
    )
  }
  if (!flags['dry-run']) {
    checkPreview(session, prefix, preview, flags)
    preview = { ...preview, header: (await new RevertWriter(session, plan.writes).run()) ?? preview.header }
  }
  const report = editReport(session, preview, flags['dry-run'])
  await session.print({
    simple: () => [...report.simple(), `The old keys are those of ${description}\n`],
    json: () => Object.assign({ ...json }, report.json()),
  })
}

async function* splitIntoPages(keys: ReadonlyMap<string, KeyValue>): AsyncGenerator<KeyValue[]> {
  const sorted = [...keys.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  for (let start = 0; start < sorted.length; start += pageKeys) yield sorted.slice(start, start + pageKeys)
}
