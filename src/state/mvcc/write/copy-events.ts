/** Applies revisions that another cluster has produced, so that they get the same numbers and rows here. */
import { defined } from '../../../base/assert.ts'
import { type Event, EventType, type KeyValue } from '../../../generated/mvccpb/kv.ts'
import { newestRecord } from '../index/key-index.ts'
import type { OperationContext } from '../state/state.ts'
import { type Steps, yieldOnly } from '../types/steps.ts'
import type { Writer } from './writer.ts'

export function eventKeyValue(event: Event): KeyValue {
  return defined(event.kv, 'an event has a key')
}

/** Groups events by revision, keeping their order. */
export function splitRevisions<E extends { readonly kv: { readonly modRevision: number } | undefined }>(
  events: readonly E[],
): E[][] {
  const revisions: E[][] = []
  for (const event of events) {
    const last = revisions.at(-1)
    if (last !== undefined && last[0]?.kv?.modRevision === event.kv?.modRevision) last.push(event)
    else revisions.push([event])
  }
  return revisions
}

/**
 * Applies complete revisions. Their leases must exist. Stops at the first revision that does not follow from the
 * store's state, leaves that revision out entirely, and returns a description of the mismatch.
 *
 * Only a single revision is applied in steps. Pausing after a committed revision would let its rows reach the engine
 * with the applied index of the previous log entry.
 */
export function* copyEvents(
  context: OperationContext,
  writer: Writer,
  events: readonly Event[],
): Steps<string | undefined> {
  const revisions = splitRevisions(events)
  const mayYield = revisions.length === 1
  for (const changes of revisions) {
    writer.begin(true)
    for (const event of changes) {
      const mismatch = copyEvent(context, writer, event)
      if (mismatch !== undefined) {
        for (const step of writer.rollback()) if (mayYield) yield step
        return mismatch
      }
      if (mayYield && context.budget.shouldYield(1)) yield yieldOnly
    }
    if (mayYield && writer.hasManyLeases) yield* writer.settleLeases()
    writer.commit()
  }
  return undefined
}

/** Applies one event within the writer's request. Returns a description of the mismatch, if there is one. */
export function copyEvent({ state, loaded }: OperationContext, writer: Writer, event: Event): string | undefined {
  if (!event.kv?.key) return `revision ${state.revision + 1} has a change without a key`
  const { key, value, lease, createRevision, modRevision, version } = event.kv
  const { index, stats } = state
  if (modRevision !== state.revision + 1) return `revision ${modRevision} does not follow revision ${state.revision}`
  const slot = index.find(key)
  const isLive = slot >= 0 && index.isLive(slot)
  if (event.type === EventType.DELETE) {
    if (!isLive) return `revision ${modRevision} deletes a key that does not exist in the copy`
    writer.delete(slot, loaded)
    stats.deletes++
    return undefined
  }
  const ownCreateRevision = isLive ? index.createRevisionOf(slot, newestRecord) : modRevision
  const ownVersion = isLive ? index.versionOf(slot, newestRecord) + 1 : 1
  if (createRevision !== ownCreateRevision || version !== ownVersion) {
    return (
      `revision ${modRevision} writes version ${version} of a key created at revision ${createRevision}, but in the ` +
      `copy it would be version ${ownVersion} of a key created at revision ${ownCreateRevision}`
    )
  }
  writer.put(slot, key, value, lease, loaded)
  stats.puts++
  return undefined
}
