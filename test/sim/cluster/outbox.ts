/**
 * Intercepts each Raft message that a member passes to its transport, and injects per-message faults that TCP would
 * only cause per connection.
 */
import { defined } from '../../../src/base/assert.ts'
import { totalEntryBytes } from '../../../src/consensus/raft/entry.ts'
import type { Message } from '../../../src/consensus/raft/message.ts'
import type { Host } from '../../../src/server/member/host.ts'
import { ProtocolLevel } from '../../../src/state/cluster/protocol-level.ts'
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
    const checkOffer = this.#offerCheck(host)
    transport.send = (to, message, urgent) => {
      if (message.type === 'parcel') return send(to, message, urgent)
      this.#world.runLog.trace(() => this.#describe(message))
      this.#world.promises.onSend(this.#machine.name, message)
      checkOffer(message)
      this.#world.largestMessageBytes = Math.max(this.#world.largestMessageBytes, payloadBytes(message))
      let delays: readonly number[] | undefined
      for (const intercept of this.interceptors) delays ??= intercept(message)
      if (delays === undefined) return send(to, message, urgent)
      for (const ms of delays) process.after(ms, () => send(to, message, urgent))
      return true
    }
  }

  /**
   * Returns a check for every message that `host` sends. Below `EarlyCommit`, a member may run a release that cannot
   * decode an offer.
   *
   * An offer that the core made just before a downgrade was applied is sent just after it. Like an offer that is already
   * on the wire, it precedes any restart with an older release. So the entries that were in the log then are exempt.
   */
  #offerCheck(host: Host): (message: Message) => void {
    let offerableIndex = 0
    return ({ type, index }) => {
      if (host.running === undefined) return
      const { machine, consensus } = host.running
      const level = machine.membership.protocolLevel
      if (level >= ProtocolLevel.EarlyCommit) offerableIndex = Number.POSITIVE_INFINITY
      else if (offerableIndex === Number.POSITIVE_INFINITY) offerableIndex = consensus.status().lastIndex
      if (type !== 'MsgFastOffer' || index <= offerableIndex) return
      this.#world.runLog.fail(
        'every member can decode a message',
        `${this.#machine.name} makes an offer at level ${level}`,
      )
    }
  }

  #describe({ type, from: _, to, entries, ...rest }: Message): string {
    const receiver = this.#world.machines.find(({ process }) => process?.host?.memberId === to)?.name ?? to.toString(16)
    return `${this.#machine.name} -> ${receiver} ${type} ${brief({ ...rest, entries: entries.length })}`
  }
}
