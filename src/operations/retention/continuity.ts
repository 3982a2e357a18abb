/** Checks that a snapshot is a later state of another snapshot's history: first by their records, then by their contents. */
import { judgeSnapshot } from '../lineage/ownership.ts'
import type { Standing } from '../lineage/records.ts'
import type { Change, History } from './history.ts'

export interface ContinuityOptions {
  /** The time in the older snapshot's name. */
  readonly olderMs?: number
  /** Stops early, and then reports only a contradiction in these first rows. */
  readonly rowsMax?: number | undefined
}

/**
 * Returns why `newer` is not known to continue `older`, as a clause about `older`, or undefined if it does.
 * @throws the error of a read or of a damaged file
 */
export async function findDiscontinuity(
  newer: History,
  older: History,
  { olderMs = Number.POSITIVE_INFINITY, rowsMax = Number.POSITIVE_INFINITY }: ContinuityOptions = {},
): Promise<string | undefined> {
  const ownership = judgeSnapshot(newer, older, olderMs)
  if (ownership.is === 'other') return ownership.reason
  const result = await compareChanges(newer, older, rowsMax)
  if (typeof result === 'object') return `its history differs by revision ${result.differsAt}`
  return result === 'disjoint' && ownership.is === 'unproven' ? 'none of its keys is left in this cluster' : undefined
}

/** A snapshot with its contents, or only its records. */
export type SnapshotState = History | (Standing & { readonly changes?: undefined })

/**
 * Returns the evidence that `older` has writes which `newer` lacks, as a clause about `older`, or undefined if there is none.
 * A deletion needs proof that nothing is lost. This asks for proof of the opposite, so it accepts an empty predecessor, a
 * restore of `older` itself, and an etcd that has replaced all its keys.
 * @throws the error of a read or of a damaged file
 */
export async function findLostWrites(newer: SnapshotState, older: SnapshotState): Promise<string | undefined> {
  const { revision, authRevision = 0 } = older
  if (revision > newer.revision) return `it has the higher revision ${revision}`
  // Both revisions start at 1.
  if (authRevision > Math.max(1, newer.authRevision ?? authRevision)) return 'it has more changes of users and roles'
  if (revision <= 1) return undefined
  if (newer.changes !== undefined && older.changes !== undefined) {
    const result = await compareChanges(newer, older, Number.POSITIVE_INFINITY)
    if (typeof result === 'object') return `its history differs by revision ${result.differsAt}`
    // Only a later compaction can have removed a row that differed.
    if (newer.compactRevision <= older.compactRevision) return undefined
  }
  const ownership = judgeSnapshot(newer, older, Number.POSITIVE_INFINITY)
  return ownership.is === 'other' && !beganWith(newer, older) ? ownership.reason : undefined
}

/** True if the history of `newer` was restored, forced or copied from the state of `older`, or from a later one. */
function beganWith({ origin }: Standing, older: Standing): boolean {
  const parent = origin?.predecessors.find(({ isSource }) => isSource)
  if (origin === undefined || parent === undefined || origin.sourceRevision < older.revision) return false
  return older.origin === undefined ? older.memberIds.includes(parent.id) : parent.id === older.origin.id
}

/** Ends a comparison early. */
type Stop = { readonly differsAt: number } | 'row limit'

/**
 * Compares the rows of two snapshots in two passes. In this example, the newer one was compacted at revision 5:
 *
 *   revision   2     3     4     5     6
 *   older      a=1   b=1   c=1
 *   newer            b=1   c=1   a=2   d=1
 *
 * The first pass covers revisions 2 to 4. It finds b and c in both, and accepts that the compaction has removed a=1. The second
 * pass covers 5 and 6. The row a=2 says that its key was created at revision 2, so the older snapshot must have that key.
 *
 * @returns `disjoint` if nothing contradicts, but none of the older snapshot's keys is left
 */
async function compareChanges(newer: History, older: History, rowsMax: number): Promise<Stop | 'linked' | 'disjoint'> {
  const comparison = new Comparison(newer, older, rowsMax)
  const stop = (await comparison.matchOlderRows()) ?? (await comparison.traceLaterRows())
  return stop ?? (comparison.isDisjoint ? 'disjoint' : 'linked')
}

/** The size of the Bloom filter of the keys that are not tracked. A prime. */
const filterSlots = 16_777_213

class Comparison {
  readonly #newer: History
  readonly #older: History
  readonly #mask: number
  readonly #newChanges: AsyncGenerator<Change, undefined>
  /** The keys that exist in the older snapshot. `isInBoth` is true if a key's last change is also in the newer one. */
  readonly #live = new Map<number, { readonly last: Change; readonly isInBoth: boolean }>()
  #untracked: Uint8Array | undefined
  /** The first row of the newer snapshot that has not been matched. */
  #next: Change | undefined
  #rowsLeft: number
  #isShared = false

  constructor(newer: History, older: History, rowsMax: number) {
    this.#newer = newer
    this.#older = older
    this.#mask = newer.hashMask & older.hashMask
    this.#newChanges = eachChange(newer)
    this.#rowsLeft = rowsMax
  }

  get isDisjoint(): boolean {
    return !this.#isShared && (this.#untracked !== undefined || this.#live.size > 0)
  }

  /** The first pass: the newer snapshot has each row of the older one, or has compacted it. */
  async matchOlderRows(): Promise<Stop | undefined> {
    this.#next = (await this.#newChanges.next()).value
    for await (const change of eachChange(this.#older)) {
      while (this.#isExtraEvent(change)) this.#next = (await this.#newChanges.next()).value
      const next = this.#next
      const order = next === undefined ? 1 : next.main - change.main || next.sub - change.sub
      const isInBoth = next !== undefined && order === 0 && this.#isEqual(next, change)
      if (!isInBoth && !(order > 0 && this.#mayBeCompacted(change))) return { differsAt: change.main }
      if (--this.#rowsLeft <= 0) return 'row limit'
      this.#track(change, isInBoth)
      if (!isInBoth) continue
      this.#isShared = true
      this.#next = (await this.#newChanges.next()).value
    }
    return undefined
  }

  /** The second pass: all other rows are later, and the older snapshot has each of their keys that is as old as itself. */
  async traceLaterRows(): Promise<Stop | undefined> {
    const { revision } = this.#older
    const liveKeys = new Set(Array.from(this.#live.values(), ({ last }) => this.#identifyKey(last)))
    for (let next = this.#next; next !== undefined; next = (await this.#newChanges.next()).value) {
      if (next.main <= revision) return { differsAt: next.main }
      if (--this.#rowsLeft <= 0) return 'row limit'
      if (next.createRevision === 0 || next.createRevision > revision) continue
      if (liveKeys.has(this.#identifyKey(next))) this.#isShared = true
      else if (this.#untracked?.[this.#filterSlot(next)] !== 1) return { differsAt: next.createRevision }
    }
    return undefined
  }

  /** If a transaction changed a key twice, release 0.8 kept only the last change in a compaction at that revision. */
  #isExtraEvent({ main, sub }: Change): boolean {
    return main === this.#older.compactRevision && this.#next?.main === main && this.#next.sub < sub
  }

  /** A compaction keeps a key's last row, and none of an earlier revision. */
  #mayBeCompacted({ main, keyNumber }: Change): boolean {
    return main <= this.#newer.compactRevision && this.#live.get(keyNumber)?.isInBoth !== true
  }

  #track(change: Change, isInBoth: boolean): void {
    if (change.createRevision === 0) this.#live.delete(change.keyNumber)
    else if (change.keyNumber !== 0) this.#live.set(change.keyNumber, { last: change, isInBoth })
    else {
      this.#untracked ??= new Uint8Array(filterSlots)
      this.#untracked[this.#filterSlot(change)] = 1
    }
  }

  #isEqual(a: Change, b: Change): boolean {
    const differingBits = (a.keyHash ^ b.keyHash) | (a.rowHash ^ b.rowHash)
    return a.createRevision === b.createRevision && (differingBits & this.#mask) === 0
  }

  #identifyKey({ createRevision, keyHash }: Change): string {
    return `${createRevision} ${keyHash & this.#mask}`
  }

  #filterSlot({ createRevision, keyHash }: Change): number {
    return ((createRevision % filterSlots) * 65_537 + ((keyHash & this.#mask) >>> 0)) % filterSlots
  }
}

async function* eachChange(history: History): AsyncGenerator<Change, undefined> {
  for await (const changes of history.changes()) yield* changes
}
