/** Implements `snapshot save --keep`. A snapshot is deleted only if the new one is shown to continue its history. */
import { errorMessage } from '../../base/error-message.ts'
import { findObjectFault, isDenied, type SnapshotStore } from '../backup/snapshot-store.ts'
import { listOrphanedFingerprints, listSnapshots, openHistory } from './catalog.ts'
import type { History } from './history.ts'
import { findDiscontinuity } from './lineage.ts'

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

/** `kept`: the new snapshot is not known to continue this one. `denied`: the store forbids the deletion. */
export type RetentionStep =
  | { readonly outcome: 'deleted'; readonly name: string }
  | { readonly outcome: 'kept' | 'denied'; readonly name: string; readonly reason: string }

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
  const names = (await listSnapshots(store, pattern)).map(({ name }) => name).filter((name) => name !== newest)
  for (let count = 1; count < keep; ) {
    const name = names.pop()
    if (name === undefined) break
    const kept = await compare(store, name, options, countedRows)
    if (kept === undefined) count++
    else yield kept
  }
  let denials = 0
  // The oldest go first, because their locks expire first.
  for (const name of names) {
    const mayDelete = denials < denialsMax
    const kept = await compare(store, name, options, mayDelete ? undefined : countedRows)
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
  name: string,
  { history, signal }: RetentionOptions,
  rowsMax: number | undefined,
): Promise<RetentionStep | undefined> {
  try {
    await using older = await openHistory(store, name, [], signal)
    const reason = await findDiscontinuity(history, older, rowsMax)
    return reason === undefined ? undefined : { outcome: 'kept', name, reason }
  } catch (error) {
    signal.throwIfAborted()
    return { outcome: 'kept', name, reason: `it cannot be compared: ${errorMessage(error)}` }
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
