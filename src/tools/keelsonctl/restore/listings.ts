/** Lists a backup target from a pod that can read it. */
import type { ListedSnapshot } from './agent.ts'
import type { Runner } from './runner.ts'
import type { BackupTarget } from './site.ts'

export type ArchiveSpan = {
  readonly from_time: string
  readonly to_time: string
  readonly from_revision: number
  readonly to_revision: number | 'damaged'
}

/** The JSON output of `archive list`. */
export type ArchiveListing = {
  readonly generations: readonly (ArchiveSpan & { readonly cluster_id: string })[]
  readonly outages: readonly (ArchiveSpan & { readonly kind: string })[]
  readonly problems: readonly string[]
}

export function listTargetSnapshots(runner: Runner, { location, storeFlags }: BackupTarget): Promise<ListedSnapshot[]> {
  return runner.json(['k8s', 'agent', 'list', location, ...storeFlags])
}

export function listTargetArchive(runner: Runner, { location, storeFlags }: BackupTarget): Promise<ArchiveListing> {
  return runner.json(['archive', 'list', location, '--write-out=json', ...storeFlags], { acceptsPartial: true })
}
