/** Passes the record of each call to the client table, the audit log and the request log. */
import { Code, codeNames, errorTable } from '../../base/errors.ts'
import { type WatchRequest, type WatchResponseInit, WatchService } from '../../generated/etcdserverpb/watch.ts'
import { ClientsService } from '../../generated/keelson/clients.ts'
import type { CallOutcome, CallRecord, CallRecorder, StreamRecorder } from '../api/call-record.ts'
import { type Failure, failure } from '../api/service.ts'
import type { AuditLog } from './audit-log.ts'
import { type CallKind, kindOf } from './call-kinds.ts'
import type { ClientTable } from './client-table.ts'
import type { RequestLog } from './request-log.ts'

// A blocked client may send requests as fast as they are rejected, and an `Error` would capture a stack for each.
const blocked = failure(errorTable.ClientBlocked.code, errorTable.ClientBlocked.text)
const auditUnavailable = failure(errorTable.AuditUnavailable.code, errorTable.AuditUnavailable.text)
const clientsPathPrefix = `/${ClientsService.name}/`

export interface RecorderParts {
  readonly table: ClientTable
  readonly requestLog: RequestLog
  readonly audit: AuditLog | undefined
}

export class Recorder implements CallRecorder {
  readonly #parts: RecorderParts

  constructor(parts: RecorderParts) {
    this.#parts = parts
  }

  admit(record: CallRecord): Failure | undefined {
    this.#parts.table.addConnection(record)
    return checkRequest(this.#parts, record, record.request)
  }

  onFinished(record: CallRecord, outcome: CallOutcome): void {
    const { table, audit, requestLog } = this.#parts
    const { request } = record
    const kind = kindOf(record.path, request)
    table.addRequest(record, isWrite(kind), request, record.requestBytes + outcome.responseBytes, outcome.tookMs)
    audit?.record(record, kind, request, outcome)
    requestLog.record(record, outcome)
  }

  openStream(record: CallRecord): StreamRecorder {
    this.#parts.table.addConnection(record)
    const isWatch = record.path === WatchService.methods.watch.path
    return isWatch ? new WatchRecorder(this.#parts, record) : new PlainStreamRecorder(this.#parts, record)
  }
}

function isWrite(kind: CallKind): boolean {
  return kind === 'write' || kind === 'admin'
}

function checkRequest({ table, audit }: RecorderParts, record: CallRecord, request: unknown): Failure | undefined {
  const isBlocked = table.isBlocked(record.client.id)
  if (!isBlocked && audit?.isRejecting !== true) return undefined
  const kind = kindOf(record.path, request)
  // An administrator who shares the blocked id must be able to lift the block.
  if (isBlocked && kind !== 'probe' && !record.path.startsWith(clientsPathPrefix)) return blocked
  return audit?.rejects(kind) === true ? auditUnavailable : undefined
}

/** Counts each message, and audits the stream once, with its first request, when it closes. */
class PlainStreamRecorder implements StreamRecorder {
  protected readonly parts: RecorderParts
  protected readonly record: CallRecord
  protected readonly kind: CallKind
  #firstRequest: unknown = undefined

  constructor(parts: RecorderParts, record: CallRecord) {
    this.parts = parts
    this.record = record
    this.kind = kindOf(record.path, undefined)
  }

  admit(request: unknown, bytes: number): Failure | undefined {
    const isFirst = this.#firstRequest === undefined
    this.#firstRequest ??= request
    const { table } = this.parts
    table.addRequest(this.record, isWrite(this.kind), request, bytes, 0)
    // Later messages have no audit line, so a failing audit log does not interrupt lease renewals.
    return isFirst || table.isBlocked(this.record.client.id)
      ? checkRequest(this.parts, this.record, request)
      : undefined
  }

  onResponse(_response: unknown, bytes: number): void {
    this.parts.table.addStreamedBytes(this.record, bytes)
  }

  onFinished(code: Code, statusText: string): void {
    this.parts.audit?.record(this.record, this.kind, this.#firstRequest, { code, statusText, response: undefined })
  }
}

/** Also counts the stream's watchers, and audits the creation of each. */
class WatchRecorder extends PlainStreamRecorder {
  /** Create requests without a response. They get their responses in order, and the stream pauses while one waits. */
  readonly #creating: unknown[] = []
  #watchers = 0

  override admit(request: unknown, bytes: number): Failure | undefined {
    const { requestUnion } = request as WatchRequest
    const create = requestUnion?.case === 'createRequest' ? requestUnion.value : undefined
    this.parts.table.addRequest(this.record, false, create, bytes, 0)
    if (create === undefined) return undefined
    this.#creating.push(create)
    return checkRequest(this.parts, this.record, create)
  }

  override onResponse(response: unknown, bytes: number): void {
    super.onResponse(response, bytes)
    if (response === undefined) return
    const { created = false, canceled = false, cancelReason = '' } = response as WatchResponseInit
    if (created !== canceled) this.#addWatchers(created ? 1 : -1)
    if (!created) return
    const status = canceled ? parseCancelReason(cancelReason) : { code: Code.OK, statusText: '' }
    this.parts.audit?.record(this.record, this.kind, this.#creating[0], { ...status, response })
    this.#creating.shift()
  }

  override onFinished(code: Code, statusText: string): void {
    this.#addWatchers(-this.#watchers)
    for (const create of this.#creating.splice(0))
      this.parts.audit?.record(this.record, this.kind, create, { code, statusText, response: undefined })
  }

  #addWatchers(change: number): void {
    this.#watchers += change
    this.parts.table.addWatchers(this.record.client.id, change)
  }
}

/** A denied watch is reported inside a response, in the format of a Go status error. */
function parseCancelReason(reason: string): Pick<CallOutcome, 'code' | 'statusText'> {
  const [, name = '', statusText = reason] = /^rpc error: code = (\w+) desc = (.*)$/s.exec(reason) ?? []
  const code = (codeNames as readonly string[]).indexOf(name)
  return { code: code < 0 ? Code.InvalidArgument : (code as Code), statusText }
}
