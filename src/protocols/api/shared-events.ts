/**
 * Encodes an event once for all the watchers that receive it, whatever else their messages contain. An event with only
 * one watcher is not encoded separately from its message.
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
