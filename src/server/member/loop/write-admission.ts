/**
 * Admits the writes of clients to the Raft log, in turns between clients and by bytes.
 *
 * Once a write is proposed, nothing can overtake it. Writes therefore wait here, where their order can still be chosen,
 * and only a short window of them is between admission and apply (`WriteWindow`). A client without a backlog is
 * admitted first.
 *
 * The writes of one connection are admitted in order. The member's own commands, such as lease expiries, bypass admission.
 */

import { assertQueue } from '../../../base/bookkeeping.ts'
import { TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import type { Span } from '../../../platform/telemetry/tracing.ts'
import type { Call, CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { MemberResources } from '../../../protocols/api/calls/member-resources.ts'
import type { CallOrigin, Client } from '../../../resources/clients.ts'
import { FairQueue } from '../../../resources/fair-queue.ts'
import { type Reason, RequestError } from '../../../rules/errors.ts'
import { limits } from '../limits.ts'
import type { Finish } from './proposals.ts'
import { WriteWindow } from './write-window.ts'
import { writtenRevision } from './written-revision.ts'

const KiB = 1024
/** Added to the size of each write, because small writes cost more per byte. */
const overheadBytes = 2 * KiB
const quantumBytes = 64 * KiB
/** Applying a write takes about as long as sending this many times its cost to a watcher. */
const deferrableWorkPerByte = 4

export interface WriteAdmissionOptions {
  readonly resources: MemberResources
  readonly nowMs: () => number
  readonly soon: (next: () => void) => void
  readonly requestTimeoutMs: number
  readonly windowBytesMax: () => number
  /** True while this member is too far behind in applying to take more writes. */
  readonly isBacklogged: () => boolean
  /** True while the store has no room for the next write, but a compaction may make some. Asked again on each tick. */
  readonly lacksRoom?: (request: CommandRequest, admittedBytes: number) => boolean
  /** Proposes an admitted write. */
  readonly propose: (request: CommandRequest, call: Call, finish: Finish, span: Span | undefined) => void
}

interface Write {
  readonly request: CommandRequest
  readonly call: Call
  readonly finish: Finish
  readonly span: Span | undefined
  readonly client: Client
  readonly bytes: number
}

interface WaitingWrite extends Write {
  readonly sinceMs: number
}

export class WriteAdmission {
  readonly #options: WriteAdmissionOptions
  readonly #window: WriteWindow
  readonly #waiting = new FairQueue<WaitingWrite>(quantumBytes)
  #admittedWrites = 0
  #admittedBytes = 0
  #waitingBytes = 0
  /** True while a write is being timed for the window. */
  #isSampling = false
  /** When a timed write last completed without timing out. */
  #progressMs = Number.NEGATIVE_INFINITY
  /** Metric: writes that were rejected because too many were waiting. */
  rejected = 0

  constructor(options: WriteAdmissionOptions) {
    this.#options = options
    this.#window = new WriteWindow(options.windowBytesMax)
  }

  get waiting(): number {
    return this.#waiting.length
  }

  /** The bytes of the writes that have been admitted and have not finished. */
  get admittedBytes(): number {
    return this.#admittedBytes
  }

  /** Proposes the write now or in its client's turn. A write whose caller has gone by then is not proposed. */
  submit(request: CommandRequest, call: Call, finish: Finish, span: Span | undefined): void {
    const { resources, nowMs, soon } = this.#options
    const client = resources.clients.identify(call)
    this.#window.onWrite(client.id)
    const write = { request, call, finish, span, client, bytes: overheadBytes + payloadBytes(request) }
    if (this.#waiting.length === 0 && this.#isWindowOpen && this.#hasRoomFor(write)) this.#start(write)
    else if (this.#isFull(call) && this.#waiting.has(client)) {
      this.rejected++
      soon(() => finish(new RequestError('Overloaded'), undefined))
    } else {
      this.#waiting.push(client, { ...write, sinceMs: nowMs() })
      this.#waitingBytes += write.bytes
      this.#startWaiting()
    }
  }

  /**
   * Call periodically. Waiting has no timeout while the cluster makes progress. Without progress, waiting writes time
   * out like proposed ones.
   */
  tick(): void {
    if (this.#waiting.length === 0) return
    const expiredMs = this.#options.nowMs() - this.#options.requestTimeoutMs
    this.#failWaiting('Canceled', ({ call }) => call.canceled)
    if (this.#progressMs < expiredMs) this.#failWaiting('DeadlineExceeded', ({ sinceMs }) => sinceMs < expiredMs)
    this.#startWaiting()
  }

  stop(): void {
    this.#failWaiting('Stopped', () => true)
  }

  /** The native gRPC host, which identifies its clients itself, bounds their bytes by flow control. The others cannot. */
  #isFull({ client }: CallOrigin): boolean {
    if (this.#waiting.length >= limits.waitingWrites.bound) return true
    return client === undefined && this.#waitingBytes > this.#options.resources.memory.limitBytes / 2
  }

  get #isWindowOpen(): boolean {
    return this.#admittedBytes < this.#window.bytes && !this.#options.isBacklogged()
  }

  #hasRoomFor({ request }: Write): boolean {
    return this.#options.lacksRoom?.(request, this.#admittedBytes) !== true
  }

  #start({ request, call, finish, span, client, bytes }: Write): void {
    const { resources, nowMs, propose } = this.#options
    this.#admittedWrites++
    this.#admittedBytes += bytes
    const sampledSinceMs = this.#isSampling ? undefined : nowMs()
    this.#isSampling = true
    const kind = request.case
    const onFinished: Finish = (error, result) => {
      this.#admittedBytes -= bytes
      this.#admittedWrites--
      assertQueue('admitted writes', this.#admittedWrites, this.#admittedBytes)
      resources.scheduler.credit(deferrableWorkPerByte * bytes)
      if (sampledSinceMs !== undefined) this.#onSampleFinished(sampledSinceMs, error === undefined)
      const revision = writtenRevision(kind, result)
      if (revision !== undefined) resources.authors.recordWrite(revision, resources.clients.confirm(client, call), call)
      finish(error, result)
      this.#startWaiting()
    }
    propose(request, call, onFinished, span)
  }

  /** A failed write may not have gone through the log, so its latency says nothing about the window. */
  #onSampleFinished(sinceMs: number, succeeded: boolean): void {
    const nowMs = this.#options.nowMs()
    this.#isSampling = false
    if (nowMs - sinceMs < this.#options.requestTimeoutMs) this.#progressMs = nowMs
    if (succeeded) this.#window.onSample(nowMs - sinceMs, this.#waiting.length > 0, nowMs)
  }

  #startWaiting(): void {
    while (this.#waiting.length > 0 && this.#isWindowOpen && this.#hasRoomFor(this.#waiting.peek() as WaitingWrite)) {
      const write = this.#waiting.shift() as WaitingWrite
      this.#waitingBytes -= write.bytes
      assertQueue('waiting writes', this.#waiting.length, this.#waitingBytes)
      if (write.call.canceled) write.finish(new RequestError('Canceled'), undefined)
      else {
        this.#waiting.charge(write.bytes)
        this.#start(write)
      }
    }
  }

  #failWaiting(reason: Reason, matches: (write: WaitingWrite) => boolean): void {
    const failed = this.#waiting.removeWhere(matches)
    for (const { bytes } of failed) {
      this.#waitingBytes -= bytes
    }
    assertQueue('waiting writes', this.#waiting.length, this.#waitingBytes)
    for (const { finish } of failed) finish(new RequestError(reason), undefined)
  }
}

/** Keys and compared values count too, because they are written to the log. */
function payloadBytes(request: CommandRequest): number {
  if (request.case === 'put') return request.value.key.length + request.value.value.length
  if (request.case === 'deleteRange') return request.value.key.length + request.value.rangeEnd.length
  return request.case === 'txn' ? TxnRequest.size(request.value) : 0
}
