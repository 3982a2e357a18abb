/**
 * Encodes watch events once for all watchers.
 *
 * Short event lists are copied into each watcher's message. When a second watcher receives such an event, the event is
 * encoded by itself and the bytes are cached in `event.sent`.
 *
 * Long lists are encoded once and sent by reference, so a thousand streams that are not being read hold one copy.
 */
import { WatchResponse } from '../../../generated/etcdserverpb/watch.ts'
import { Event as Codec, type EventInit, EventType } from '../../../generated/mvccpb/kv.ts'
import type { Event } from '../../../state/mvcc/types/key-value.ts'

/** An event of this size is a buffer of its own, which is shared even by watchers whose lists differ. */
const ownBufferBytes = 32 * 1024

const encodedLists = new WeakMap<readonly Event[], readonly Buffer[]>()
const encodedLargeEvents = new WeakMap<Event, Buffer>()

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
    if (eventValueBytes(event) < ownBufferBytes) {
      small.push(event)
      continue
    }
    encodeSmall()
    const encoded = encodedLargeEvents.get(event) ?? encodeField([event])
    encodedLargeEvents.set(event, encoded)
    parts.push(encoded)
  }
  encodeSmall()
  encodedLists.set(events, parts)
  return parts
}

export function eventValueBytes({ kv, prevKv }: Event): number {
  return kv.value.length + (prevKv?.value.length ?? 0)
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

function toEventInit({ type, kv, prevKv }: Event): EventInit {
  return { type: type === 'put' ? EventType.PUT : EventType.DELETE, kv, prevKv }
}
