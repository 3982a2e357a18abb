import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualLoop } from '../../../test/support/fakes/event-loop.ts'
import { Resources } from '../../resources/resources.ts'
import { BridgedBody } from './bridged-body.ts'
import { RequestMemory } from './grpc/request-memory.ts'
import type { GrpcSession } from './grpc/session.ts'
import type { Stream } from './http2/stream.ts'

/** A body of 1,000 bytes on a stream whose window has 100. */
function scene() {
  const loop = new ManualLoop()
  const resources = new Resources(loop.soon)
  const { requests, uploads } = resources.memory
  let credited = 0
  const connection = {
    limits: { streamWindowBytes: 100 },
    credit: (_: Stream, bytes: number) => {
      credited += bytes
    },
  }
  const stream = { connection, head: { contentLength: 1_000, get: () => undefined } }
  const session = {
    requestMemory: new RequestMemory(resources.memory, 2_000),
    ports: { resources, maxMessageBytes: 2_000 },
  }
  const body = new BridgedBody(stream as unknown as Stream, session as GrpcSession)
  const receive = (bytes: number): void => {
    body.onReceived(bytes)
    body.onAccepted(bytes)
  }
  return {
    loop,
    uploads,
    body,
    receive,
    counts: () => ({ credited, requests: requests.usedBytes, uploads: uploads.usedBytes }),
  }
}

test('from half a window on, the client gets no credit until the whole message is reserved', () => {
  const { loop, uploads, receive, counts } = scene()
  const blocker = uploads.reserve({ id: 'other', connection: {} }, uploads.limitBytes)
  for (const bytes of [49, 1, 20]) receive(bytes)
  assert.equal(counts().credited, 49)
  blocker.release()
  loop.settle()
  assert.deepEqual(counts(), { credited: 70, requests: 70, uploads: 1_000 })
})

test('each response frees the memory of its message, and a closed body holds none', () => {
  const { body, receive, counts } = scene()
  receive(60)
  body.release()
  assert.deepEqual(counts(), { credited: 60, requests: 0, uploads: 0 })
  receive(60)
  assert.deepEqual(counts(), { credited: 120, requests: 60, uploads: 1_000 })
  body.close()
  body.release()
  receive(60)
  assert.deepEqual(counts(), { credited: 180, requests: 0, uploads: 0 })
})
