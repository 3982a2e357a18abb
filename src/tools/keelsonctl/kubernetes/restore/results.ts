/** The JSON that the plugin reads from the commands that it runs in pods. The two can be of different releases, so a new field is optional. */
import { type ShapeOf, shape } from '../../../../base/shape.ts'

const { boolean, count, hex, list, number, object, optional, string } = shape

const keptData = list(object({ name: string, bytes: count }))

/** The output of `kept list`. */
export const keptListing = object({ kept: keptData })

export const volumeReport = object({
  freeBytes: number,
  kept: keptData,
  /** Absent if the pod runs no member. */
  revision: optional(count),
})
export type VolumeReport = ShapeOf<typeof volumeReport>

export const listedSnapshot = object({
  name: string,
  timeMs: number,
  revision: optional(count),
  bytes: optional(count),
  isEncrypted: optional(boolean),
  /** Why the optional fields are absent. */
  problem: optional(string),
})
export type ListedSnapshot = ShapeOf<typeof listedSnapshot>

export const verifiedSnapshot = object({
  revision: count,
  keys: count,
  bytes: count,
  /** Of the whole unencrypted file. */
  sha256: hex,
})
export type VerifiedSnapshot = ShapeOf<typeof verifiedSnapshot>

/** `timeMs` is by the pod's clock. */
export const stagedSnapshot = object({ timeMs: number })

const span = {
  from_time: string,
  to_time: string,
  from_revision: count,
  to_revision: (value: unknown, path: string): number | 'damaged' => (value === 'damaged' ? value : count(value, path)),
}

/** The output of `archive list`. */
export const archiveListing = object({
  generations: list(object({ ...span, cluster_id: string, location: string })),
  outages: list(object({ ...span, kind: string })),
  problems: list(string),
})
export type ArchiveListing = ShapeOf<typeof archiveListing>
export type ArchiveSpan = ArchiveListing['generations' | 'outages'][number]

/** The output of `archive restore`. `time` is when the last restored change was archived. */
export const reachedPoint = object({ time: string, complete_until: optional(string) })
export type ReachedPoint = ShapeOf<typeof reachedPoint>

/** The archive is cleaned first, because it shows soonest that another cluster still writes. */
export const targetKinds = ['archive', 'snapshots'] as const
export type TargetKind = (typeof targetKinds)[number]

const memberSettings = object({
  memberId: string,
  index: count,
  compactToFit: string,
  quotaBytes: number,
  isLearner: boolean,
})

const origin = object({
  id: string,
  kind: string,
  timeMs: number,
  clusterId: string,
  source: string,
  sourceRevision: count,
  version: count,
  index: count,
  starts: list(object({ index: count, nonce: string })),
  predecessors: list(object({ id: string, revision: count, timeMs: number, isSource: boolean, start: string })),
  isFoundedEmpty: boolean,
  inheritsIfNew: boolean,
  memberSettings: list(memberSettings),
  // For stored data: the origin files of releases up to 0.8 lack it.
  startRevision: (value: unknown, path: string): number => optional(count)(value, path) ?? 0,
  // Only a record without an ID has this mark, and no backup carries such a record.
  awaitsFloor: (): boolean => false,
})

/** The origin of the running cluster, and the readable backups in one target. */
export const targetSurvey = object({
  origin,
  backups: list(
    object({
      name: string,
      origin: optional(origin),
      revision: count,
      appliedIndex: count,
      memberIds: list(string),
      fromMs: number,
      toMs: number,
      clusterId: optional(string),
      logEnd: optional(object({ appliedIndex: count, lastStart: object({ index: count, nonce: string }) })),
      chain: optional(string),
      isAbandoned: optional(boolean),
    }),
  ),
})
export type TargetSurvey = ShapeOf<typeof targetSurvey>

/** The input of the steps `delete` and `move`: the running cluster, and the backups as the preview has seen them. */
export const backupDeletion = object({ originId: string, backups: list(object({ name: string, toMs: number })) })
export type BackupDeletion = ShapeOf<typeof backupDeletion>
