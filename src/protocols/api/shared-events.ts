/**
 * Avoids encoding an event again for each watcher. When a second watcher receives an event, the event is encoded by
 * itself and the bytes are cached in `event.sent`. An event with only one watcher is encoded as part of its message.
 */
import { Event as Codec, type EventInit, EventType } from '../../generated/mvccpb/kv.ts'
import type { Event } from '../../state/mvcc/key-value.ts'

/** Converts events to their form in a watch response. */
export function toSharedEvents(events: readonly Event[]): readonly EventInit[] {
  return events.map(sharedEvent)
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
