/**
 * Tracks this member's proposals until they are applied.
 *
 * A request is encoded as a `keelson.raft.Command` with a cluster-wide unique request id, and stays pending until an
 * entry with the same bytes is applied. The request id follows etcd's scheme: the low 16 bits of the member id, then
 * the start time in Unix milliseconds (40 bits) shifted above a counter. It can be read without decoding the whole
 * entry.
 *
 * A proposal can be lost in transit, so it is resent, and the caller sees only extra latency. The invariant is that a
 * command takes effect at most once, however often it is sent.
 *
 * Most commands therefore also carry a proposal id, `{origin, epoch, sequence}`, by which `AppliedProposals` skips
 * duplicates. The epoch is the log index of the first command that this run of the member proposed and saw applied with
 * proposal ids enabled. It is higher than in any earlier run, without an on-disk counter or a trusted clock.
 *
 * A command without a proposal id is valid only in the term for which it was proposed. Terms never decrease along the
 * log, so the command is known to be lost once an entry of a later term is applied, and only then is it proposed again.
 * This applies to:
 *
 * - the command that establishes a member's epoch (`Member` publishing itself), and any command sent while that one is
 *   in flight;
 * - all commands while some member does not support proposal ids (`ProtocolLevel.ProposalIds`);
 * - decisions based on a leader's local knowledge, such as a lease expiry. These are bound to their term and are not
 *   proposed again, because the next leader may have newer information, such as a lease renewal.
 */

import { assert } from '../../../base/assert.ts'
import { assertQueue } from '../../../base/bookkeeping.ts'
import { Slab } from '../../../base/slab.ts'
import { Command, type CommandHeader } from '../../../generated/keelson/raft.ts'
import type { Span } from '../../../platform/telemetry/tracing.ts'
import type { Call, CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { RequestError } from '../../../rules/errors.ts'
import {
  buildCommandPrefix,
  hasProposalId,
  readCounter,
  withoutProposalId,
  withProposalId,
  writeCounter,
  writeSequence,
  writeTerm,
} from './command-prefix.ts'

const counterBits = 48n
const counters = 2 ** 48

export type Finish = (error: RequestError | undefined, result: unknown) => void

export interface PendingRequest {
  readonly data: Buffer
  readonly sinceMs: number
  readonly finish: Finish
  /** True if the proposal is valid only in the term for which it was proposed. Defaults to false. */
  readonly bound?: boolean
}

export interface Proposal extends PendingRequest {
  data: Buffer
  finish: Finish
  /** The `raft.propose` span, if the request is traced. */
  span: Span | undefined
  /** The client's call, if the client may be told to send the write to another member. */
  call: Call | undefined
  /** The term of the latest attempt, or 0 while waiting for the core to accept it. */
  term: number
  /**
   * The sequence number in the proposal id. For a proposal that started without an id, this is the sequence number that
   * was next at the start, and so a lower bound on any that the proposal is given later.
   */
  readonly sequence: number
  /** True if an earlier copy was sent and may still take effect. */
  hasEarlierCopies: boolean
  /** True once the proposal is no longer pending. */
  ended: boolean
}

export class Proposals {
  /** The leader's commands become log entries, which stay in memory while a member is behind. */
  readonly #slab = new Slab()
  readonly #memberId: bigint
  readonly #termPrefix: Buffer
  /** Undefined while this member has no epoch. */
  #idPrefix: Buffer | undefined
  #nextSequence = 0
  readonly #origin: number
  readonly #originBits: bigint
  /** The counter value at position 0. Positions count up from there. */
  readonly #first: number
  #nextPosition = 0
  /**
   * Pending proposals, indexed by position modulo the length, which is a power of two. Positions are allocated in order
   * and complete almost in order, so this is a queue with holes. A Map would be rehashed repeatedly as deleted entries
   * accumulate.
   */
  #ring: (Proposal | undefined)[] = new Array(1024)
  /** No proposal before this position is pending. */
  #oldest = 0
  #count = 0
  #bytes = 0

  constructor(options: { memberId: bigint; wallMs: number }) {
    this.#memberId = options.memberId
    this.#termPrefix = buildCommandPrefix(options.memberId, 0)
    this.#origin = Number(options.memberId & 0xffffn)
    this.#originBits = BigInt(this.#origin) << counterBits
    this.#first = (Math.floor(options.wallMs) % 2 ** 40) * 2 ** 8
  }

  /** The total size of all pending proposals. */
  get bytes(): number {
    return this.#bytes
  }

  get hasEpoch(): boolean {
    return this.#idPrefix !== undefined
  }

  get count(): number {
    return this.#count
  }

  /** Returns a cluster-wide unique number. Lease ids use it with the sign bit cleared. */
  newId(): bigint {
    return this.#originBits | BigInt(this.#counterAt(this.#allocatePosition()))
  }

  /**
   * Encodes the command for the next call to `wait`.
   * @param header the caller's identity, or undefined if none is required
   * @param bound true if the command is valid only in the term for which it is proposed
   */
  encode(request: CommandRequest, header?: CommandHeader, bound = false): Buffer {
    const prefix = bound ? this.#termPrefix : (this.#idPrefix ?? this.#termPrefix)
    const command = { header, request }
    const data = this.#slab.allocate(prefix.length + Command.size(command))
    Command.encodeInto(command, data, prefix.length)
    data.set(prefix)
    writeCounter(data, this.#counterAt(this.#nextPosition))
    if (prefix === this.#idPrefix) writeSequence(data, this.#nextSequence, this.#lowestSequence())
    return data
  }

  /**
   * Registers a pending proposal.
   * @param data the result of the latest `encode` call
   * @param bound true if the command is valid only in the term for which it is proposed
   */
  wait(data: Buffer, sinceMs: number, finish: Finish, bound = false): Proposal {
    const sequence = hasProposalId(data) ? this.#nextSequence++ : this.#nextSequence
    const proposal: Proposal = {
      data,
      sinceMs,
      finish,
      bound,
      term: 0,
      sequence,
      hasEarlierCopies: false,
      ended: false,
      span: undefined,
      call: undefined,
    }
    this.#bytes += data.length
    const position = this.#allocatePosition()
    this.#ring[position & (this.#ring.length - 1)] = proposal
    this.#count++
    return proposal
  }

  /** Returns the bytes to propose in `term` for the proposals that are still pending. */
  stampForTerm(proposals: readonly Proposal[], term: number): Buffer[] {
    const stamped: Buffer[] = []
    for (const proposal of proposals) {
      if (proposal.ended) continue
      proposal.term = term
      if (!hasProposalId(proposal.data)) this.#stamp(proposal)
      stamped.push(proposal.data)
    }
    return stamped
  }

  /** A command without an id has no copy in flight when it is proposed, so it is safe to add an id now. */
  #stamp(proposal: Proposal): void {
    if (proposal.bound || this.#idPrefix === undefined) writeTerm(proposal.data, proposal.term)
    else {
      this.#setData(proposal, withProposalId(proposal.data, this.#idPrefix))
      writeSequence(proposal.data, this.#nextSequence++, this.#lowestSequence())
    }
  }

  #setData(proposal: Proposal, data: Buffer): void {
    this.#bytes += data.length - proposal.data.length
    proposal.data = data
  }

  /** Marks proposals that the core did not accept as not in flight. Returns those that are still pending. */
  markNotAccepted(proposals: readonly Proposal[]): Proposal[] {
    for (const proposal of proposals) proposal.term = 0
    return proposals.filter(({ ended }) => !ended)
  }

  /**
   * Called after an entry of `term` is applied. Returns the proposals from earlier terms, which must be proposed again.
   */
  lostBeforeTerm(term: number): Proposal[] {
    return [...this.#waiting()].filter((proposal) => proposal.term !== 0 && proposal.term < term).map(prepareResend)
  }

  /**
   * Yields the proposals in flight that started before `beforeMs` and are safe to resend, oldest first. Pass those that
   * are resent to `prepareResend`.
   */
  *resendable(beforeMs: number): Generator<Proposal> {
    for (const proposal of this.#waiting()) {
      if (proposal.sinceMs >= beforeMs) return
      if (proposal.term !== 0 && hasProposalId(proposal.data)) yield proposal
    }
  }

  /**
   * Called when proposal ids are disabled, after which no command with an id takes effect. Returns the proposals to
   * resend.
   */
  endEpoch(): Proposal[] {
    this.#idPrefix = undefined
    const affected = [...this.#waiting()].filter(({ data }) => hasProposalId(data))
    for (const proposal of affected) {
      this.#setData(proposal, withoutProposalId(proposal.data))
      proposal.hasEarlierCopies = false
    }
    return affected.filter(({ term }) => term !== 0).map(prepareResend)
  }

  /**
   * Removes and returns the pending proposal that matches an entry's bytes, if any.
   * @param epoch the entry's index, if it was applied with proposal ids enabled
   */
  take(data: Buffer, epoch = 0): PendingRequest | undefined {
    const counter = readCounter(data, this.#origin)
    if (counter === undefined) return undefined
    const position = (counter - this.#first + counters) % counters
    if (position < this.#oldest || position >= this.#nextPosition) return undefined
    const waiting = this.#at(position)
    if (waiting === undefined) return undefined
    // Two members may share the same 16 bits, but their entries still differ.
    if (waiting.data !== data && !waiting.data.equals(data)) return undefined
    if (epoch !== 0) this.#idPrefix ??= buildCommandPrefix(this.#memberId, epoch)
    this.#remove(position, waiting)
    return waiting
  }

  /** Removes and returns the proposals that started before `beforeMs`, except those that it `spares`. */
  takeOlder(beforeMs: number, spares?: (proposal: Proposal) => boolean): Proposal[] {
    const old: Proposal[] = []
    for (let position = this.#oldest; position < this.#nextPosition; position++) {
      const waiting = this.#at(position)
      if (waiting === undefined) continue
      if (waiting.sinceMs >= beforeMs) break
      if (spares?.(waiting)) continue
      this.#remove(position, waiting)
      old.push(waiting)
    }
    return old
  }

  takeAll(): Proposal[] {
    return this.takeOlder(Number.POSITIVE_INFINITY)
  }

  /** Oldest first. */
  *#waiting(): Generator<Proposal> {
    for (let position = this.#oldest; position < this.#nextPosition; position++) {
      const proposal = this.#at(position)
      if (proposal !== undefined) yield proposal
    }
  }

  /** Returns the low watermark: no proposal with a lower sequence is pending. */
  #lowestSequence(): number {
    this.#skipHoles()
    return this.#at(this.#oldest)?.sequence ?? this.#nextSequence
  }

  #allocatePosition(): number {
    const position = this.#nextPosition
    if (position - this.#oldest >= this.#ring.length) this.#growRing(position)
    this.#nextPosition++
    return position
  }

  #at(position: number): Proposal | undefined {
    return this.#ring[position & (this.#ring.length - 1)]
  }

  #remove(position: number, waiting: Proposal): void {
    assert(!waiting.ended, 'a proposal is removed once')
    waiting.ended = true
    this.#bytes -= waiting.data.length
    this.#ring[position & (this.#ring.length - 1)] = undefined
    this.#count--
    assertQueue('proposals', this.#count, this.#bytes)
    if (position === this.#oldest) this.#skipHoles()
  }

  #skipHoles(): void {
    while (this.#oldest < this.#nextPosition && this.#at(this.#oldest) === undefined) this.#oldest++
  }

  /** Grows the ring if the oldest pending proposal is too far behind. The gap is bounded by that proposal's timeout. */
  #growRing(position: number): void {
    const before = this.#ring
    if (this.#count === 0) {
      this.#oldest = position
      return
    }
    this.#skipHoles()
    let length = before.length
    while (position - this.#oldest >= length) length *= 2
    if (length === before.length) return
    this.#ring = new Array(length)
    for (let at = this.#oldest; at < position; at++) this.#ring[at & (length - 1)] = before[at & (before.length - 1)]
  }

  #counterAt(position: number): number {
    return (this.#first + position) % counters
  }
}

/** True if the proposal may still take effect, so an error must report the outcome as unknown. */
export function mayTakeEffect({ term, hasEarlierCopies }: Proposal): boolean {
  return term !== 0 || hasEarlierCopies
}

/** Prepares an in-flight proposal to be proposed again. */
export function prepareResend(proposal: Proposal): Proposal {
  if (hasProposalId(proposal.data)) proposal.hasEarlierCopies = true
  // Copy the bytes, because the term will be overwritten and a log may still reference them.
  else proposal.data = Buffer.from(proposal.data)
  proposal.term = 0
  return proposal
}
