/** Converts watch events to the rows of etcd's `key` bucket. */
import { createHash } from 'node:crypto'
import { type Event, EventType } from '../../generated/mvccpb/kv.ts'
import { encodeRow, encodeTombstone } from '../../state/mvcc/types/row.ts'
import { eventKeyValue } from '../../state/mvcc/write/copy-events.ts'

export function isDelete(event: Event): boolean {
  return event.type === EventType.DELETE
}

/** Returns the same bytes that the source stored for this event. */
export function encodeEventRow(event: Event): Buffer {
  const { key, createRevision, modRevision, version, value, lease } = eventKeyValue(event)
  return isDelete(event) ? encodeTombstone(key) : encodeRow(key, createRevision, modRevision, version, value, lease)
}

export function digestRow(row: Buffer): string {
  return createHash('sha256').update(row).digest('hex')
}

/** Returns the last revision of `events`, or undefined unless they continue after revision `after` without a gap. */
export function findLastIfConsecutive(after: number, events: readonly Event[]): number | undefined {
  let last = after
  for (const event of events) {
    const { modRevision } = eventKeyValue(event)
    if (modRevision !== last + 1 && (modRevision !== last || last === after)) return undefined
    last = modRevision
  }
  return last
}
