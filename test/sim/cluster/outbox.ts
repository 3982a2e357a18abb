/**
 * Intercepts each Raft message that a member passes to its transport, and injects per-message faults that TCP would
 * only cause per connection.
 */
import { defined } from '../../../src/base/assert.ts'
import { totalEntryBytes } from '../../../src/consensus/raft/entry.ts'
import type { Message } from '../../../src/consensus/raft/message.ts'
import type { Host } from '../../../src/server/member/host.ts'
import type { Machine } from './machine.ts'
import type { Process } from './platform/scheduler.ts'
import { brief } from './run-log.ts'
import type { World } from './world.ts'

/** @returns the delay of each copy to send, or undefined to leave the message alone */
export type MessageInterceptor = (message: Message) => readonly number[] | undefined

/** A vote carries the voter's fast path slots, each with an index, a term and their tags. */
function payloadBytes({ entries, slots }: Message): number {
  return slots.reduce((bytes, { data }) => bytes + data.length + 24, totalEntryBytes(entries))
}

export class Outbox {
  readonly interceptors = new Set<MessageInterceptor>()
  readonly #world: World
  readonly #machine: Machine

  constructor(world: World, machine: Machine) {
    this.#world = world
    this.#machine = machine
  }

  attach(process: Process, host: Host): void {
    const { transport } = defined(host.peers, 'an open host has its transport')
    const send = transport.send.bind(transport)
    transport.send = (to, message, urgent) => {
      if (message.type === 'parcel') return send(to, message, urgent)
      this.#world.runLog.trace(() => this.#describe(message))
      this.#world.promises.onSend(this.#machine.name, message)
      this.#world.largestMessageBytes = Math.max(this.#world.largestMessageBytes, payloadBytes(message))
      let delays: readonly number[] | undefined
      for (const intercept of this.interceptors) delays ??= intercept(message)
      if (delays === undefined) return send(to, message, urgent)
      for (const ms of delays) process.after(ms, () => send(to, message, urgent))
      return true
    }
  }

  #describe({ type, from: _, to, entries, ...rest }: Message): string {
    const receiver = this.#world.machines.find(({ process }) => process?.host?.memberId === to)?.name ?? to.toString(16)
    return `${this.#machine.name} -> ${receiver} ${type} ${brief({ ...rest, entries: entries.length })}`
  }
}
