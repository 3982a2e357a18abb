/** Implements `snapshot save --keep`. A snapshot is deleted only if the new one is shown to continue its history. */
import { errorMessage } from '../../base/error-message.ts'
import { digestBytes } from '../../client/snapshot.ts'
import { EtcdDatabase } from '../../state/etcd-database/database.ts'
import type { SnapshotStore } from '../backup/snapshot-store.ts'
import { findDiscontinuity } from './lineage.ts'
import { withReadAhead } from './read-ahead.ts'

export interface RetentionOptions {
  /** The snapshot that has just been saved and verified. */
  readonly newest: string
  /** The parts of a name around its time. */
  readonly before: string
  readonly after: string
  /** How many snapshots of this history stay, including `newest`. */
  readonly keep: number
  readonly signal: AbortSignal
}

/** `keptBecause` is undefined for a deleted snapshot. */
export interface RetentionStep {
  readonly name: string
  readonly keptBecause: string | undefined
}

const timePattern = /^\d{8}T\d{6}Z$/
/** A snapshot that stays anyway is only counted, and its first rows suffice for that. */
const countedRows = 100

/** Yields each snapshot that is deleted or that does not count towards `keep`, from the newest to the oldest. */
export async function* applyRetention(store: SnapshotStore, options: RetentionOptions): AsyncGenerator<RetentionStep> {
  const { newest, before, after, keep, signal } = options
  const names = (await store.list(before)).filter(
    (name) =>
      name !== newest &&
      name.endsWith(after) &&
      timePattern.test(name.slice(before.length, name.length - after.length)),
  )
  await using newer = await openDatabase(store, newest, signal)
  let count = 1
  for (const name of names.sort().reverse()) {
    const isSurplus = count >= keep
    let keptBecause: string | undefined
    try {
      await using older = await openDatabase(store, name, signal)
      keptBecause = await findDiscontinuity(newer, older, isSurplus ? undefined : countedRows)
    } catch (error) {
      signal.throwIfAborted()
      keptBecause = `it cannot be compared: ${errorMessage(error)}`
    }
    if (keptBecause === undefined) count++
    if (keptBecause === undefined && isSurplus) await store.remove(name)
    if (keptBecause !== undefined || isSurplus) yield { name, keptBecause }
  }
}

async function openDatabase(store: SnapshotStore, name: string, signal: AbortSignal): Promise<EtcdDatabase> {
  const stored = await store.open(name)
  try {
    return await EtcdDatabase.fromOpenFile(withReadAhead(stored), stored.bytes - digestBytes, () =>
      signal.throwIfAborted(),
    )
  } catch (error) {
    await stored.close()
    throw error
  }
}
