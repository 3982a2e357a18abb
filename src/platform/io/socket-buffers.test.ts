import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { pollUntil } from '../../../test/support/eventually.ts'
import { ManualSocket } from '../../../test/support/freed-buffers.ts'
import { isFreed } from '../../generated/runtime/codec.ts'
import { freeReceived, writeChunks } from './socket-buffers.ts'

test('under backpressure, a Buffer is freed only once the kernel has all of it', async (t) => {
  const server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const sender = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [[receiver]] = await Promise.all([once(server, 'connection'), once(sender, 'connect')])
  t.after(() => server.close())
  const bodyOf = (i: number) => Buffer.alloc(1 << 20, `body ${i}`)
  const bodies = Array.from({ length: 64 }, (_, i) => bodyOf(i))
  for (const body of bodies) {
    writeChunks(sender, [body.subarray(0, 1000)], [])
    writeChunks(sender, [body.subarray(1000, 2000), body.subarray(2000)], [body])
  }
  await setImmediate()
  assert.deepEqual(bodies.slice(-1).map(isFreed), [false])
  sender.end()
  const received = Buffer.concat(await receiver.toArray())
  assert.ok(received.equals(Buffer.concat(bodies.map((_, i) => bodyOf(i)))))
  await pollUntil('the sender closes', () => sender.closed)
  assert.deepEqual(new Set(bodies.map(isFreed)), new Set([true]))
})

const failures: Record<string, (socket: ManualSocket) => void> = {
  fails: (socket) => socket.finishWrite(new Error('broken pipe')),
  'is in flight when the socket is destroyed': (socket) => socket.destroy().finishWrite(),
}
for (const [name, fail] of Object.entries(failures)) {
  test(`nothing is freed after a write that ${name}`, async () => {
    const socket = new ManualSocket().on('error', () => undefined)
    const bodies = [Buffer.alloc(20_000), Buffer.alloc(20_000)]
    for (const body of bodies) writeChunks(socket, [body], [body])
    fail(socket)
    await setImmediate()
    assert.deepEqual(bodies.map(isFreed), [false, false])
  })
}

test('a stream that passes its Buffers on frees none', async () => {
  const stream = new PassThrough()
  const body = Buffer.alloc(10_000, 'v')
  writeChunks(stream, [body], [body])
  await setImmediate()
  freeReceived(stream, body)
  assert.deepEqual(stream.read(), Buffer.alloc(10_000, 'v'))
})
