/**
 * A committed change to one key, as passed to the watch hub. Its events are created once and shared by all watchers.
 */
import { type Event, type KeyValue, keyValueBytes } from './key-value.ts'

/** Changes to process before yielding to the event loop. Finding the watchers of one change takes a microsecond. */
export const changesPerYield = 4096

/** A watch message takes no further revision once it has this many bytes or changes. A revision is never split. */
export const messageBytesMax = 256 * 1024
export const messageChangesMax = 1000

/** Both limits exceed those above, so that merging live revisions never makes a list large. */
const largeBytes = 1024 * 1024
const largeChanges = 2048

/** True if a list of changes or events is sent in chunks from the store (`RowPlan`), instead of from memory. */
export function isLarge(count: number, bytes = 0): boolean {
  return count > largeChanges || (count > 1 && bytes > largeBytes)
}

export function areLarge(changes: readonly Change[]): boolean {
  return isLarge(changes.length) || (changes.length > 1 && isLarge(changes.length, totalChangeBytes(changes)))
}

/** The size of the key-value, and of the previous one if it is loaded. */
export function changeBytes({ kv, previous }: Change): number {
  return keyValueBytes(kv) + (previous === undefined ? 0 : keyValueBytes(previous))
}

export function totalChangeBytes(changes: readonly Change[]): number {
  let bytes = 0
  for (const change of changes) bytes += changeBytes(change)
  return bytes
}

export class Change {
  /** The row's sub revision. */
  readonly sub: number
  readonly deleted: boolean
  /** For a delete, only `key` and `modRevision` are set. */
  readonly kv: KeyValue
  /** The previous key-value, if known. It is loaded only when a watcher requests it. */
  previous: KeyValue | undefined
  /** True if a previous key-value may exist and must be read from disk. */
  previousOnDisk: boolean
  #plain: Event | undefined = undefined
  #full: Event | undefined = undefined

  constructor(sub: number, deleted: boolean, kv: KeyValue, previous: KeyValue | undefined, previousOnDisk: boolean) {
    this.sub = sub
    this.deleted = deleted
    this.kv = kv
    this.previous = previous
    this.previousOnDisk = previousOnDisk
  }

  copy(): Change {
    return new Change(this.sub, this.deleted, this.kv, this.previous, this.previousOnDisk)
  }

  /** Returns the shared event, with or without the previous key-value. */
  event(withPrevious: boolean): Event {
    if (withPrevious && this.previous !== undefined) {
      this.#full ??= { type: this.deleted ? 'delete' : 'put', kv: this.kv, prevKv: this.previous, sent: undefined }
      return this.#full
    }
    this.#plain ??= { type: this.deleted ? 'delete' : 'put', kv: this.kv, prevKv: undefined, sent: undefined }
    return this.#plain
  }
}
