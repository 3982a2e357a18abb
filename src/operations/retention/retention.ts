/** Implements `snapshot save --keep`. A snapshot is deleted only if the new one is shown to continue its history. */

import { assert } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import { findObjectFault, isCold, isDenied, type SnapshotStore } from '../backup/snapshot-store.ts'
import { judgeSnapshot } from '../lineage/ownership.ts'
import { type ListedSnapshot, listOrphanedFingerprints, listSnapshots, openHistory } from './catalog.ts'
import { findDiscontinuity } from './continuity.ts'
import type { History } from './history.ts'
import { readOriginFile } from './origin-file.ts'

export interface RetentionOptions {
  /** The name of the series, with `{time}`. */
  readonly pattern: string
  /** The snapshot that has just been saved and verified, and its history. */
  readonly newest: string
  readonly history: History
  /** How many snapshots of this history stay, including `newest`. */
  readonly keep: number
  readonly signal: AbortSignal
}

/**
 * `kept`: the new snapshot is not known to continue this one. `denied`: the store forbids the deletion. `cold`: the snapshot is in
 * cold storage, and nothing records its origin.
 */
export type RetentionStep =
  | { readonly outcome: 'deleted'; readonly name: string }
  | { readonly outcome: 'kept' | 'denied' | 'cold'; readonly name: string; readonly reason: string }

/** A snapshot that stays anyway is only counted, and its first rows suffice for that. */
const countedRows = 100
/**
 * Each deletion is preceded by a full comparison. Without a limit, every backup into a store that forbids deletions
 * would read all earlier ones.
 */
const denialsMax = 3

/** Yields each snapshot that does not count towards `keep`. Also deletes the fingerprints whose snapshots are gone. */
export async function* applyRetention(store: SnapshotStore, options: RetentionOptions): AsyncGenerator<RetentionStep> {
  const { pattern, newest, keep } = options
  assert(keep >= 1, 'retention keeps the new snapshot', keep)
  const older = (await listSnapshots(store, pattern)).filter(({ name }) => name !== newest)
  const counted = [newest]
  while (counted.length < keep) {
    const snapshot = older.pop()
    if (snapshot === undefined) break
    const kept = await compare(store, snapshot, options, countedRows)
    if (kept === undefined) counted.push(snapshot.name)
    else yield kept
  }
  let denials = 0
  // The oldest go first, because their locks expire first.
  for (const snapshot of older) {
    const { name } = snapshot
    assert(counted.length === keep && !counted.includes(name), 'enough other snapshots of this history stay', name)
    const mayDelete = denials < denialsMax
    const kept = await compare(store, snapshot, options, mayDelete ? undefined : countedRows)
    const step = kept ?? (mayDelete ? await remove(store, name) : undefined)
    if (step === undefined) continue
    if (step.outcome === 'denied' && ++denials === denialsMax)
      yield { ...step, reason: `${step.reason} (no newer snapshot is tried)` }
    else yield step
  }
  for (const name of await listOrphanedFingerprints(store, pattern)) {
    const step = await remove(store, name)
    if (step.outcome === 'denied') yield step
  }
}

/** Returns undefined if the new snapshot continues the named one. */
async function compare(
  store: SnapshotStore,
  snapshot: ListedSnapshot,
  { history, signal }: RetentionOptions,
  rowsMax: number | undefined,
): Promise<RetentionStep | undefined> {
  const { name, timeMs: olderMs } = snapshot
  async function compareReadable(): Promise<RetentionStep | undefined> {
    await using older = await openHistory(store, name, [], signal)
    const reason = await findDiscontinuity(history, older, { olderMs, rowsMax })
    return reason === undefined ? undefined : { outcome: 'kept', name, reason }
  }
  try {
    return await compareReadable().catch((error: unknown) => {
      if (!isCold(error)) throw error
      return compareCold(store, snapshot, history)
    })
  } catch (error) {
    signal.throwIfAborted()
    return { outcome: 'kept', name, reason: `it cannot be compared: ${errorMessage(error)}` }
  }
}

/** Without the contents, only the records can permit a deletion. */
async function compareCold(
  store: SnapshotStore,
  { name, timeMs }: ListedSnapshot,
  history: History,
): Promise<RetentionStep | undefined> {
  const older = await readOriginFile(store, name)
  const ownership = older && judgeSnapshot(history, older, timeMs)
  if (ownership?.is === 'own') return undefined
  if (ownership?.is === 'other') return { outcome: 'kept', name, reason: ownership.reason }
  return {
    outcome: 'cold',
    name,
    reason: 'it is in cold storage, and its origin is unknown: let a lifecycle rule expire it',
  }
}

async function remove(store: SnapshotStore, name: string): Promise<RetentionStep> {
  try {
    await store.remove(name)
  } catch (error) {
    if (isDenied(error)) return { outcome: 'denied', name, reason: errorMessage(error) }
    // A person or a concurrent save may have deleted the file.
    if (findObjectFault(error) !== 'missing') throw error
  }
  return { outcome: 'deleted', name }
}
