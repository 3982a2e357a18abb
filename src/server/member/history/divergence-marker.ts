/** `member/state/DIVERGED` marks a state that may hold the only copy of some writes, and is therefore never deleted. */
import { LogDiverged } from '../../../consensus/raft/divergence.ts'
import type { Files } from '../../../platform/io/files.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import { divergenceMarkerPath, stateDirectories } from '../data-files.ts'
import { readFields } from '../repair/records.ts'

export interface Divergence {
  readonly reason: string
  /** The members that agree with each other. If there are any, the next start repairs the state. */
  readonly majority: readonly bigint[]
}

/** This member differs from a majority, and cannot take the majority's state. */
export class HistoryDiverged extends Error {
  override readonly name = 'HistoryDiverged'

  constructor({ reason }: Divergence, obstacle: string) {
    super(
      `${reason}. This member cannot repair itself: ${obstacle}. ` +
        'The members were probably restored from copies of different ages, and this data directory may hold writes that the others lack. ' +
        'Keep a copy of it, then remove this member from the cluster and add it again with an empty data directory',
    )
  }
}

const markerPath = (directory: string): string => divergenceMarkerPath(stateDirectories(directory).current)

/** @param directory the directory that contains `state` */
export function markDivergence(files: Files, directory: string, { reason, majority }: Divergence): Promise<void> {
  return replaceFile(files, markerPath(directory), `${JSON.stringify({ reason, majority: majority.map(String) })}\n`)
}

/** Marks the state if `failure`, which has stopped the member, is a conflict with the leader's log. */
export async function markIfLogDiverged(files: Files, directory: string, failure: unknown): Promise<void> {
  if (failure instanceof LogDiverged) await markDivergence(files, directory, { reason: failure.message, majority: [] })
}

/** Returns the marker only if it names a majority. */
export async function readOutvoted(files: Files, directory: string): Promise<Divergence | undefined> {
  const { reason, majority } = (await readFields(files, markerPath(directory))) ?? {}
  const ids = Array.isArray(majority) ? majority.filter((id) => /^\d+$/.test(id)).map(BigInt) : []
  return ids.length === 0 ? undefined : { reason: String(reason), majority: ids }
}

export async function clearDivergence(files: Files, directory: string): Promise<void> {
  await files.remove(markerPath(directory))
  await files.syncDirectory(stateDirectories(directory).current)
}
