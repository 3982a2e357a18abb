/**
 * The simulated network. It drops, duplicates, delays and thus reorders messages, and cuts links in each direction
 * independently.
 */
import type { Message } from '../../../src/consensus/raft/message.ts'
import type { Random } from '../../support/random.ts'

export interface NetworkConditions {
  /** Per message. */
  readonly lossRate: number
  readonly duplicateRate: number
  /** In steps: at least 1 and below `horizon`. */
  readonly delayMax: number
  /** Additional loss rate for appends with fast entries, which leaves other members with only their slots. */
  readonly fastAppendLossRate: number
  /** Additional loss rate for all appends with entries, which small messages such as offers then overtake. */
  readonly appendLossRate: number
}

/** Exclusive upper bound of a delay, in steps. */
const horizon = 64

const partitionKinds = ['split', 'split', 'isolate', 'one friend', 'deaf', 'mute', 'some links'] as const
type PartitionKind = (typeof partitionKinds)[number]

export class Network {
  conditions: NetworkConditions
  /** Called for each lost message. For a duplicated message, only if no copy is left. */
  onLost: (message: Message) => void = () => {}

  readonly #random: Random
  readonly #members: number
  // Indexed by due step, modulo the horizon.
  readonly #wheel: Message[][] = Array.from({ length: horizon }, () => [])
  readonly #cut: Uint8Array
  #cutLinks = 0
  #now = 0

  constructor(random: Random, members: number, conditions: NetworkConditions) {
    this.#random = random
    this.#members = members
    this.conditions = conditions
    this.#cut = new Uint8Array((members + 1) ** 2)
  }

  send(message: Message): void {
    const { lossRate, fastAppendLossRate, appendLossRate } = this.conditions
    const isFast = fastAppendLossRate > 0 && message.entries.some(({ mark }) => mark === 'fast')
    const isAppend = message.type === 'MsgApp' && message.entries.length > 0
    const moreRate = isFast ? fastAppendLossRate : isAppend ? appendLossRate : 0
    if (this.isCut(message.from, message.to) || this.#random.chance(lossRate + moreRate)) {
      this.onLost(message)
      return
    }
    this.#enqueue(message)
    if (this.#random.chance(this.conditions.duplicateRate)) this.#enqueue(message)
  }

  /** Advances one step and returns the messages that arrive, in send order. */
  advance(): Message[] {
    this.#now++
    const place = this.#now % horizon
    const due = this.#wheel[place] as Message[]
    if (due.length > 0) this.#wheel[place] = []
    return due
  }

  isCut(from: bigint, to: bigint): boolean {
    return this.#cutLinks > 0 && this.#cut[this.#link(Number(from), Number(to))] === 1
  }

  /**
   * Replaces the current partition with a random one, centered on member `one` if its kind has a center. Returns a
   * description for the trace.
   */
  partition(one: number): string {
    this.heal()
    const kind = this.#random.pick(partitionKinds)
    const friend = this.#random.between(1, this.#members)
    const left = new Set<number>()
    for (let id = 1; id <= this.#members; id++) if (this.#random.chance(0.5)) left.add(id)
    for (let from = 1; from <= this.#members; from++) {
      for (let to = 1; to <= this.#members; to++) {
        if (from !== to && this.#cuts(kind, { from, to, one, friend, left })) this.#cutLink(from, to)
      }
    }
    return kind === 'split' ? `split {${[...left].join(' ')}} from the rest` : `${kind} ${one}`
  }

  /** Replaces the current partition with one that separates `group` from the rest. */
  isolate(group: readonly number[]): void {
    this.heal()
    for (let from = 1; from <= this.#members; from++) {
      for (let to = 1; to <= this.#members; to++)
        if (group.includes(from) !== group.includes(to)) this.#cutLink(from, to)
    }
  }

  /** Repairs the link between two members, in both directions. */
  connect(one: number, other: number): void {
    this.#cut[this.#link(one, other)] = 0
    this.#cut[this.#link(other, one)] = 0
  }

  heal(): void {
    this.#cut.fill(0)
    this.#cutLinks = 0
  }

  #cuts(
    kind: PartitionKind,
    { from, to, one, friend, left }: { from: number; to: number; one: number; friend: number; left: Set<number> },
  ): boolean {
    switch (kind) {
      case 'split':
        return left.has(from) !== left.has(to)
      case 'isolate':
        return from === one || to === one
      case 'one friend':
        return (from === one && to !== friend) || (to === one && from !== friend)
      case 'deaf':
        return to === one
      case 'mute':
        return from === one
      case 'some links':
        return this.#random.chance(0.3)
    }
  }

  #cutLink(from: number, to: number): void {
    this.#cut[this.#link(from, to)] = 1
    this.#cutLinks++
  }

  #link(from: number, to: number): number {
    return from * (this.#members + 1) + to
  }

  #enqueue(message: Message): void {
    const delay = this.#random.between(1, this.conditions.delayMax)
    this.#wheel[(this.#now + delay) % horizon]?.push(message)
  }
}
