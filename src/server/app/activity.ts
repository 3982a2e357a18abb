/** Builds the parts that record what clients do: the client table, the audit log and the request log. */
import { errorMessage } from '../../base/error-message.ts'
import { realClock, type Timer } from '../../platform/io/clock.ts'
import { type LineOutput, openLineOutput } from '../../platform/telemetry/line-output.ts'
import { AuditLog } from '../../protocols/activity/audit-log.ts'
import { ClientTable } from '../../protocols/activity/client-table.ts'
import { MemberClients } from '../../protocols/activity/member-clients.ts'
import { Recorder } from '../../protocols/activity/recorder.ts'
import { RequestLog } from '../../protocols/activity/request-log.ts'
import { SpanTotals } from '../../protocols/activity/span-totals.ts'
import type { Protocol } from '../../protocols/api/calls/call-record.ts'
import type { Recording } from '../../protocols/api/calls/recorded.ts'
import type { Config } from '../config/config.ts'
import type { Host } from '../member/host.ts'
import type { ProcessContext } from './process-context.ts'

const tickMs = 500

/** Call it before the member opens, so that a wrong path is reported before the member has joined a cluster. */
export function openAuditOutput({ audit }: Config): LineOutput | undefined {
  if (audit === undefined) return undefined
  try {
    return openLineOutput(audit.output, audit)
  } catch (error) {
    const remedy = 'use stdout, or a file in a directory that exists and is writable'
    throw new Error(`cannot open --audit-log=${audit.output}: ${errorMessage(error)}: ${remedy}`, { cause: error })
  }
}

export class Activity {
  readonly table: ClientTable
  readonly audit: AuditLog | undefined
  readonly recorder: Recorder
  readonly memberClients: MemberClients
  readonly #host: Host
  readonly #ticker: Timer

  constructor({ config, logger }: ProcessContext, host: Host, output: LineOutput | undefined) {
    const { authors, clients, memory } = host.resources
    const table = new ClientTable(realClock.monotonicMs, memory)
    this.table = table
    this.#host = host
    if (config.audit !== undefined && output !== undefined) {
      const log = logger.child('protocols/activity/audit-log.ts')
      const member = { memberName: config.name, memberId: host.memberId }
      const isAuthEnabled = (): boolean => host.running?.auth.enabled === true
      const audit = new AuditLog({ ...config.audit, ...member, isAuthEnabled, output, clock: realClock, log })
      authors.onLeaseExpiry = (revision, lease) => audit.recordLeaseExpiry(revision, lease)
      this.audit = audit
    }
    const log = logger.child('protocols/activity/request-log.ts')
    const requestLog = new RequestLog(log, config.warningUnaryRequestMs, realClock.wallMs)
    this.recorder = new Recorder({ clients, table, requestLog, spans: new SpanTotals(), audit: this.audit })
    host.resources.onScanned = (client, keys, request, span) => this.recorder.onScanned(client, keys, request, span)
    this.memberClients = new MemberClients(table, authors)
    this.#ticker = realClock.every(tickMs, () => table.tick())
  }

  recording(protocol: Protocol): Recording {
    const timers = { nowMs: realClock.monotonicMs }
    return { recorder: this.recorder, clients: this.#host.resources.clients, timers, protocol }
  }

  async stop(): Promise<void> {
    this.#ticker.cancel()
    await this.audit?.close()
  }
}
