/** Output formats for a batch of watch events. */
import type { WatchBatch, WatchCanceled, WatchEvent } from '../../../client/index.ts'
import { WatchResponse } from '../../../generated/etcdserverpb/watch.ts'
import { type Event, EventType } from '../../../generated/mvccpb/kv.ts'
import { field, headerFields, kvFields } from '../shared/fields.ts'
import { omitZeroValues } from '../shared/json.ts'
import { formatKeyValue } from '../shared/kv-report.ts'
import { headerJson, kvJson, toWireKeyValue } from '../shared/messages.ts'
import type { Report } from '../shared/session.ts'

/** @param canceled the reason, if this is the watch's final response */
export function watchReport({ header, events }: WatchBatch, hex: boolean, canceled?: WatchCanceled): Report {
  const wire = events.map(wireEvent)
  return {
    simple: () => {
      if (wire.length === 0) return [`progress notify: ${header.revision}\n`]
      return wire.flatMap(({ type, kv, prevKv }) => [
        `${typeName(type)}\n`,
        ...(prevKv === undefined ? [] : formatKeyValue(prevKv, { hex })),
        ...(kv === undefined ? [] : formatKeyValue(kv, { hex })),
      ])
    },
    json: () => ({
      Header: headerJson(header),
      Events: wire.length === 0 ? null : wire.map(eventJson),
      CompactRevision: canceled?.compactRevision ?? 0,
      Canceled: canceled !== undefined,
      Created: false,
      CancelReason: canceled === undefined || canceled.compactRevision > 0 ? '' : canceled.message,
    }),
    fields: (hex) =>
      headerFields(header, hex) +
      wire
        .map(({ type, kv, prevKv }) => {
          const pairs = [
            prevKv === undefined ? '' : kvFields(prevKv, hex, 'Prev'),
            kv === undefined ? '' : kvFields(kv, hex),
          ]
          return field('Type', { bare: typeName(type) }) + pairs.join('')
        })
        .join(''),
    protobuf: () => WatchResponse.encode({ header, events: wire }),
  }
}

function typeName(type: EventType): string {
  return type === EventType.DELETE ? 'DELETE' : 'PUT'
}

function eventJson({ type, kv, prevKv }: Event) {
  return omitZeroValues({ type, kv: kv && kvJson(kv), prev_kv: prevKv && kvJson(prevKv) })
}

function wireEvent({ kind, kv, prevKv }: WatchEvent): Event {
  return {
    type: kind === 'delete' ? EventType.DELETE : EventType.PUT,
    kv: toWireKeyValue(kv),
    prevKv: prevKv && toWireKeyValue(prevKv),
  }
}
