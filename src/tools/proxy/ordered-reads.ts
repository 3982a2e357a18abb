/**
 * Implements `--experimental-serializable-ordering`. A serializable read may be stale, but never older than a response
 * that this proxy has already returned. If the member is further behind, the read is retried as linearizable.
 */

import type { KvService, RangeResponseInit } from '../../generated/etcdserverpb/kv.ts'
import type { Handlers, UnaryCall } from '../../protocols/api/calls/service.ts'

export function withOrderedReads(handlers: Handlers<typeof KvService>): Handlers<typeof KvService> {
  let highestRevision = 0
  return {
    ...handlers,
    range(request, call) {
      const respond = (response: RangeResponseInit): void => {
        highestRevision = Math.max(highestRevision, response.header?.revision ?? 0)
        call.reply(response)
      }
      const isStale = ({ header }: RangeResponseInit): boolean =>
        request.serializable && (header?.revision ?? 0) < highestRevision
      const retry: UnaryCall<RangeResponseInit> = interceptReply(call, respond)
      const first = interceptReply(call, (response) => {
        if (isStale(response)) handlers.range({ ...request, serializable: false }, retry)
        else respond(response)
      })
      handlers.range(request, first)
    },
  }
}

/** Wraps a call so that `reply` intercepts its response. */
function interceptReply<R>(call: UnaryCall<R>, reply: (response: R) => void): UnaryCall<R> {
  return {
    deadlineMs: call.deadlineMs,
    commonName: call.commonName,
    get canceled() {
      return call.canceled
    },
    metadata: (name) => call.metadata(name),
    metadataBytes: (name) => call.metadataBytes(name),
    setResponseMetadata: (place, name, value) => call.setResponseMetadata(place, name, value),
    onCancel: (listener) => call.onCancel(listener),
    fail: (error) => call.fail(error),
    reply,
  }
}
