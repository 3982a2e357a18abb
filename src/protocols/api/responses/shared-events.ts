/**
 * Encodes watch events once for all watchers.
 *
 * Short event lists are copied into each watcher's message. When a second watcher receives such an event, the event is
 * encoded by itself and the bytes are cached in `event.sent`.
 *
 * Long lists are encoded once and sent by reference, so a thousand streams that are not being read hold one copy. A large
 * value that fills most of its Buffer is sent from that Buffer, between the other fields of its event.
 */
import { WatchResponse } from '../../../generated/etcdserverpb/watch.ts'
import { Event as Codec, type EventInit, EventType, KeyValue } from '../../../generated/mvccpb/kv.ts'
import { hasBytes } from '../../../generated/runtime/codec.ts'
import type { Event } from '../../../state/mvcc/types/key-value.ts'
import { asField, eventTags } from './response-layout.ts'

/** An event of this size has parts of its own, which are shared even by watchers whose lists differ. */
const ownPartsBytes = 16 * 1024

const encodedLists = new WeakMap<readonly Event[], readonly Buffer[]>()
const encodedLargeEvents = new WeakMap<Event, readonly Buffer[]>()

/** Converts events to their form in a watch response. */
export function toSharedEvents(events: readonly Event[]): readonly EventInit[] {
  return events.map(sharedEvent)
}

/** Returns the `events` field of a watch response, in parts that must not be modified. */
export function encodeEventList(events: readonly Event[]): readonly Buffer[] {
  const known = encodedLists.get(events)
  if (known !== undefined) return known
  const parts: Buffer[] = []
  let small: Event[] = []
  const encodeSmall = (): void => {
    if (small.length > 0) parts.push(encodeField(small))
    small = []
  }
  for (const event of events) {
    if (eventValueBytes(event) < ownPartsBytes) {
      small.push(event)
      continue
    }
    encodeSmall()
    const encoded = encodedLargeEvents.get(event) ?? encodeLargeEvent(event)
    encodedLargeEvents.set(event, encoded)
    parts.push(...encoded)
  }
  encodeSmall()
  encodedLists.set(events, parts)
  return parts
}

export function eventValueBytes({ kv, prevKv }: Event): number {
  return kv.value.length + (prevKv?.value.length ?? 0)
}

function encodeLargeEvent(event: Event): readonly Buffer[] {
  const { type, kv, prevKv } = toEventInit(event)
  const parts = asField(eventTags.event, [
    Codec.encode({ type }),
    ...asField(eventTags.kv, keyValueParts(kv)),
    ...(prevKv === undefined ? [] : asField(eventTags.prevKv, keyValueParts(prevKv))),
  ])
  return joinCopiedParts(parts)
}

function keyValueParts({ value, lease, ...before }: Event['kv']): readonly Buffer[] {
  const valueField = hasBytes(value) ? asField(eventTags.value, [value]) : []
  return [KeyValue.encode(before), ...valueField, KeyValue.encode({ lease })]
}

/** A view of a much larger Buffer is copied too, because a stream that is not being read would keep all of it alive. */
function joinCopiedParts(parts: readonly Buffer[]): readonly Buffer[] {
  const joined: Buffer[] = []
  let copied: Buffer[] = []
  for (const part of parts) {
    if (2 * part.length < Math.max(ownPartsBytes, part.buffer.byteLength)) copied.push(part)
    else {
      joined.push(Buffer.concat(copied), part)
      copied = []
    }
  }
  return [...joined, Buffer.concat(copied)].filter((part) => part.length > 0)
}

function encodeField(events: readonly Event[]): Buffer {
  return WatchResponse.encode({ events: events.map(toEventInit) })
}

function sharedEvent(event: Event): EventInit {
  const sent = event.sent as EventInit | undefined
  if (sent?.encoded !== undefined) return sent
  const init = sent === undefined ? toEventInit(event) : { ...sent, encoded: Codec.encode(sent) }
  event.sent = init
  return init
}

function toEventInit({ type, kv, prevKv }: Event): Pick<Event, 'kv' | 'prevKv'> & { readonly type: EventType } {
  return { type: type === 'put' ? EventType.PUT : EventType.DELETE, kv, prevKv }
}
