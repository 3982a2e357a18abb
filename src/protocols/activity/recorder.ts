/** Passes the record of each call to the client table, the audit log, the request log and the call's span. */

import { AuthService } from '../../generated/etcdserverpb/auth.ts'
import { type WatchRequest, type WatchResponseInit, WatchService } from '../../generated/etcdserverpb/watch.ts'
import { ClientsService } from '../../generated/keelson/clients.ts'
import type { Client, Clients } from '../../resources/clients.ts'
import { Code, codeNames, errorTable } from '../../rules/errors.ts'
import type { CallKind } from '../../rules/rpc-table.ts'
import { rootName } from '../../state/auth/auth-store.ts'
import type { CallOutcome, CallRecord, CallRecorder, StreamRecorder } from '../api/calls/call-record.ts'
import { type Failure, failure } from '../api/calls/service.ts'
import { keysScannedByWrite } from '../api/calls/write-scans.ts'
import type { AuditedOutcome } from './audit-line.ts'
import type { AuditLog } from './audit-log.ts'
import { kindOf } from './call-kinds.ts'
import type { ClientTable } from './client-table.ts'
import type { RequestLog } from './request-log.ts'
import type { SpanTotals } from './span-totals.ts'

// A blocked client may send requests as fast as they are rejected, and an `Error` would capture a stack for each.
const blocked = failure(errorTable.ClientBlocked.code, errorTable.ClientBlocked.text)
const auditUnavailable = failure(errorTable.AuditUnavailable.code, errorTable.AuditUnavailable.text)
const retryElsewhere = failure(errorTable.Overloaded.code, errorTable.Overloaded.text)
const clientsPathPrefix = `/${ClientsService.name}/`
const loginPaths: ReadonlySet<string> = new Set([AuthService.methods.authenticate.path, '/ui/api/login'])

export interface RecorderParts {
  readonly clients: Pick<Clients, 'confirm'>
  readonly table: ClientTable
  readonly requestLog: RequestLog
  readonly spans: SpanTotals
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

  onFinished(call: CallRecord, outcome: CallOutcome): void {
    const { table, audit, requestLog, spans } = this.#parts
    const record = withConfirmedClient(this.#parts, call)
    const { request } = record
    const kind = kindOf(record.path, request)
    const bytes = record.requestBytes + outcome.responseBytes
    if (outcome.code === blocked.code && outcome.statusText === blocked.message) table.addRejection(record)
    else table.addRequest(record, kind === 'write', accessOf(kind, request), bytes, outcome.tookMs)
    if (kind === 'write') {
      const keys = keysScannedByWrite(record.path, request, outcome.response)
      table.addScan(record.client, true, request, keys)
      if (record.span !== undefined) spans.addScan(record.span, keys)
    }
    spans.record(record, record.requestBytes, outcome.responseBytes)
    audit?.record(record, kind, request, outcome)
    requestLog.record(record, outcome)
  }

  /** Counts the keys that a read has just visited. */
  onScanned(client: Client, keys: number, request: unknown, span: object | undefined): void {
    this.#parts.table.addScan(client, false, request, keys)
    if (span !== undefined) this.#parts.spans.addScan(span, keys)
  }

  openStream(record: CallRecord): StreamRecorder {
    this.#parts.table.addConnection(record)
    const isWatch = record.path === WatchService.methods.watch.path
    return isWatch ? new WatchRecorder(this.#parts, record) : new PlainStreamRecorder(this.#parts, record)
  }
}

function withConfirmedClient({ clients }: RecorderParts, record: CallRecord): CallRecord {
  const client = clients.confirm(record.client, record)
  if (client.id === record.client.id) return record
  const { commonName, peer, socket, protocol, path, request, requestBytes, span } = record
  const metadata = (name: string): string | undefined => record.metadata(name)
  return { client, commonName, peer, socket, protocol, path, request, requestBytes, span, metadata }
}

/** Returns the request if it accesses the keys that it names. A role grant or a quota only refers to its keys. */
function accessOf(kind: CallKind, request: unknown): unknown {
  return kind === 'admin' ? undefined : request
}

function checkRequest({ table, audit }: RecorderParts, record: CallRecord, request: unknown): Failure | undefined {
  const isBlocked = table.isBlocked(record.client.id)
  if (!isBlocked && audit?.isRejecting !== true) return undefined
  const kind = kindOf(record.path, request)
  if (isBlocked && kind !== 'probe' && !isNeededToUnblock(record.path, request)) return blocked
  if (audit?.rejects(kind) !== true) return undefined
  // etcd's Go client sends a write to another member only after the text of `Overloaded`. Other clients get the cause.
  return kind !== 'read' && record.metadata('user-agent')?.includes('grpc-go/') ? retryElsewhere : auditUnavailable
}

/** An administrator who shares the blocked id must be able to lift the block. A login has the id of its address or certificate. */
function isNeededToUnblock(path: string, request: unknown): boolean {
  if (loginPaths.has(path)) return (request as { readonly name: string }).name === rootName
  return path.startsWith(clientsPathPrefix)
}

/** Counts each message, and audits the stream once, with its first request, when it closes. */
class PlainStreamRecorder implements StreamRecorder {
  protected readonly parts: RecorderParts
  protected record: CallRecord
  protected readonly kind: CallKind
  /** Unlike a confirmed copy of the record, it shows a span that is attached later. */
  readonly #call: CallRecord
  #firstRequest: unknown = undefined
  #requestBytes = 0
  #responseBytes = 0

  constructor(parts: RecorderParts, record: CallRecord) {
    this.parts = parts
    this.record = record
    this.#call = record
    this.kind = kindOf(record.path, undefined)
  }

  admit(request: unknown, bytes: number): Failure | undefined {
    this.confirmClient()
    const isFirst = this.#firstRequest === undefined
    this.#firstRequest ??= request
    // Later messages have no audit line, so a failing audit log does not interrupt lease renewals.
    const isChecked = isFirst || this.parts.table.isBlocked(this.record.client.id)
    const rejection = isChecked ? checkRequest(this.parts, this.record, request) : undefined
    this.countRequest(accessOf(this.kind, request), bytes, rejection)
    return rejection
  }

  onResponse(response: unknown, bytes: number): void {
    // The stream was admitted before its user was known, and may never send another request that could be rejected.
    if (this.confirmClient() && this.kind !== 'probe' && this.parts.table.isBlocked(this.record.client.id))
      this.record.socket?.destroy()
    this.#responseBytes += bytes
    this.parts.table.addStreamedBytes(this.record, this.sourceOf(response), bytes)
  }

  onFinished(code: Code, statusText: string): void {
    this.recordSpan()
    this.audit(this.#firstRequest, { code, statusText, response: undefined })
  }

  /** Returns the message that names the keys of a response. */
  protected sourceOf(_response: unknown): unknown {
    return accessOf(this.kind, this.#firstRequest)
  }

  protected countRequest(access: unknown, bytes: number, rejection: Failure | undefined): void {
    this.#requestBytes += bytes
    if (rejection === blocked) this.parts.table.addRejection(this.record)
    else this.parts.table.addRequest(this.record, this.kind === 'write', access, bytes, 0)
  }

  protected recordSpan(): void {
    this.parts.spans.record(withConfirmedClient(this.parts, this.#call), this.#requestBytes, this.#responseBytes)
  }

  /** A stream may open before this member has applied its login. Returns true if the stream's user has just become known. */
  protected confirmClient(): boolean {
    const confirmed = withConfirmedClient(this.parts, this.record)
    if (confirmed === this.record) return false
    this.record = confirmed
    this.parts.table.addConnection(confirmed)
    return true
  }

  protected audit(request: unknown, outcome: AuditedOutcome): void {
    this.parts.audit?.record(withConfirmedClient(this.parts, this.record), this.kind, request, outcome)
  }
}

/** Also counts the stream's watchers, and audits the creation of each. */
class WatchRecorder extends PlainStreamRecorder {
  /** Create requests without a response. They get their responses in order, and the stream pauses while one waits. */
  readonly #creating: unknown[] = []
  #watchers = 0
  /** The create request of the stream's only watcher. Undefined once the stream has had several at a time. */
  #onlyWatcher: unknown = undefined

  override admit(request: unknown, bytes: number): Failure | undefined {
    this.confirmClient()
    const { requestUnion } = request as WatchRequest
    const create = requestUnion?.case === 'createRequest' ? requestUnion.value : undefined
    const rejection = create && checkRequest(this.parts, this.record, create)
    this.countRequest(create, bytes, rejection)
    if (create !== undefined) this.#creating.push(create)
    return rejection
  }

  override onResponse(response: unknown, bytes: number): void {
    super.onResponse(response, bytes)
    if (response === undefined) return
    const { created = false, canceled = false, cancelReason = '' } = response as WatchResponseInit
    if (created !== canceled) this.#addWatchers(created ? 1 : -1)
    if (!created) return
    if (!canceled) this.#onlyWatcher = this.#watchers === 1 ? this.#creating[0] : undefined
    const status = canceled ? parseCancelReason(cancelReason) : { code: Code.OK, statusText: '' }
    this.audit(this.#creating[0], { ...status, response })
    this.#creating.shift()
  }

  override onFinished(code: Code, statusText: string): void {
    this.recordSpan()
    this.#addWatchers(-this.#watchers)
    for (const create of this.#creating.splice(0)) this.audit(create, { code, statusText, response: undefined })
  }

  /** A response that is sent in parts does not show its events. */
  protected override sourceOf(response: unknown): unknown {
    return response ?? this.#onlyWatcher
  }

  protected override confirmClient(): boolean {
    const { id } = this.record.client
    if (!super.confirmClient()) return false
    this.parts.table.addWatchers(id, -this.#watchers)
    this.parts.table.addWatchers(this.record.client.id, this.#watchers)
    return true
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
