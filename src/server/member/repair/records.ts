/** The record of a data directory's repairs. Unreadable contents fall back to defaults. */
import { join } from 'node:path'
import type { Files } from '../../../platform/io/files.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import { readFields } from '../condition/markers.ts'
import { memberNames } from '../data-files.ts'
import { repairsPerDayMax } from './status.ts'

const dayMs = 24 * 60 * 60 * 1000

export interface RepairHistory {
  readonly total: number
  /** The wall clock times of the latest repairs. */
  readonly recentMs: readonly number[]
  /** With C-Raft, the region's log may lack acknowledged entries up to this global index. See `TierSettings`. */
  readonly uncheckedIndex: number
}

export const noRepairs: RepairHistory = { total: 0, recentMs: [], uncheckedIndex: 0 }

/** @param member the directory that contains `state` */
export async function readHistory(files: Files, member: string): Promise<RepairHistory> {
  const { total, recentMs, uncheckedIndex } = (await readFields(files, join(member, memberNames.repairHistory))) ?? {}
  return {
    total: toCount(total),
    recentMs: Array.isArray(recentMs) ? recentMs.filter(Number.isFinite) : [],
    uncheckedIndex: toCount(uncheckedIndex),
  }
}

export function writeHistory(files: Files, member: string, history: RepairHistory): Promise<void> {
  return replaceFile(files, join(member, memberNames.repairHistory), `${JSON.stringify(history)}\n`)
}

export function addRepair(history: RepairHistory, wallMs: number): RepairHistory {
  return { ...history, total: history.total + 1, recentMs: [...history.recentMs, wallMs].slice(-repairsPerDayMax) }
}

export function countRecentRepairs({ recentMs }: RepairHistory, wallMs: number): number {
  return recentMs.filter((ms) => Math.abs(wallMs - ms) < dayMs).length
}

function toCount(value: unknown): number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0 ? value : 0
}
