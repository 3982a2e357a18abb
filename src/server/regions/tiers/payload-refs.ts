/**
 * Avoids sending a proposal's payload over the same link twice. A region leader numbers and keeps the payloads that it
 * forwards to the global leader. The global leader's append to that region then carries the number instead of the data.
 *
 * A region has one leader per local term, so region, local term and number identify a payload exactly. An append with
 * an unknown number is dropped as if it were lost. The global leader uses each number only once, so the next attempt
 * carries the data.
 */

import { assertQueue } from '../../../base/bookkeeping.ts'
import { type Entry, noData } from '../../../consensus/raft/entry.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import { bounds, type GlobalMessage, type RegionId } from './ports.ts'

type Numbered = Omit<GlobalMessage, 'decisive'>

/** The payloads forwarded by a region's latest known leader. */
interface Origin {
  readonly localTerm: number
  readonly numbers: WeakMap<Buffer, number>
}

export class PayloadRefs {
  readonly #localTerm: number
  readonly #origins = new Map<RegionId, Origin>()
  /** Numbered consecutively from `#firstNumber`. */
  readonly #payloads: Buffer[] = []
  #firstNumber = 1
  #payloadBytes = 0

  constructor(localTerm: number) {
    this.#localTerm = localTerm
  }

  pack(message: Message): Numbered {
    if (message.type === 'MsgProp') return this.#retainPayloads(message)
    const origin = message.type === 'MsgApp' ? this.#origins.get(message.to) : undefined
    if (origin === undefined) return { message, localTerm: 0, numbers: [] }
    const numbers: number[] = []
    const entries = message.entries.map((entry): Entry => {
      const number = origin.numbers.get(entry.data)
      numbers.push(number ?? 0)
      if (number === undefined) return entry
      origin.numbers.delete(entry.data)
      return { ...entry, data: noData }
    })
    return { message: { ...message, entries }, localTerm: origin.localTerm, numbers }
  }

  /** Returns undefined if the message refers to a payload that this region leader does not have. */
  unpack(numbered: Numbered): Message | undefined {
    const { message, numbers, localTerm } = numbered
    if (message.type === 'MsgProp') this.#noteOrigin(numbered)
    if (message.type !== 'MsgApp' || numbers.every((number) => number === 0)) return message
    return localTerm === this.#localTerm ? this.#resolveRefs(numbered) : undefined
  }

  #retainPayloads(message: Message): Numbered {
    while (this.#payloadBytes > bounds.uncommittedBytes) this.#dropOldest(Math.ceil(this.#payloads.length / 2))
    const first = this.#firstNumber + this.#payloads.length
    for (const { data } of message.entries) {
      this.#payloads.push(data)
      this.#payloadBytes += data.length
    }
    return { message, localTerm: this.#localTerm, numbers: [first] }
  }

  #noteOrigin({ message: { from, entries }, localTerm, numbers: [first] }: Numbered): void {
    if (first === undefined) return
    const known = this.#origins.get(from)
    const origin: Origin = known?.localTerm === localTerm ? known : { localTerm, numbers: new WeakMap() }
    this.#origins.set(from, origin)
    for (const [i, { data }] of entries.entries()) origin.numbers.set(data, first + i)
  }

  #resolveRefs({ message, numbers }: Numbered): Message | undefined {
    const entries: Entry[] = []
    let highest = 0
    for (const entry of message.entries) {
      const number = numbers[entries.length] ?? 0
      const data = number === 0 ? entry.data : this.#payloads[number - this.#firstNumber]
      if (data === undefined) return undefined
      entries.push(number === 0 ? entry : { ...entry, data })
      highest = Math.max(highest, number)
    }
    this.#dropOldest(highest + 1 - this.#firstNumber)
    return { ...message, entries }
  }

  #dropOldest(count: number): void {
    for (const data of this.#payloads.splice(0, count)) {
      this.#payloadBytes -= data.length
      this.#firstNumber++
    }
    assertQueue('retained payloads', this.#payloads.length, this.#payloadBytes)
  }
}
