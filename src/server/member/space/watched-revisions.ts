/**
 * Finds the history that the watchers of all members still need. Archivers, replicas and feeds are watchers too.
 *
 * A client that has lost its connection resumes from the history, so in doubt all of it counts as needed: for a member that
 * does not respond, and shortly after a watch over all keys has closed. The reader of a snapshot may go on to watch from the
 * snapshot's revision. Every need ends once a compaction has passed it.
 */
import type { MemberParts } from '../member-parts.ts'
import { getHeldRevision } from './compaction-hold.ts'
import { readWatchedRevision } from './fit-calls.ts'

type WatchedParts = Pick<MemberParts, 'memberId' | 'clock' | 'machine' | 'peers'>

/** How long an archiver or a replica may take to reconnect, or to load its snapshot. */
const reconnectMs = 60_000
const nothingNeeded = Number.MAX_SAFE_INTEGER

/** A watcher that may be created soon. */
interface Expected {
  /** The highest revision at which a compaction spares it. */
  readonly revision: number
  atMs: number
}

export class WatchedRevisions {
  readonly #parts: WatchedParts
  #lastReports = new Map<bigint, number>()
  #watchersOfAllKeys = 0
  readonly #expected = new Set<Expected>()

  constructor(parts: WatchedParts) {
    this.#parts = parts
  }

  /** Call periodically. */
  tick(): void {
    const change = this.#parts.machine.hub.watchersOfAllKeys - this.#watchersOfAllKeys
    this.#watchersOfAllKeys += change
    if (change > 0) this.#expected.clear()
    if (change < 0) this.#expect({ revision: this.#oldestRevision, atMs: 0 })
    this.#expire()
  }

  /**
   * Spares the history from the store's revision on, until the next watch over all keys is created.
   * @returns a function to call whenever the snapshot's reader makes progress, which renews the time limit
   */
  onSnapshot(): () => void {
    const expected = { revision: this.#parts.machine.store.revision - 1, atMs: 0 }
    // Nothing calls `tick` on a member that never compacts to fit.
    this.#expire()
    this.#expect(expected)
    return () => this.#expect(expected)
  }

  /** Returns the highest revision at which a compaction spares this member's watchers. */
  readOwn(): number {
    this.tick()
    const expected = [...this.#expected].map(({ revision }) => revision)
    return this.#lowest([this.#parts.machine.hub.sparingRevision, ...expected])
  }

  /** Returns the same for the whole cluster. */
  async readAll(): Promise<number> {
    const { machine, memberId, clock } = this.#parts
    const others = machine.membership.members().filter(({ id }) => id !== memberId)
    this.#lastReports = new Map(await Promise.all(others.map(async ({ id }) => [id, await this.#ask(id)] as const)))
    const held = getHeldRevision(machine.membership.replica, clock.wallMs())
    return this.#lowest([this.readOwn(), held, ...this.#lastReports.values()])
  }

  /** Forgets the reports of an earlier term as leader. */
  reset(): void {
    this.#lastReports.clear()
  }

  #expect(expected: Expected): void {
    expected.atMs = this.#parts.clock.monotonicMs()
    this.#expected.add(expected)
  }

  #expire(): void {
    const nowMs = this.#parts.clock.monotonicMs()
    for (const expected of this.#expected) if (nowMs - expected.atMs > reconnectMs) this.#expected.delete(expected)
  }

  async #ask(id: bigint): Promise<number> {
    const { peers } = this.#parts
    const assumed = this.#lastReports.get(id) ?? this.#oldestRevision
    if (!peers.connectivity.isConnected(id)) return assumed
    return readWatchedRevision(peers, id).catch(() => assumed)
  }

  get #oldestRevision(): number {
    return Math.max(0, this.#parts.machine.store.compactRevision)
  }

  /** A watcher whose next event is at the compact revision is spared by the revision before it. */
  #lowest(revisions: readonly number[]): number {
    return Math.min(nothingNeeded, ...revisions.filter((revision) => revision >= this.#oldestRevision - 1))
  }
}
