/**
 * The audit log: one JSON line for each call that its level covers, and for each denied call.
 *
 * A line is formatted when its call finishes, and written in the background with other lines, so a request never waits
 * for the log's disk. The `reject` policy therefore cannot undo a call whose line fails to be written. It keeps that line
 * in memory and rejects further calls until the output works again.
 */
import { hexId } from '../../base/bytes.ts'
import type { Clock } from '../../platform/io/clock.ts'
import type { LineOutput } from '../../platform/telemetry/line-output.ts'
import { LineQueue } from '../../platform/telemetry/line-queue.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Client } from '../../resources/clients.ts'
import { Code, errorTable } from '../../rules/errors.ts'
import type { CallKind } from '../../rules/rpc-table.ts'
import type { CallRecord } from '../api/calls/call-record.ts'
import {
  type AuditedOutcome,
  formatCaller,
  formatId,
  formatKeys,
  formatResult,
  formatTarget,
  formatTrace,
  members,
} from './audit-line.ts'
import { isDenial, isHealthCheck, mayHaveBeenApplied } from './call-kinds.ts'

export type AuditLevel = 'admin' | 'writes' | 'all'

export interface AuditLogOptions {
  readonly level: AuditLevel
  readonly onFailure: 'drop' | 'reject'
  readonly output: LineOutput
  readonly memberName: string
  readonly memberId: bigint
  readonly isAuthEnabled: () => boolean
  readonly clock: Clock
  readonly log: Logger
}

/** With the `reject` policy, the second half is for the lines of calls that were already admitted. */
export const auditQueueBytesMax = 16 * 1024 * 1024

/** Anyone can send a request that is rejected, so its line must be short. */
const rejectedKeysMax = 16
const rejectionTexts: ReadonlySet<string> = new Set([errorTable.AuditUnavailable.text, errorTable.Overloaded.text])

export class AuditLog {
  /** Metrics. */
  readonly totals = { dropped: 0, rejected: 0 }
  readonly queue: LineQueue
  readonly #options: AuditLogOptions
  readonly #afterTime: string
  readonly #callers = new WeakMap<Client, string>()
  #unreportedDrops = 0
  /** The start of a line up to its milliseconds, which is the same for a whole second. */
  #start = ''
  #startSecond = -1

  constructor(options: AuditLogOptions) {
    const { output, clock, log, memberName, memberId } = options
    this.#options = options
    this.#afterTime = flatten(`Z"${members({ member: memberName, member_id: hexId(memberId) })}`)
    const advice = 'move or delete rotated audit files, or repair the directory: the member retries every second'
    this.queue = new LineQueue(output, clock, {
      onFailed: (error) => log.error('cannot write the audit log', { error, policy: options.onFailure, advice }),
      onRecovered: () => log.info('writing the audit log again'),
      onEmpty: () => this.#reportDrops(),
    })
  }

  /** True while calls that need a line must be rejected. */
  get isRejecting(): boolean {
    const { queue } = this
    return this.#options.onFailure === 'reject' && (queue.isFailing || queue.bytes > auditQueueBytesMax / 2)
  }

  /** Returns true, and counts the rejection, if a call of this kind must be rejected now. */
  rejects(kind: CallKind): boolean {
    if (!this.isRejecting || !this.#covers(kind)) return false
    this.totals.rejected++
    return true
  }

  record(record: CallRecord, kind: CallKind, request: unknown, outcome: AuditedOutcome): void {
    if (!this.#covers(kind) && !isDenial(outcome.code, outcome.statusText)) return
    if (kind === 'read' && isHealthCheck(record, outcome.code)) return
    // These lines would fill the queue that the rejection protects.
    if ((this.isRejecting && rejectionTexts.has(outcome.statusText)) || !this.#admitLine()) return
    const { path } = record
    const call = `${this.#caller(record)},"protocol":"${record.protocol}","method":"${path}"`
    const keysMax = this.#needsAllKeys(record, kind, outcome) ? Number.POSITIVE_INFINITY : rejectedKeysMax
    const subject = formatKeys(request, outcome.response, keysMax) + formatTarget(path, request, outcome.response)
    this.queue.push(`${this.#lineStart()}${call}${subject}${formatResult(outcome)}${formatTrace(record)}}\n`)
  }

  recordLeaseExpiry(revision: number, lease: bigint): void {
    if (!this.#covers('write') || !this.#admitLine()) return
    const event = `"event":"lease_expired","target":{"lease":"${formatId(lease)}"},"revision":${revision}`
    this.queue.push(`${this.#lineStart()},${event}}\n`)
  }

  /** Writes the remaining lines, unless the output is failing or slow. */
  async close(): Promise<void> {
    const lines = (await this.queue.close()) + this.#unreportedDrops
    if (lines > 0)
      this.#options.log.error('stopped before the audit log was written completely', { 'lost-lines': lines })
  }

  /** A write can be applied after its call was canceled or timed out, and this line is then its only record. */
  #needsAllKeys({ client }: CallRecord, kind: CallKind, { code, statusText }: AuditedOutcome): boolean {
    if (code === Code.OK) return true
    // An anonymous client could cancel each call just before its denial.
    const mayWrite = client.id.startsWith('user:') || !this.#options.isAuthEnabled()
    return kind === 'write' && mayWrite && mayHaveBeenApplied(code, statusText)
  }

  #covers(kind: CallKind): boolean {
    const { level } = this.#options
    return kind === 'admin' || (kind === 'write' && level !== 'admin') || (kind === 'read' && level === 'all')
  }

  /** Returns false, and counts the line as dropped, if the queue cannot take it. */
  #admitLine(): boolean {
    const { queue } = this
    if (queue.bytes < auditQueueBytesMax && !(queue.isFailing && this.#options.onFailure === 'drop')) {
      this.#reportDrops()
      return true
    }
    this.totals.dropped++
    this.#unreportedDrops++
    return false
  }

  /** Marks the gap in the log itself, because its reader may not see the metrics. */
  #reportDrops(): void {
    if (this.#unreportedDrops === 0) return
    this.#options.log.warn('dropped audit log lines', { lines: this.#unreportedDrops })
    this.queue.push(`${this.#lineStart()},"event":"lines_dropped","lines":${this.#unreportedDrops}}\n`)
    this.#unreportedDrops = 0
  }

  #caller(record: CallRecord): string {
    let caller = this.#callers.get(record.client)
    if (caller === undefined) {
      caller = flatten(formatCaller(record))
      this.#callers.set(record.client, caller)
    }
    return caller
  }

  #lineStart(): string {
    const nowMs = Math.floor(this.#options.clock.wallMs())
    const second = Math.floor(nowMs / 1000)
    if (second !== this.#startSecond) {
      this.#startSecond = second
      this.#start = flatten(`{"time":"${new Date(nowMs).toISOString().slice(0, -'000Z'.length)}`)
    }
    return this.#start + String(nowMs % 1000).padStart(3, '0') + this.#afterTime
  }
}

/** V8 keeps a concatenated string as a tree, and would walk that tree again for each line that contains it. */
function flatten(text: string): string {
  return Buffer.from(text).toString()
}
