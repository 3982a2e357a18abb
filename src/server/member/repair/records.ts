/**
 * The two files that carry a repair across restarts. They are on a disk that has already damaged data, so unreadable
 * contents fall back to defaults. Releases before 0.4 ignore both.
 */
import { dirname, join } from 'node:path'
import { errorCode, type Files } from '../../../platform/io/files.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import { damageMarkerPath, memberNames } from '../data-files.ts'

export interface DamageMarker {
  readonly damage: string
  /** True if the member failed to apply its log, so that running on this state again would be pointless. */
  readonly halted: boolean
  /** How often the running member was closed to repair this state. */
  readonly attempts: number
}

export interface RepairHistory {
  readonly total: number
  /** The wall clock times of the latest repairs. */
  readonly recentMs: readonly number[]
}

/** @param directory the directory that contains `state` */
export async function readMarker(files: Files, directory: string): Promise<DamageMarker | undefined> {
  const path = damageMarkerPath(directory)
  const fields = await readFields(files, path)
  if (fields === undefined) return undefined
  const { damage, halted, attempts } = fields
  return {
    damage: typeof damage === 'string' ? damage : `${path} marks the state as damaged`,
    halted: halted === true,
    attempts: toCount(attempts),
  }
}

/** Creates the state's directory if it is missing, but never the data directory. */
export async function writeMarker(files: Files, directory: string, marker: DamageMarker): Promise<void> {
  const path = damageMarkerPath(directory)
  if ((await files.stat(directory)) !== undefined) await files.makeDirectory(dirname(path))
  await replaceFile(files, path, `${JSON.stringify(marker)}\n`)
}

export async function readHistory(files: Files, directory: string): Promise<RepairHistory> {
  const { total, recentMs } = (await readFields(files, join(directory, memberNames.repairHistory))) ?? {}
  return { total: toCount(total), recentMs: Array.isArray(recentMs) ? recentMs.filter(Number.isFinite) : [] }
}

export function writeHistory(files: Files, directory: string, history: RepairHistory): Promise<void> {
  return replaceFile(files, join(directory, memberNames.repairHistory), `${JSON.stringify(history)}\n`)
}

/** Returns undefined if the file does not exist, and no fields if it is damaged. */
export async function readFields(files: Files, path: string): Promise<Record<string, unknown> | undefined> {
  if ((await files.stat(path)) === undefined) return undefined
  try {
    return { ...JSON.parse((await files.readFile(path)).toString()) }
  } catch (error) {
    if (error instanceof SyntaxError || errorCode(error) === 'EIO') return {}
    throw error
  }
}

function toCount(value: unknown): number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0 ? value : 0
}
