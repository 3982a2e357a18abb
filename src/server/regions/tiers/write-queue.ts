import { takeWhile } from '../../../base/take-while.ts'
import type { Index } from '../../../consensus/raft/entry.ts'
import type { LocalGroup } from './local-group.ts'
import type { TierPorts } from './ports.ts'

interface Write {
  readonly data: Buffer | undefined
  readonly done: () => void
  readonly sinceMs: number
}

/**
 * Tracks a region leader's writes through the local log. The log index is enough to identify a write, because a region
 * leader serves for only one local term.
 */
export class WriteQueue {
  /** Ticks since the region last stored a write, while one is pending. */
  silentTicks = 0
  readonly #local: LocalGroup
  readonly #ports: TierPorts
  /** Writes wait here while the local group rejects proposals, as it does during a leadership transfer. */
  readonly #unproposed: Write[] = []
  readonly #proposed: { readonly localIndex: Index; readonly write: Write }[] = []

  constructor(local: LocalGroup, ports: TierPorts) {
    this.#local = local
    this.#ports = ports
  }

  get length(): number {
    return this.#unproposed.length + this.#proposed.length
  }

  get isEmpty(): boolean {
    return this.length === 0
  }

  /** @param data if undefined, nothing is written and `done` only waits for earlier writes */
  add(data: Buffer | undefined, done: () => void): void {
    this.#unproposed.push({ data, done, sinceMs: this.#ports.nowMs() })
  }

  tick(): void {
    if (!this.isEmpty) this.silentTicks++
  }

  work(): void {
    if (this.isEmpty) return
    if (this.#unproposed.length > 0) this.#propose()
    const { appliedIndex } = this.#local
    for (const { write } of takeWhile(this.#proposed, ({ localIndex }) => localIndex <= appliedIndex)) {
      if (write.data !== undefined) this.#ports.observeLocalLatency('write', this.#ports.nowMs() - write.sinceMs)
      this.silentTicks = 0
      write.done()
    }
  }

  #propose(): void {
    const { node } = this.#local
    if (!node.propose(this.#unproposed.map(({ data }) => data).filter((data) => data !== undefined)).ok) return
    const localIndex = node.basicStatus().lastIndex
    for (const write of this.#unproposed.splice(0)) this.#proposed.push({ localIndex, write })
  }
}
