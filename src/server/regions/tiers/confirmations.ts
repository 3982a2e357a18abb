import type { RawNode } from '../../../consensus/raft/raw-node.ts'
import type { TierPorts } from './ports.ts'

/**
 * Delays read confirmations until the region confirms that this member is still its leader.
 *
 * A deposed region leader does not know how its successor has voted. If it acknowledged a read's heartbeat, or counted
 * itself in a read quorum, it could confirm a global leader that its own region has helped to depose.
 */
export class Confirmations {
  readonly #local: RawNode
  readonly #ports: TierPorts
  #queued: (() => void)[] = []
  #inFlightRound: { readonly context: string; readonly sinceMs: number; readonly steps: (() => void)[] } | undefined
  #rounds = 0

  constructor(local: RawNode, ports: TierPorts) {
    this.#local = local
    this.#ports = ports
  }

  /** Runs `step` after a local ReadIndex round that starts after this call. */
  after(step: () => void): void {
    this.#queued.push(step)
  }

  /** Starts a round unless one is in flight. No retry is needed, because Raft repeats the round with each heartbeat. */
  startRound(): void {
    if (this.#inFlightRound !== undefined || this.#queued.length === 0) return
    const context = `${this.#local.term}.${++this.#rounds}`
    this.#inFlightRound = { context, sinceMs: this.#ports.nowMs(), steps: this.#queued }
    this.#queued = []
    this.#local.readIndex(context)
  }

  onConfirmed(context: string): void {
    const round = this.#inFlightRound
    if (round?.context !== context) return
    this.#inFlightRound = undefined
    this.#ports.observeLocalLatency('read', this.#ports.nowMs() - round.sinceMs)
    for (const step of round.steps) step()
  }
}
