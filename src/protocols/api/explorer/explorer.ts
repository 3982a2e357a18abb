/** Handles one call to the Explorer service (proto/keelson/explorer.proto). */

import type { TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import type * as Wire from '../../../generated/keelson/explorer.ts'
import { applyEdit, type EditingMember, previewEdit } from '../../../operations/edits/member.ts'
import { requireReadableSpan } from '../../../operations/edits/plan-from-store.ts'
import { Code, RequestError } from '../../../rules/errors.ts'
import { exactErrorMs } from '../../../rules/revision-time.ts'
import { listChanges } from '../../../state/mvcc/explore/changes.ts'
import { readKeyHistory } from '../../../state/mvcc/explore/history.ts'
import type { KeyspaceReader } from '../../../state/mvcc/explore/keyspace-reader.ts'
import { findLocks } from '../../../state/mvcc/explore/locks.ts'
import { measurePrefixUsage, type UsageOrder } from '../../../state/mvcc/explore/prefix-usage.ts'
import { listLevel } from '../../../state/mvcc/explore/tree.ts'
import type { TxnResult } from '../../../state/mvcc/types/requests.ts'
import { header } from '../calls/header.ts'
import type { Call, MemberPort } from '../calls/member-port.ts'
import { failure, type ResponseStream, type Timers } from '../calls/service.ts'
import { checkTxnQuota } from '../services/kv.ts'
import { type RevisionTime, type RevisionTimes, unknownTime } from './revision-times.ts'
import { search } from './search.ts'

export interface ExplorerPorts {
  readonly backend: MemberPort
  readonly timers: Timers
  /** If absent, responses carry no timestamps. */
  readonly times?: RevisionTimes | undefined
}

/** Indexed by `WeighOrder`. */
const orders: readonly UsageOrder[] = ['bytes', 'keys', 'writes', 'historyBytes', 'totalBytes']

/** Each is compared with every changed key. */
const excludedPrefixesMax = 16

export class Explorer {
  readonly #ports: ExplorerPorts
  readonly #backend: MemberPort
  readonly #call: Call

  constructor(ports: ExplorerPorts, call: Call) {
    this.#ports = ports
    this.#backend = ports.backend
    this.#call = call
  }

  async tree(request: Wire.TreeRequest): Promise<Wire.TreeResponseInit> {
    const reader = this.#openReader()
    const level = await listLevel(reader, {
      ...request,
      limit: clampLimit(request, { defaultLimit: 500, maxLimit: 5000 }),
    })
    return { header: header(this.#backend, reader.revision), ...level }
  }

  async search(request: Wire.SearchRequest, stream: ResponseStream<Wire.SearchResponseInit>): Promise<void> {
    const reader = this.#openReader()
    const limit = clampLimit(request, { defaultLimit: 1000, maxLimit: 10_000 })
    await search({ ...request, limit }, { reader, stream, header: header(this.#backend), timers: this.#ports.timers })
  }

  async weigh(request: Wire.WeighRequest): Promise<Wire.WeighResponseInit> {
    const reader = this.#openReader()
    const order = orders[request.order]
    if (order === undefined) throw new RequestError('InvalidSortOption')
    const since = this.#findWindowStart(request.seconds, Math.max(0, reader.state.compactRevision))
    const limit = clampLimit(request, { defaultLimit: 100, maxLimit: 1000 })
    const usage = await measurePrefixUsage(reader, { ...request, depth: request.depth || 1, limit, order, ...since })
    return { header: header(this.#backend, reader.revision), ...usage, ...since }
  }

  async history(request: Wire.HistoryRequest): Promise<Wire.HistoryResponseInit> {
    await this.#linearize()
    const reader = this.#openReader()
    requireReadableSpan(reader, request.key)
    const { revisions, more } = await readKeyHistory(reader, {
      ...request,
      limit: clampLimit(request, { defaultLimit: 100, maxLimit: 500 }),
    })
    return {
      header: header(this.#backend, reader.revision),
      revisions: revisions.map((kv) => ({
        ...kv,
        deleted: kv.version === 0,
        ...this.#timeOf(kv.modRevision),
      })),
      more,
      compactRevision: Math.max(0, reader.state.compactRevision),
    }
  }

  async changes(request: Wire.ChangesRequest): Promise<Wire.ChangesResponseInit> {
    const { length } = request.excludedPrefixes
    if (length > excludedPrefixesMax) {
      throw failure(
        Code.InvalidArgument,
        `keelson: ${length} prefixes are excluded: give at most ${excludedPrefixesMax}`,
      )
    }
    const reader = this.#openReader()
    const { start = 0, end } = this.#ports.times?.findPeriod(request.seconds, request.untilMs) ?? {}
    const before = end === undefined ? request.before : Math.min(end + 1, request.before > 0 ? request.before : end + 1)
    const after = Math.max(start, reader.state.compactRevision)
    // Fail if `after` is compacted during the scan. Otherwise the keys scanned later would silently lack revisions.
    reader.requireRevisionAvailable(after)
    const limit = clampLimit(request, { defaultLimit: 50, maxLimit: 200 })
    const { revisions, more } = await listChanges(reader, { ...request, after, before, limit })
    return {
      header: header(this.#backend, reader.revision),
      revisions: revisions.map((change) => ({ ...change, ...this.#timeOf(change.revision) })),
      more,
      compactRevision: after > start ? after : 0,
    }
  }

  async locks({ prefix }: Wire.LocksRequest): Promise<Wire.LocksResponseInit> {
    const { locks, more } = await findLocks(this.#openReader(), prefix)
    return {
      header: header(this.#backend),
      locks: locks.map((lock) => {
        const acquired = this.#timeOf(lock.acquiredRevision)
        return {
          ...lock,
          acquiredMs: acquired.timeMs,
          acquiredErrorMs: acquired.timeErrorMs,
          claims: lock.claims.map((claim) => ({ ...claim, ...this.#timeOf(claim.createRevision) })),
        }
      }),
      more,
    }
  }

  preview(request: Wire.EditRequest): Promise<Wire.EditResponseInit> {
    return previewEdit(this.#editingMember(), request)
  }

  apply(request: Wire.EditRequest): Promise<Wire.EditResponseInit> {
    return applyEdit(this.#editingMember(), request)
  }

  #editingMember(): EditingMember {
    const backend = this.#backend
    return {
      requestBytesMax: backend.limits.maxRequestBytes,
      openReader: () => this.#linearize().then(() => this.#openReader()),
      header: (revision) => header(backend, revision),
      findHazard: (forecast, pause) => backend.findRevertHazard(forecast, pause),
      propose: (txn) => this.#propose(txn),
    }
  }

  #openReader(): KeyspaceReader {
    const { keys } = this.#backend
    return keys.openKeyspaceReader(this.#call, () => {
      if (this.#call.canceled) throw failure(Code.Canceled, 'context canceled')
      if (this.#backend.keys !== keys) throw new RequestError('Stopped')
    })
  }

  #timeOf(revision: number): RevisionTime {
    return this.#ports.times?.timeOf(revision) ?? unknownTime
  }

  #findWindowStart(seconds: number, compactRevision: number): { sinceRevision: number; sinceMs: number } {
    const { times } = this.#ports
    const sample = seconds > 0 ? times?.sampleSecondsAgo(seconds) : undefined
    if (sample !== undefined && sample.revision >= compactRevision)
      return { sinceRevision: sample.revision, sinceMs: sample.atMs }
    const { timeMs, timeErrorMs } = this.#timeOf(compactRevision)
    return { sinceRevision: compactRevision, sinceMs: timeErrorMs <= exactErrorMs ? timeMs : 0 }
  }

  #linearize(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#backend.linearize(this.#call, (error) => (error === undefined ? resolve() : reject(error)))
    })
  }

  /** Ignores `--max-txn-ops`, whose default of 128 is too small to revert a prefix. `EditPlan` has its own limits. */
  #propose(txn: TxnRequest): Promise<TxnResult> {
    const noSpace = checkTxnQuota(this.#backend, txn)
    if (noSpace !== undefined) return noSpace
    return new Promise((resolve, reject) => {
      this.#backend.propose({ case: 'txn', value: txn }, this.#call, (error, result) =>
        result === undefined ? reject(error) : resolve(result),
      )
    })
  }
}

function clampLimit(
  { limit }: { readonly limit: number },
  { defaultLimit, maxLimit }: { defaultLimit: number; maxLimit: number },
): number {
  return limit === 0 ? defaultLimit : Math.min(limit, maxLimit)
}
