/** Spans for a member's background work, driven by the same calls as its metrics. */
import type { Attributes, Tracer } from '../../../platform/telemetry/tracing.ts'
import type { MemberObserver, TimedWork } from '../observer.ts'

/** Span names. Compaction uses `mvcc.compact`, because etcd already uses `compact` for the span of the request. */
const names: { readonly [Work in TimedWork]?: string } = {
  compaction: 'mvcc.compact',
  defragment: 'defrag',
  hash: 'hash',
  hashAtRevision: 'hash',
}

/**
 * Wraps the observer to add a span for each long operation. These are rare, so they are always sampled.
 * @param storeAttributes returns the store's attributes when the operation finishes
 */
export function observeWithSpans(
  observe: MemberObserver | undefined,
  {
    tracer,
    nowMs,
    storeAttributes,
  }: { tracer: Pick<Tracer, 'start'>; nowMs: () => number; storeAttributes: () => Attributes },
): MemberObserver {
  return {
    onWork: (work, seconds) => {
      observe?.onWork(work, seconds)
      const name = names[work]
      if (name === undefined) return
      tracer.start(name, { always: true, startMs: nowMs() - seconds * 1000, attributes: storeAttributes() })?.end()
    },
    onApplyBatch: (entries) => observe?.onApplyBatch(entries),
    onLeaseGranted: (ttlSeconds) => observe?.onLeaseGranted(ttlSeconds),
    onTraced: (work, seconds, span) => observe?.onTraced(work, seconds, span),
  }
}
