/**
 * One member's simulated disk. Writes complete in order after a delay, and a crash loses the incomplete ones. The write
 * in progress may survive fully, partly or not at all.
 */
import { type ConfState, emptyConfState } from '../../../src/consensus/raft/conf-state.ts'
import type { Entry, Index, Slot, Term } from '../../../src/consensus/raft/entry.ts'
import { MemoryStorage } from '../../../src/consensus/raft/memory-storage.ts'
import type { Message } from '../../../src/consensus/raft/message.ts'
import type { HardState, Missing, Snapshot, Storage } from '../../../src/consensus/raft/storage.ts'
import type { Random } from '../../support/random.ts'

/** Data that is made durable together. */
export interface Write {
  readonly entries: readonly Entry[]
  readonly slots?: readonly Slot[]
  readonly hardState: HardState | undefined
  readonly snapshot: Snapshot | undefined
  /** Messages that may be sent once the write is durable. */
  readonly responses: readonly Message[]
}

const noWrites: readonly Write[] = []

/** The durable applied state, from which a restarted member continues. */
export interface Flushed {
  readonly index: Index
  readonly confState: ConfState
  readonly digest: number
}

/**
 * The contents of the disk. A restart continues from the durable applied state, which may be newer than the snapshot.
 */
export class SimStorage implements Storage {
  readonly log = new MemoryStorage()
  flushed: Flushed = { index: 0, confState: emptyConfState, digest: 0 }
  /** Called when a leader needs a snapshot. Returns false if the state machine is busy. */
  takeSnapshot: () => boolean = () => true

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    const { hardState } = this.log.initialState()
    // Applied entries are committed, even if the latest commit index was not persisted.
    const commit = Math.max(hardState.commit, this.flushed.index)
    return { hardState: { ...hardState, commit }, confState: this.flushed.confState }
  }

  entries(range: { readonly from: Index; readonly to: Index; readonly bytesMax: number }): readonly Entry[] | Missing {
    return this.log.entries(range)
  }

  term(index: Index): Term | Missing {
    return this.log.term(index)
  }

  firstIndex(): Index {
    return this.log.firstIndex()
  }

  lastIndex(): Index {
    return this.log.lastIndex()
  }

  snapshot(): Snapshot | 'unavailable' {
    return this.takeSnapshot() ? this.log.snapshot() : 'unavailable'
  }

  slots(): readonly Slot[] {
    return this.log.slots()
  }

  write({ entries, slots, hardState, snapshot }: Write): void {
    if (snapshot !== undefined && this.log.applySnapshot(snapshot)) {
      const { index, confState, data } = snapshot
      this.flushed = { index, confState, digest: data.readUInt32LE(0) }
    }
    this.log.append(entries)
    if (hardState !== undefined) this.log.setHardState(hardState)
    if (slots !== undefined && slots.length > 0) this.log.putSlots(slots)
  }
}

export class SimDisk {
  storage = new SimStorage()
  /** Maximum duration of a flush, in steps. */
  flushStepsMax = 1
  /** If true, a write survives completely or not at all, as in the real WAL. The fast path requires that. */
  atomic = false

  readonly #random: Random
  // One flush runs at a time. Writes that arrive meanwhile share the next one.
  #flushing: Write[] = []
  #waiting: Write[] = []
  #due = 0

  constructor(random: Random) {
    this.#random = random
  }

  /** Writes the disk's initial contents, before the member first starts. */
  format(write: Write): void {
    this.storage.write(write)
  }

  /** Queues a write. Returns the write if it may be acknowledged immediately. */
  begin(write: Write, now: number): Write | undefined {
    this.#waiting.push(write)
    if (this.#flushing.length === 0) this.#flush(now)
    return undefined
  }

  /** Returns the writes that have just become durable, in order. */
  complete(now: number): readonly Write[] {
    if (this.#due > now || this.#flushing.length === 0) return noWrites
    const done = this.#flushing
    for (const write of done) this.storage.write(write)
    this.#flushing = []
    if (this.#waiting.length > 0) this.#flush(now)
    return done
  }

  /** Writes synchronously, for synchronous mode. */
  writeThrough(write: Write, _now: number): void {
    this.storage.write(write)
  }

  /** Simulates a power failure. A random prefix of the writes in flight survives, plus part of the next one. */
  crash(): void {
    const made = this.#random.between(0, this.#flushing.length)
    for (const write of this.#flushing.slice(0, made)) this.storage.write(write)
    const torn = this.#flushing[made]
    if (torn !== undefined && torn.snapshot === undefined && !this.atomic) this.#tear(torn)
    this.#flushing = []
    this.#waiting = []
  }

  #flush(now: number): void {
    this.#flushing = this.#waiting
    this.#waiting = []
    this.#due = now + this.#random.between(1, this.flushStepsMax)
  }

  /** Persists the vote and a prefix of the entries, but not the commit index, which is written last. */
  #tear(write: Write): void {
    const { commit } = this.storage.log.initialState().hardState
    const hardState = write.hardState === undefined ? undefined : { ...write.hardState, commit }
    const entries = write.entries.slice(0, this.#random.between(0, write.entries.length))
    this.storage.write({ ...write, entries, hardState })
  }
}

/**
 * A disk that acknowledges writes before they are durable, like a member without fsync. Its storage is the page cache,
 * and a crash reverts it to what is physically on disk.
 */
export class LyingDisk extends SimDisk {
  #platters = new SimStorage()
  readonly #unsynced: { readonly write: Write; readonly due: number }[] = []

  override format(write: Write): void {
    super.format(write)
    this.#platters.write(write)
  }

  override begin(write: Write, now: number): Write {
    this.storage.write(write)
    this.#unsynced.push({ write, due: now + this.flushStepsMax + 1 })
    return write
  }

  override complete(now: number): readonly Write[] {
    while (this.#unsynced[0] !== undefined && this.#unsynced[0].due <= now) {
      this.#platters.write(this.#unsynced[0].write)
      this.#unsynced.shift()
    }
    return noWrites
  }

  override writeThrough(write: Write, now: number): void {
    this.begin(write, now)
  }

  override crash(): void {
    this.#unsynced.length = 0
    this.storage = this.#platters
    this.#platters = copyOf(this.#platters)
  }
}

/** Valid only for a storage that was never compacted, whose log starts right after its snapshot. */
function copyOf(original: SimStorage): SimStorage {
  const copy = new SimStorage()
  copy.log.applySnapshot(original.log.snapshot())
  const range = { from: original.firstIndex(), to: original.lastIndex() + 1, bytesMax: Number.POSITIVE_INFINITY }
  copy.log.append(original.log.entries(range) as readonly Entry[])
  copy.log.setHardState(original.log.initialState().hardState)
  copy.log.putSlots(original.slots())
  copy.flushed = original.flushed
  return copy
}
