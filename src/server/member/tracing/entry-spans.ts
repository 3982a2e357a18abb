/**
 * Traces a write's log entry on each member, under the request's span.
 *
 *   put                                        the request, see `protocols/api/calls/traced.ts`
 *     raft.propose                             until it is committed
 *       raft.batch                             on the leader: the entries appended together, until they are applied
 *         wal.append > wal.fsync
 *         raft.replicate                       one per follower, until the follower has the entries on disk
 *           raft.replicate                     on that follower, with its own wal.append and raft.apply
 *         raft.apply > mvcc.txn, watch.dispatch, storage.flush
 *
 * A batch serves many requests. OpenTelemetry's conventions would make it a separate trace with a link to each request,
 * but then no single trace would show where a put spent its time. Instead, each trace gets its own spans for the shared
 * work, for up to `tracesPerBatch` traces. Further requests link to the first trace's spans.
 *
 * While no entry is traced, each hook returns after one check.
 */
import { hexId } from '../../../base/bytes.ts'
import { type Entry, totalDataBytes } from '../../../consensus/raft/entry.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import type { Attributes, Span, SpanParent, Tracer } from '../../../platform/telemetry/tracing.ts'
import type { Done } from '../../../protocols/api/calls/member-port.ts'
import type { TxnResult } from '../../../state/mvcc/types/requests.ts'
import type { WatchHub } from '../../../state/mvcc/watch/watch-hub.ts'
import type { EngineFlush } from '../../../storage/engine/write-behind.ts'
import type { Flush } from '../../../storage/wal/wal.ts'
import { limits } from '../limits.ts'
import type { MemberObserver } from '../observer.ts'
import type { EntryTrace, TracedMessage } from './traced-message.ts'

/** Each trace adds about ten spans on the leader and half as many on a follower. */
const tracesPerBatch = 16
/** How long an applied entry stays traced while it has not been sent to every member. */
const traceRetentionMs = 10_000

/** One trace's span for entries that were appended to this member's log together. */
interface BatchSpan {
  /**
   * `here`: this member was the leader, and `span` is `raft.batch`. `received`: `span` is `raft.replicate`, which ends
   * when the entries are durable.
   */
  readonly from: 'here' | 'received'
  readonly span: Span
  /** How many times the batch was sent to peers. */
  sends: number
}

interface TracedEntry {
  readonly index: number
  readonly term: number
  /** The span that caused the entry. */
  readonly cause: SpanParent
  /** The `raft.propose` span, if the entry was proposed on this member. */
  readonly proposal?: Span | undefined
  readonly sinceMs: number
  /** Undefined before the entry is appended, and if its proposal links to another trace. */
  batch?: BatchSpan | undefined
}

/** Entries in flight to a peer. */
interface SentAppend {
  readonly to: bigint
  readonly lastIndex: number
  readonly span: Span
  readonly sinceMs: number
}

interface Applying {
  readonly lastIndex: number
  readonly startMs: number
  readonly spans: ReadonlyMap<BatchSpan, Span>
  /** Keyed by the index of each traced entry. */
  readonly parents: ReadonlyMap<number, Span>
  txns: number
  watchEvents: number
}

/** The fields of the loop's proposal that tracing uses. */
interface Proposal {
  readonly data: Buffer
  readonly sinceMs: number
  readonly ended: boolean
  span: Span | undefined
  finish: Done<unknown>
}

type WatchCounters = Pick<WatchHub, 'stats'>

interface DispatchStart {
  readonly startMs: number
  /** The hub's count of sent events. */
  readonly events: number
}

/** The Raft core's current role and log position. */
export interface LogPosition {
  readonly isLeader: boolean
  readonly term: number
  readonly lastIndex: number
}

export interface EntrySpansOptions {
  readonly tracer: Pick<Tracer, 'remote'>
  readonly nowMs: () => number
  /** Returns the number of unacknowledged appends to a member. */
  readonly inflight: (id: bigint) => number
  /** Returns the number of other members. */
  readonly others: () => number
  readonly quorum: () => number
  readonly observe?: Pick<MemberObserver, 'onTraced'> | undefined
}

const empty: readonly never[] = []

export class EntrySpans {
  readonly #options: EntrySpansOptions
  /** The number of pending proposals that have a span. */
  #proposals = 0
  /** Proposals being forwarded to the leader in this iteration, keyed by their data. */
  readonly #forwarded = new Map<Buffer, Span>()
  /** Sorted by ascending index. */
  #tracedEntries: TracedEntry[] = []
  #sent: SentAppend[] = []
  #applying: Applying | undefined
  /** Applied but not yet written to the engine. */
  #unflushed: { readonly lastIndex: number; readonly apply: Span }[] = []

  constructor(options: EntrySpansOptions) {
    this.#options = options
  }

  /** The number of entries currently traced. */
  get tracedCount(): number {
    return this.#tracedEntries.length
  }

  // --- Proposals ---

  /** @param parent the request's span */
  onProposed(proposal: Proposal, parent: Span): void {
    const span = parent.child('raft.propose', { attributes: { 'keelson.entry.bytes': proposal.data.length } })
    const { finish } = proposal
    proposal.span = span
    proposal.finish = (error, result) => {
      this.#proposals--
      span.end(error)
      finish(error, result)
    }
    this.#proposals++
  }

  /**
   * Called after the core accepts these proposals in order, skipping those that had already completed. They are now at
   * the end of the log or being forwarded to the leader.
   * @param count the number of proposals accepted
   */
  onAccepted(accepted: readonly Proposal[], count: number, position: () => LogPosition): void {
    if (this.#proposals === 0) return
    let at: LogPosition | undefined
    let acceptedSoFar = 0
    for (const proposal of accepted) {
      if (proposal.ended) continue
      acceptedSoFar++
      if (proposal.span === undefined) continue
      at ??= position()
      this.#onAccepted(proposal, proposal.span, { ...at, lastIndex: at.lastIndex - count + acceptedSoFar })
    }
  }

  /** @param position on a leader, `lastIndex` is this proposal's index */
  #onAccepted({ data, sinceMs }: Proposal, span: Span, { isLeader, term, lastIndex: index }: LogPosition): void {
    span.set('keelson.queue.wait_ms', this.#options.nowMs() - sinceMs)
    span.set('keelson.forwarded', !isLeader)
    span.set('keelson.raft.term', term)
    if (isLeader) this.traceEntry({ index, term, cause: span, proposal: span })
    else this.#forwarded.set(data, span)
  }

  traceEntry({ index, term, cause, proposal, batch }: Omit<TracedEntry, 'sinceMs'>): void {
    const traced = this.#tracedEntries
    // A later term may have overwritten these indexes.
    while ((traced.at(-1)?.index ?? 0) >= index) forget(traced.pop())
    if (traced.length >= limits.tracedEntries.bound) forget(traced.shift())
    proposal?.set('keelson.raft.index', index)
    traced.push({ index, term, cause, proposal, batch, sinceMs: this.#options.nowMs() })
  }

  /** Ends the spans of abandoned or lost entries. */
  onTick(): void {
    this.#endBefore(this.#options.nowMs() - traceRetentionMs)
  }

  onStop(): void {
    this.#endBefore(Number.POSITIVE_INFINITY)
  }

  #endBefore(beforeMs: number): void {
    const countOlder = (all: readonly { readonly sinceMs: number }[]): number => {
      const kept = all.findIndex(({ sinceMs }) => sinceMs >= beforeMs)
      return kept < 0 ? all.length : kept
    }
    for (const each of this.#tracedEntries.splice(0, countOlder(this.#tracedEntries))) forget(each)
    for (const { span } of this.#sent.splice(0, countOlder(this.#sent))) endWith(span, 'unanswered')
  }

  // --- Messages ---

  /** Called after the core steps a peer's message. `position` is the position after the step. */
  onStepped(message: TracedMessage, position: () => LogPosition): void {
    if (message.type === 'MsgAppResp') this.#onAppendResponse(message)
    if (message.traces === undefined) return
    if (isProposal(message)) this.#onForwarded(message, message.traces, position())
    if (message.type === 'MsgApp') this.#onReceived(message, message.traces)
  }

  #onForwarded({ entries }: Message, traces: readonly EntryTrace[], { isLeader, term, lastIndex }: LogPosition): void {
    if (!isLeader) return
    const { tracer } = this.#options
    const first = lastIndex - entries.length + 1
    for (const { index, traceparent, tracestate } of traces)
      this.traceEntry({ index: first + index, term, cause: tracer.remote(traceparent, tracestate) })
  }

  #onReceived({ from, index: before, entries }: Message, traces: readonly EntryTrace[]): void {
    const attributes = { 'keelson.peer.id': hexId(from), ...entryAttributes(entries) }
    const batches = new Map<string, BatchSpan>()
    for (const { index, traceparent, tracestate } of traces) {
      const entry = entries[index - before - 1]
      if (entry === undefined) continue
      const cause = this.#options.tracer.remote(traceparent, tracestate)
      let batch = batches.get(traceparent)
      if (batch === undefined) {
        batch = { from: 'received', span: cause.child('raft.replicate', { kind: 'consumer', attributes }), sends: 0 }
        batches.set(traceparent, batch)
      }
      this.traceEntry({ index, term: entry.term, cause, batch })
    }
  }

  /** Ends the spans of appends that the peer has stored, or has rejected because they did not match its log. */
  #onAppendResponse({ from, index, reject }: Message): void {
    if (this.#sent.length === 0) return
    this.#sent = this.#sent.filter(({ to, lastIndex, span }) => {
      if (to !== from || (!reject && lastIndex > index)) return true
      endWith(span, reject ? 'rejected' : 'durable')
      return false
    })
  }

  /** Returns the messages, with trace context added to those that carry traced entries. */
  onSend(messages: readonly Message[]): readonly TracedMessage[] {
    let traced: TracedMessage[] | undefined
    for (const [i, message] of messages.entries()) {
      if (message.entries.length === 0) continue
      const traces = isProposal(message) ? this.#forward(message) : this.#replicate(message)
      if (traces.length === 0) continue
      traced ??= [...messages]
      traced[i] = { ...message, traces }
    }
    return traced ?? messages
  }

  #forward({ entries }: Message): readonly EntryTrace[] {
    if (this.#forwarded.size === 0) return empty
    const traces = entries.flatMap(({ data }, index) => {
      const span = this.#forwarded.get(data)
      return span === undefined ? [] : [{ index, traceparent: span.traceparent, tracestate: span.tracestate }]
    })
    this.#forwarded.clear()
    return traces
  }

  #replicate({ to, entries }: Message): readonly EntryTrace[] {
    const within = this.#findTraced(entries)
    if (within.length === 0) return empty
    const { nowMs, inflight } = this.#options
    const attributes = { 'keelson.peer.id': hexId(to), ...entryAttributes(entries), 'keelson.inflight': inflight(to) }
    const lastIndex = entries.at(-1)?.index ?? 0
    const spans = new Map(
      distinctBatches(within).map((batch) => [
        batch,
        batch.span.child('raft.replicate', { kind: 'producer', attributes }),
      ]),
    )
    for (const [batch, span] of spans) {
      batch.sends++
      this.#sent.push({ to, lastIndex, span, sinceMs: nowMs() })
    }
    return within.flatMap(({ index, batch }) => {
      const span = batch && spans.get(batch)
      return span === undefined ? [] : [{ index, traceparent: span.traceparent, tracestate: span.tracestate }]
    })
  }

  // --- WAL ---

  /** Called when entries are written to the WAL. Returns the spans to pass to `onDurable`. */
  onAppend(entries: readonly Entry[]): readonly Span[] {
    const within = this.#findTraced(entries)
    if (within.length === 0) return empty
    this.#beginBatches(within, entries)
    const attributes = { 'keelson.records': entries.length, 'keelson.bytes': totalDataBytes(entries) }
    return distinctBatches(within).map(({ span }) => span.child('wal.append', { attributes }))
  }

  /** Starts batch spans on the leader. A follower starts them when it receives the entries. */
  #beginBatches(within: readonly TracedEntry[], entries: readonly Entry[]): void {
    const batches: BatchSpan[] = []
    const attributes = { ...entryAttributes(entries), 'keelson.bytes': totalDataBytes(entries) }
    for (const each of within) {
      if (each.batch !== undefined) continue
      const { traceId } = each.cause
      each.batch = batches.find(({ span }) => span.traceId === traceId)
      if (each.batch !== undefined) continue
      const [first] = batches
      if (first !== undefined && batches.length >= tracesPerBatch) {
        each.proposal?.link(first.span)
        continue
      }
      each.batch = { from: 'here', span: each.cause.child('raft.batch', { attributes }), sends: 0 }
      batches.push(each.batch)
    }
  }

  /** @param flush the WAL write that made the entries durable */
  onDurable(appends: readonly Span[], entries: readonly Entry[], flush: Flush | undefined): void {
    if (appends.length === 0) return
    for (const append of appends) {
      if (flush !== undefined) {
        const { segment, bytes, records, startMs, endMs } = flush
        const attributes = { 'keelson.wal.segment': segment, 'keelson.bytes': bytes, 'keelson.records': records }
        const span = append.child('wal.fsync', { startMs, attributes })
        span.end(undefined, endMs)
        this.#options.observe?.onTraced('fsync', (endMs - startMs) / 1000, span)
      }
      append.end()
    }
    for (const { from, span } of distinctBatches(this.#findTraced(entries))) if (from === 'received') span.end()
  }

  /** Called when entries are committed, just before they are applied. */
  onCommitted(entries: readonly Entry[]): void {
    const within = this.#findTraced(entries)
    if (within.length === 0) return
    const nowMs = this.#options.nowMs()
    for (const { proposal, batch, cause, sinceMs } of within) {
      proposal?.end(undefined, nowMs)
      // Only the leader measures commits. The proposal span of a forwarded write is on another member.
      if (batch?.from !== 'received') this.#options.observe?.onTraced('commit', (nowMs - sinceMs) / 1000, cause)
    }
    const attributes = {
      'keelson.raft.commit_index': entries.at(-1)?.index ?? 0,
      'keelson.quorum': this.#options.quorum(),
    }
    for (const { from, span } of distinctBatches(within)) if (from === 'here') span.event('raft.commit', attributes)
  }

  // --- State machine ---

  /** Called when the state machine starts applying entries. `onApplied` follows. */
  onApply(entries: readonly Entry[]): void {
    const within = this.#findTraced(entries)
    if (within.length === 0) return
    const startMs = this.#options.nowMs()
    const init = { startMs, attributes: entryAttributes(entries) }
    const spans = new Map(distinctBatches(within).map((batch) => [batch, batch.span.child('raft.apply', init)]))
    const parents = new Map<number, Span>()
    for (const { index, batch } of within) {
      const span = batch && spans.get(batch)
      if (span !== undefined) parents.set(index, span)
    }
    this.#applying = { lastIndex: entries.at(-1)?.index ?? 0, startMs, spans, parents, txns: 0, watchEvents: 0 }
  }

  onApplied(): void {
    if (this.#applying === undefined) return
    const { lastIndex, startMs, spans, txns, watchEvents } = this.#applying
    const endMs = this.#options.nowMs()
    this.#applying = undefined
    for (const [{ from, span }, apply] of spans) {
      apply.set('keelson.txns', txns)
      apply.set('keelson.watch.events', watchEvents)
      apply.end(undefined, endMs)
      this.#options.observe?.onTraced('apply', (endMs - startMs) / 1000, apply)
      if (from === 'here') span.end(undefined, endMs)
      this.#unflushed.push({ lastIndex, apply })
    }
    const others = this.#options.others()
    this.#tracedEntries = this.#tracedEntries.filter(({ batch }) => {
      return batch === undefined || !spans.has(batch) || (batch.from === 'here' && batch.sends < others)
    })
  }

  /**
   * Called after a command is applied or rejected.
   * @param index the index of its entry
   * @param result its result, or undefined if it was rejected
   * @returns the command's span, if it is traced
   */
  onCommand(index: number, kind: string, result: unknown, startMs: number): Span | undefined {
    if (this.#applying === undefined) return undefined
    this.#applying.txns++
    const parent = this.#applying.parents.get(index)
    if (parent === undefined) return undefined
    const attributes = resultAttributes(kind, result)
    const span = parent.child('mvcc.txn', { startMs, attributes })
    span.end()
    return span
  }

  /** Called before the watchers are notified. Returns the argument for `onDispatched`, or undefined if no entry is traced. */
  onDispatch(hub: WatchCounters): DispatchStart | undefined {
    return this.#applying && { startMs: this.#options.nowMs(), events: hub.stats.events }
  }

  onDispatched(hub: WatchCounters, { startMs, events: before }: DispatchStart): void {
    const { events, watchers, slowWatchers } = hub.stats
    if (this.#applying === undefined || events === before) return
    this.#applying.watchEvents += events - before
    const attributes = { 'keelson.events': events - before, 'keelson.watchers': watchers, 'keelson.slow': slowWatchers }
    for (const apply of this.#applying.spans.values()) apply.child('watch.dispatch', { startMs, attributes }).end()
  }

  /** Called when the engine has written everything up to `index`. */
  onFlushed(index: number, { bytes, backlogBytes, seconds }: EngineFlush): void {
    if (this.#unflushed.length === 0) return
    const startMs = this.#options.nowMs() - seconds * 1000
    const attributes = {
      'keelson.storage.applied_index': index,
      'keelson.bytes': bytes,
      'keelson.backlog.bytes': backlogBytes,
    }
    this.#unflushed = this.#unflushed.filter(({ lastIndex, apply }) => {
      if (lastIndex > index) return true
      const span = apply.child('storage.flush', { startMs, attributes })
      span.end()
      this.#options.observe?.onTraced('engineWrite', seconds, span)
      return false
    })
  }

  #findTraced(entries: readonly Entry[]): readonly TracedEntry[] {
    const traced = this.#tracedEntries
    const first = entries[0]?.index ?? Number.POSITIVE_INFINITY
    // Almost always, the entries are newer than every traced entry.
    if ((traced.at(-1)?.index ?? 0) < first) return empty
    const found: TracedEntry[] = []
    for (let i = traced.length - 1; i >= 0; i--) {
      const each = traced[i]
      if (each === undefined || each.index < first) break
      if (entries[each.index - first]?.term === each.term) found.push(each)
    }
    return found.reverse()
  }
}

/** Stops tracing an entry. If it was never applied, its span ends with zero duration. */
function forget(traced: TracedEntry | undefined): void {
  traced?.batch?.span.end(undefined, traced.sinceMs)
}

function endWith(span: Span, outcome: string): void {
  span.set('keelson.outcome', outcome)
  span.end()
}

/** Returns the distinct batches, in order. */
function distinctBatches(traced: readonly TracedEntry[]): readonly BatchSpan[] {
  const batches: BatchSpan[] = []
  for (const { batch } of traced) if (batch !== undefined && !batches.includes(batch)) batches.push(batch)
  return batches
}

function entryAttributes(entries: readonly Entry[]): Attributes {
  return {
    'keelson.entries': entries.length,
    'keelson.raft.first_index': entries[0]?.index ?? 0,
    'keelson.raft.last_index': entries.at(-1)?.index ?? 0,
  }
}

/**
 * For a transaction, reports its operation count and whether its comparison succeeded. Any other command counts as one
 * successful operation.
 */
function resultAttributes(command: string, result: unknown): Attributes {
  if (typeof result !== 'object' || result === null) {
    return { 'keelson.command': command, 'keelson.succeeded': false }
  }
  const { revision, responses, succeeded = true } = result as Partial<TxnResult>
  return {
    'keelson.command': command,
    'keelson.mvcc.revision': revision,
    'keelson.ops': responses?.length ?? 1,
    'keelson.succeeded': succeeded,
  }
}

/** A fast proposal is sent to the leader first, so that copy carries the traces. */
function isProposal({ type }: Message): boolean {
  return type === 'MsgProp' || type === 'MsgFastProp'
}
