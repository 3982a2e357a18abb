import { dirname, resolve } from 'node:path'
import { quoteShellWord } from '../../base/shell-word.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { detectEngineKind, type EngineKind } from '../../storage/engine/open.ts'
import {
  divergenceMarkerPath,
  etcdDatabasePath,
  memberDirectory,
  stateDirectories,
  walDirectory,
} from '../member/data-files.ts'

export interface SourceLocation {
  readonly kind: EngineKind
  readonly state: string
  /** Undefined for a state that was set aside, because the log next to it may belong to another history. */
  readonly wal: string | undefined
  /** A complete snapshot that the member had received, but not installed. */
  readonly received: string | undefined
  /** True if the member has found that this state differs from its peers'. */
  readonly isDiverged: boolean
}

/**
 * @param path a data directory, its `member`, or a state directory, under any name
 * @throws Error if there is no state
 */
export async function locateSource(path: string): Promise<SourceLocation> {
  if ((await realFiles.stat(path))?.isDirectory !== true) throw new Error('it is not a directory')
  const members = [memberDirectory(path), path]
  const states = members.map((member) => stateDirectories(member)).flatMap(({ current, next }) => [current, next])
  for (const state of [...states, path].map((each) => resolve(each))) {
    const kind = await detectEngineKind(state)
    if (kind === undefined) continue
    const { current, next } = stateDirectories(dirname(state))
    const received = next !== state && (await detectEngineKind(next)) !== undefined ? next : undefined
    const isDiverged = (await realFiles.stat(divergenceMarkerPath(state))) !== undefined
    return { kind, state, wal: state === current ? walDirectory(dirname(state)) : undefined, received, isDiverged }
  }
  for (const database of members.map(etcdDatabasePath)) {
    if ((await realFiles.stat(database)) === undefined) continue
    throw new Error(
      `it holds etcd's data: run keelsonctl snapshot restore ${quoteShellWord(database)} --skip-hash-check`,
    )
  }
  throw new Error("it holds no state: name a member's data directory, or its member/state")
}
