import { type SpawnSyncReturns, spawnSync } from 'node:child_process'

/** Runs git, and returns its status and all of its output. */
export function git(args: readonly string[], cwd = process.cwd()): SpawnSyncReturns<string> {
  return spawnSync('git', args, { cwd, encoding: 'utf8', maxBuffer: Number.POSITIVE_INFINITY })
}
