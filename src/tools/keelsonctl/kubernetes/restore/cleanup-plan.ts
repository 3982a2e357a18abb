/**
 * Decides what `cleanup` deletes.
 *
 * Rules:
 *  1. Kept data is deleted only if a restore in place has replaced its cluster, and it contains no other history.
 *  2. A backup is deleted only if a record says that this cluster has taken its history's place.
 *  3. That history must have been stopped, or be this cluster's source, which the user says is gone. Silence is no evidence.
 *  4. The past of another cluster in the target stays.
 *  5. Generations stay until this cluster has one of its own.
 *  6. A volume without a pod stays, with its kept data.
 *
 * Example: a restore in place replaces A with B, and a drill C is installed from B's backups into the same target. B may delete
 * A's backups until C saves one. C deletes neither B's backups (rule 3) nor A's (rule 4).
 */
import { assert } from '../../../../base/assert.ts'
import type { Origin, Predecessor } from '../../../../generated/keelson/origin.ts'
import type { Backup } from '../../../../operations/lineage/records.ts'
import { dateStop, findSuperseded } from '../../../../operations/lineage/timelines.ts'
import { dataNames } from '../../../../server/member/data-files.ts'
import { unbounded } from '../../../../state/cluster/origin.ts'
import type { TargetKind } from './results.ts'

export interface KeptItem {
  readonly pod: string
  readonly name: string
  readonly bytes: number
}

/** A volume that a scale-down has left. */
export interface LeftoverVolume {
  readonly claim: string
  readonly kept: readonly Omit<KeptItem, 'pod'>[]
}

export interface BackupItem extends Backup {
  readonly kind: TargetKind
}

export interface CleanupFacts {
  /** The clusters and volumes that the controller has replaced. */
  readonly replacedIds: readonly string[]
  /** Of the running cluster. Undefined if the release has no backup target. */
  readonly origin: Origin | undefined
  readonly kept: readonly KeptItem[]
  readonly backups: readonly BackupItem[]
  readonly isSourceGone: boolean
}

export interface CleanupPlan {
  readonly kept: readonly KeptItem[]
  readonly backups: readonly BackupItem[]
  /** What is not this cluster's own, and is not deleted either. */
  readonly staying: readonly { readonly name: string; readonly reason: string }[]
}

/** Each item with the reason why it stays, or with undefined if it is deleted. */
type Verdicts<T> = (readonly [T, string | undefined])[]

export function planCleanup(facts: CleanupFacts, leftovers: readonly LeftoverVolume[]): CleanupPlan {
  const kept = judgeKept(facts)
  const backups = judgeBackups(facts)
  const deleted = <T>(verdicts: Verdicts<T>): T[] =>
    verdicts.flatMap(([item, reason]) => (reason === undefined ? [item] : []))
  const staying = [...kept, ...backups].flatMap(([item, reason]) =>
    reason === undefined ? [] : [{ name: nameItem(item), reason }],
  )
  return { kept: deleted(kept), backups: deleted(backups), staying: [...staying, ...leftovers.flatMap(listLeftover)] }
}

/** The volume itself is listed too, because its former member's data becomes kept data only when a pod uses it again. */
function listLeftover({ claim, kept }: LeftoverVolume): CleanupPlan['staying'] {
  return [
    { name: `the volume ${claim}`, reason: 'a scale-down has left it. Deleting that claim deletes all of its data' },
    ...kept.map(({ name }) => ({ name: `${name} of ${claim}`, reason: 'no pod uses that volume' })),
  ]
}

export function nameItem(item: KeptItem | BackupItem): string {
  return 'pod' in item ? `${item.name} of ${item.pod}` : item.name
}

export function hasOwnBackup({ origin, backups }: CleanupFacts, kind: TargetKind): boolean {
  return backups.some((each) => each.kind === kind && each.origin?.id === origin?.id)
}

function judgeKept({ kept, replacedIds }: CleanupFacts): Verdicts<KeptItem> {
  const judge = ({ pod, name }: KeptItem): string | undefined => {
    const isReplaced = replacedIds.some((id) => name.startsWith(`${dataNames.keptMemberPrefix}${id}.`))
    if (!isReplaced || name.includes('/')) return 'no restore has set it aside'
    if (kept.some((other) => other.pod === pod && other.name.startsWith(`${name}/`)))
      return 'it contains another history'
    return undefined
  }
  return kept.map((each) => [each, judge(each)])
}

/** Returns records that cover what the sources had saved before the restore, even after the restored point. */
function listSources({ predecessors }: Origin): Predecessor[] {
  // A source has one record for the restored point, and others for the later backups that the restore found.
  const sourceIds = predecessors.filter(({ isSource }) => isSource).map(({ id }) => id)
  return predecessors
    .filter(({ id, timeMs }) => sourceIds.includes(id) && timeMs < unbounded)
    .map((each) => ({ ...each, revision: unbounded }))
}

function judgeBackups(facts: CleanupFacts): Verdicts<BackupItem> {
  const { origin, backups, replacedIds, isSourceGone } = facts
  if (backups.length === 0) return []
  assert(origin !== undefined && origin.id !== '', 'backups are judged by a recorded origin')
  // For stored data: only the controller knows of the restores that release 0.5 made.
  const replaced = replacedIds.map((id) => ({ id, revision: unbounded, timeMs: unbounded, isSource: false, start: '' }))
  const stopped = [...origin.predecessors.filter(({ timeMs }) => timeMs === unbounded), ...replaced]
  const predecessors = [...stopped, ...listSources(origin)]
  const silentSince = stopped.map((each) => ({ ...each, timeMs: dateStop(origin.timeMs) }))
  const superseded = findSuperseded({ ...origin, predecessors }, backups)
  const ended = isSourceGone ? superseded : findSuperseded({ ...origin, predecessors: silentSince }, backups)
  const foreign = backups.filter((each) => each.origin?.id !== origin.id)
  const others = new Map(
    foreign.flatMap((each) => (each.origin && !ended.includes(each) ? [[each.origin.id, each.origin]] : [])),
  )
  const shared = [...others.values()].flatMap((other) =>
    findSuperseded({ ...other, predecessors: [...other.predecessors, ...listSources(other)] }, backups),
  )
  const judge = (backup: BackupItem): string | undefined => {
    if (!superseded.includes(backup)) return 'no record says that this cluster has replaced its cluster'
    if (!ended.includes(backup)) return 'its cluster may still run. If it is gone for good, add --source-is-gone'
    if (shared.includes(backup)) return 'another cluster in this target also descends from it'
    if (backup.kind === 'archive' && !hasOwnBackup(facts, 'archive')) return 'this cluster has not been archived yet'
    return undefined
  }
  return foreign.map((each) => [each, judge(each)])
}
