import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualLoop } from '../../../test/support/fakes/event-loop.ts'
import { Resources } from '../../resources/resources.ts'
import { BridgedBody } from './bridged-body.ts'
import { RequestMemory } from './grpc/request-memory.ts'
import type { GrpcSession } from './grpc/session.ts'
import type { Stream } from './http2/stream.ts'

/** A body of 100,000 bytes on a stream whose window has 100. */
function scene() {
  const loop = new ManualLoop()
  const resources = new Resources(loop.soon)
  const { memory } = resources
  let credited = 0
  const connection = {
    limits: { streamWindowBytes: 100 },
    credit: (_: Stream, bytes: number) => {
      credited += bytes
    },
  }
  const stream = { connection, head: { contentLength: 100_000, get: () => undefined } }
  const session = {
    requestMemory: new RequestMemory(memory),
    ports: { resources, maxMessageBytes: 200_000 },
  }
  const body = new BridgedBody(stream as unknown as Stream, session as GrpcSession)
  const receive = (bytes: number): void => {
    body.onReceived(bytes)
    body.onAccepted(bytes)
  }
  return {
    loop,
    memory,
    body,
    receive,
    counts: () => ({ credited, requests: memory.usedFor('requests'), uploads: memory.usedFor('uploads') }),
  }
}

test('from half a window on, the client gets no credit until there is memory for the message', () => {
  const { loop, memory, receive, counts } = scene()
  const blocker = memory.reserve({ id: 'other', connection: {} }, 'responses', memory.limitBytes)
  for (const bytes of [49, 1, 20]) receive(bytes)
  assert.equal(counts().credited, 49)
  blocker.release()
  loop.settle()
  assert.deepEqual(counts(), { credited: 70, requests: 70, uploads: 99_950 })
})

test('each response frees the memory of its message, and a closed body holds none', () => {
  const { body, receive, counts } = scene()
  receive(60)
  body.release()
  assert.deepEqual(counts(), { credited: 60, requests: 0, uploads: 0 })
  receive(60)
  assert.deepEqual(counts(), { credited: 120, requests: 60, uploads: 99_950 })
  body.close()
  body.release()
  receive(60)
  assert.deepEqual(counts(), { credited: 180, requests: 0, uploads: 0 })
})
