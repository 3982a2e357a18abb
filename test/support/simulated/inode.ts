/** The content of a file on a simulated disk: what readers see, and what survives a power failure. */
import type { SeededEntropy } from './entropy.ts'

const sectorBytes = 512

/** A change that may not be durable yet. */
export type Change =
  | { readonly kind: 'write'; readonly position: number; readonly bytes: Buffer; settled: boolean }
  | { readonly kind: 'truncate'; readonly size: number; settled: boolean }

export class Inode {
  #seen: Content
  /** The content that is guaranteed to survive a power failure. */
  readonly #kept: Content
  #changes: Change[] = []

  constructor(bytes: Buffer = Buffer.alloc(0)) {
    this.#seen = new Content(bytes)
    this.#kept = new Content(bytes)
  }

  /** The content that readers see. This view is valid until the next change. */
  get seen(): Buffer {
    return this.#seen.bytes
  }

  get isDurable(): boolean {
    return this.#changes.length === 0 && this.seen.equals(this.#kept.bytes)
  }

  change(change: Change): void {
    this.#seen.apply(change)
    this.#changes.push(change)
  }

  flipBit(bit: number): void {
    const at = bit >> 3
    for (const { bytes } of [this.#seen, this.#kept]) {
      if (at < bytes.length) bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << (bit & 7)), at)
    }
  }

  sync(): void {
    for (const change of this.#changes) change.settled = true
    this.settle()
  }

  /** Applies the leading durable changes to `#kept`, in order. */
  settle(): void {
    while (this.#changes[0]?.settled) {
      this.#kept.apply(this.#changes[0])
      this.#changes.shift()
    }
  }

  /**
   * Simulates a failed sync. Part of the pending data becomes durable and the rest never will, but readers still see
   * all of it.
   */
  lose(random: SeededEntropy): void {
    for (const lost of this.#changes) {
      if (lost.settled) this.#kept.apply(lost)
      else applyPart(this.#kept, lost, random)
    }
    this.#changes = []
  }

  losePower(random: SeededEntropy): void {
    this.lose(random)
    this.#seen = new Content(this.#kept.bytes)
  }
}

/** Applies a random part of an unsynced change. */
function applyPart(content: Content, change: Change, random: SeededEntropy): void {
  if (change.kind === 'truncate') {
    if (random.chance(0.5)) content.apply(change)
    return
  }
  const { position, bytes } = change
  const likely = random.below(5) / 4
  for (let from = 0; from < bytes.length;) {
    const to = Math.min(bytes.length, from + sectorBytes - ((position + from) % sectorBytes))
    const part = random.chance(0.1) ? from + random.below(to - from) : to
    if (random.chance(likely)) content.write(bytes.subarray(from, part), position + from)
    from = to
  }
}

/** Modified in place, so that the cost of a write depends on its size rather than the file's. */
class Content {
  /** All zeros from `#size` onwards. */
  #memory: Buffer
  #size: number

  constructor(bytes: Buffer) {
    this.#memory = Buffer.from(bytes)
    this.#size = bytes.length
  }

  get bytes(): Buffer {
    return this.#memory.subarray(0, this.#size)
  }

  apply(change: Change): void {
    if (change.kind === 'truncate') this.#resize(change.size)
    else this.write(change.bytes, change.position)
  }

  write(bytes: Buffer, position: number): void {
    if (bytes.length === 0) return
    this.#resize(Math.max(this.#size, position + bytes.length))
    this.#memory.set(bytes, position)
  }

  #resize(size: number): void {
    if (size < this.#size) this.#memory.fill(0, size, this.#size)
    else if (size > this.#memory.length) this.#memory = Buffer.concat([this.#memory], 2 * size)
    this.#size = size
  }
}
