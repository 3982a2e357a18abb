/**
 * Decodes large watch messages in slices, and presents the slices as fragments.
 *
 * One message can hold a million deletes. Decoding them at once takes over a second, in which a replica's leader would
 * send no heartbeats.
 */
import { setImmediate as yieldToLoop } from 'node:timers/promises'
import { WatchResponse, WatchService } from '../../generated/etcdserverpb/watch.ts'
import type { Codec } from '../../generated/runtime/codec.ts'
import { Reader } from '../../generated/runtime/reader.ts'
import type { Stream } from './connection.ts'
import type { WatchStream } from './remote-member.ts'

/** A few milliseconds of work. The size of the values hardly matters, and slicing by it would slow a backlog down. */
const sliceEvents = 1024
/** A smaller message is decoded without counting its events. */
const slicedBytesMin = 64 * 1024
const tagEvents = 0x5a

const { watch } = WatchService.methods

const undecoded = { decode: (message: Buffer) => message } as Codec<Buffer, Buffer>

/** The watch method, with responses that are left encoded. */
export const encodedWatchMethod = { ...watch, response: undecoded }

export function decodeInSlices(stream: Stream<typeof encodedWatchMethod>): WatchStream {
  let slices: Iterator<WatchResponse, void> | undefined
  return {
    write: (request) => stream.write(request),
    async read() {
      for (;;) {
        slices ??= sliceResponse(await stream.read())
        const next = slices.next()
        if (next.done === true) slices = undefined
        else return next.value.fragment ? yieldToLoop(next.value) : next.value
      }
    },
    [Symbol.dispose]: () => stream[Symbol.dispose](),
  }
}

/** The last slice has the message's other fields, and at least one event if the message has any. */
function* sliceResponse(message: Buffer): Generator<WatchResponse, void> {
  if (message.length < slicedBytesMin) {
    yield WatchResponse.decode(message)
    return
  }
  const reader = new Reader(message, 0, message.length)
  const otherFields: Buffer[] = []
  let sliceStart = 0
  let count = 0
  while (reader.position < reader.end) {
    const fieldStart = reader.position
    const tag = reader.tag()
    reader.skip(tag, WatchResponse.typeName, {})
    if (tag !== tagEvents) otherFields.push(message.subarray(fieldStart, reader.position))
    else if (++count > sliceEvents) {
      yield { ...WatchResponse.decode(message, sliceStart, fieldStart), fragment: true }
      sliceStart = fieldStart
      count = 1
    }
  }
  const { events } = WatchResponse.decode(message, sliceStart)
  yield { ...WatchResponse.decode(Buffer.concat(otherFields)), events }
}
