/** Finds kept data: directories that may hold the only copy of some writes, and that only an operator deletes. */
import { join } from 'node:path'
import { errorCode, type Files } from '../../platform/io/files.ts'
import { dataNames, divergenceMarkerPath, memberNames, stateDirectories } from './data-files.ts'

/** A replaced state, or the whole directory of a former member. */
export const keptKinds = ['state', 'member'] as const

export interface KeptData {
  readonly kind: (typeof keptKinds)[number]
  /** Relative to the data directory. */
  readonly name: string
  readonly bytes: number
}

/** The kept states inside a former member's directory are listed and measured separately, because each is its own history. */
export async function listKeptData(files: Files, dataDir: string): Promise<KeptData[]> {
  const kept: KeptData[] = []
  const add = async (kind: KeptData['kind'], name: string): Promise<void> => {
    kept.push({ kind, name, bytes: await measure(files, join(dataDir, name)) })
  }
  for (const name of await listEntries(files, dataDir)) {
    if (name !== dataNames.member && !isKeptMember(name)) continue
    for (const state of (await listEntries(files, join(dataDir, name))).filter(isKeptState))
      await add('state', join(name, state))
    if (name !== dataNames.member) await add('member', name)
  }
  return kept
}

/** True if a member's directory holds a kept state, or a state that is marked as diverged. */
export async function holdsOtherHistory(files: Files, member: string): Promise<boolean> {
  const { current, old } = stateDirectories(member)
  for (const state of [current, old]) if ((await files.stat(divergenceMarkerPath(state))) !== undefined) return true
  const names = await listEntries(files, member)
  return names.includes(memberNames.legacyDivergenceMarker) || names.some(isKeptState)
}

function isKeptState(name: string): boolean {
  return matches(name, memberNames.keptStatePrefix, /^\d+$/)
}

function isKeptMember(name: string): boolean {
  return (
    matches(name, dataNames.keptMemberPrefix, /^[\da-f]+\.\d+$/) || matches(name, dataNames.removedPrefix, /^[\da-f]+$/)
  )
}

function matches(name: string, prefix: string, rest: RegExp): boolean {
  return name.startsWith(prefix) && rest.test(name.slice(prefix.length))
}

/** The size of a file or directory, without the kept states in it. 0 if it does not exist. */
export async function measure(files: Files, path: string): Promise<number> {
  const stat = await files.stat(path)
  if (stat?.isDirectory !== true) return stat?.bytes ?? 0
  let bytes = 0
  for (const name of await listEntries(files, path))
    if (!isKeptState(name)) bytes += await measure(files, join(path, name))
  return bytes
}

/** An operator may delete kept data at any time. */
function listEntries(files: Files, directory: string): Promise<string[]> {
  return files.list(directory).catch((error: unknown) => {
    if (errorCode(error) !== 'ENOENT') throw error
    return []
  })
}
