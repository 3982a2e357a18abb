/** A model of one cluster: its log, its rows and its origin record, which the real code maintains. */
import { hexId } from '../../../src/base/bytes.ts'
import type { Origin } from '../../../src/generated/keelson/origin.ts'
import type { Backup, Writer } from '../../../src/operations/lineage/records.ts'
import type { Change, History } from '../../../src/operations/retention/history.ts'
import { computeClusterId } from '../../../src/state/cluster/ids.ts'
import { ifAssigned, mergeOrigin } from '../../../src/state/cluster/origin.ts'

/** Immutable, so that a backup and a copy of a disk are plain references. */
export interface Disk {
  /** The truth, which no decision sees: the history, and a unique number for each entry of its log. */
  readonly life: number
  readonly log: readonly number[]
  readonly memberId: bigint
  readonly record: Origin
  readonly revision: number
  readonly compactRevision: number
  readonly rows: readonly Change[]
}

export interface Snapshot extends Backup, History {
  readonly disk: Disk
  isCold: boolean
}

export function start(disk: Disk, entry: number, timeMs: number): Disk {
  const log = [...disk.log, entry]
  const announcement = {
    origin: disk.record,
    appliedIndex: disk.log.length,
    nonce: `a${entry}`,
    timeMs,
    memberId: '',
    compactToFit: '',
    quotaBytes: 0,
  }
  return { ...disk, log, record: mergeOrigin(disk.record, announcement, log.length, identify(disk).clusterId) }
}

export function putNewKey(disk: Disk, entry: number): Disk {
  const main = disk.revision + 1
  const row = { main, sub: 0, createRevision: main, keyNumber: entry, keyHash: entry, rowHash: entry }
  return { ...disk, log: [...disk.log, entry], revision: main, rows: [...disk.rows, row] }
}

/** Deletes every key and compacts, as a service registry does over time. */
export function turnOver(disk: Disk, entry: number): Disk {
  return { ...raise(disk, disk.revision + 1), log: [...disk.log, entry], rows: [] }
}

export function raise(disk: Disk, revision: number): Disk {
  return { ...disk, revision, compactRevision: revision }
}

export function continues(later: Disk, earlier: Disk): boolean {
  return later.life === earlier.life && earlier.log.every((entry, index) => later.log[index] === entry)
}

export function identify({ memberId, record, revision, log }: Disk): Writer & { readonly appliedIndex: number } {
  return {
    clusterId: hexId(computeClusterId([memberId])),
    origin: ifAssigned(record),
    revision,
    appliedIndex: log.length,
  }
}

export function takeSnapshot(disk: Disk, name: string, timeMs: number): Snapshot {
  const { clusterId: _, ...standing } = identify(disk)
  return {
    ...standing,
    name,
    disk,
    fromMs: timeMs,
    toMs: timeMs,
    isCold: false,
    memberIds: [hexId(disk.memberId)],
    compactRevision: disk.compactRevision,
    hashMask: ~0,
    async *changes() {
      yield disk.rows
    },
    [Symbol.asyncDispose]: async () => {},
  }
}
