/**
 * `DATA/member/DIVERGED` records that this member has committed other entries than its leader.
 *
 * Its data is intact and may hold the only copy of some writes, so the controller must not replace it. Nor may it keep
 * restarting, because the leader would eventually overwrite that data with a snapshot. The marker keeps the pod in
 * quarantine, where an operator can copy the files.
 */
import { join } from 'node:path'
import type { Files } from '../../platform/io/files.ts'
import { replaceFile } from '../../platform/io/replace-file.ts'
import { memberDirectory, memberNames } from '../member/data-files.ts'

const markerPath = (dataDir: string): string => join(memberDirectory(dataDir), memberNames.legacyDivergenceMarker)

export function markDiverged(files: Files, dataDir: string, reason: string): Promise<void> {
  return replaceFile(files, markerPath(dataDir), `${reason}\n`)
}

/** Returns the recorded reason, or undefined if there is no marker. */
export async function readDivergence(files: Files, dataDir: string): Promise<string | undefined> {
  const path = markerPath(dataDir)
  return (await files.stat(path)) === undefined ? undefined : (await files.readFile(path)).toString().trim()
}
