import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { RequestListener } from 'node:http'
import { type ClientHttp2Session, connect } from 'node:http2'
import { Duplex, duplexPair } from 'node:stream'
import test, { type TestContext } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { startNativeHost } from '../../../test/support/rpc/native-server.ts'
import { frame, messageFrame, settingsFrame } from '../../../test/support/rpc/raw-connection.ts'
import { findBacklog } from '../../platform/io/response-backlog.ts'
import { Resources } from '../../resources/resources.ts'
import { Flag, FrameType, preface } from './http2/frames.ts'
import { HpackEncoder } from './http2/hpack-encoder.ts'

/** A fake connection that is already decrypted. */
class SecureSocket extends Duplex {
  readonly encrypted = true

  override _read(): void {
    // The test pushes the client's data.
  }

  override _write(_chunk: Buffer, _encoding: string, done: () => void): void {
    done()
  }
}

/** The first bytes from a client that sends `count` POST requests at once. */
function posts(path: string, count: number): Buffer {
  const encoder = new HpackEncoder()
  const pieces = [preface, settingsFrame([])]
  for (let i = 0; i < count; i++) {
    const fields = { ':method': 'POST', ':scheme': 'https', ':path': path, ':authority': 'localhost' }
    const block = encoder.encode(Object.entries(fields).map(([name, value]) => ({ name, value })))
    pieces.push(frame(FrameType.Headers, Flag.EndHeaders, 2 * i + 1, block), messageFrame(2 * i + 1, Buffer.from(path)))
  }
  return Buffer.concat(pieces)
}

test('a burst of requests starts one per event loop iteration, intact, without delaying other connections', async (t) => {
  const host = startNativeHost([])
  t.after(() => host.destroy())
  const served: string[] = []
  host.setHttpHandler(async (request, response) => {
    let body = ''
    for await (const chunk of request) body += String(chunk).slice(5)
    served.push(`${request.url} ${body}`)
    response.end()
  })
  const busy = new SecureSocket()
  const other = new SecureSocket()
  host.accept(busy)
  host.accept(other)
  busy.push(posts('/many', 100))
  other.push(posts('/one', 1))
  let most = 0
  while (served.length < 101) {
    const before = served.length
    await turn()
    most = Math.max(most, served.length - before)
  }
  assert.ok(most <= 2, `${most} in one turn`)
  assert.ok(served.indexOf('/one /one') <= 2, `its place is ${served.indexOf('/one /one')}`)
  assert.equal(served.filter((one) => one === '/many /many').length, 100)
})

test('an early response ends only after the request body is complete', async (t) => {
  const host = startNativeHost([])
  t.after(() => host.destroy())
  host.setHttpHandler((_request, response) => response.writeHead(413).end('too long'))
  const [ours, theirs] = duplexPair()
  host.accept(Object.assign(theirs, { encrypted: true }))
  const session = connect('http://localhost', { createConnection: () => ours })
  t.after(() => session.destroy())
  const stream = session.request({ ':method': 'PUT', ':path': '/x', 'content-length': 2 }, { endStream: false })
  const events: string[] = []
  stream.on('end', () => events.push('answered'))
  stream.write('a')
  assert.equal(String((await once(stream, 'data'))[0]), 'too long')
  await new Promise<void>((resolve) => void session.ping(() => resolve()))
  events.push('sent')
  stream.end('b')
  await once(stream, 'close')
  assert.deepEqual([events, stream.rstCode], [['sent', 'answered'], 0])
})

function openSession(t: TestContext, listener: RequestListener, resources?: Resources): ClientHttp2Session {
  const host = startNativeHost([], { resources })
  host.setHttpHandler(listener)
  const [ours, theirs] = duplexPair()
  host.accept(Object.assign(theirs, { encrypted: true }))
  const session = connect('http://localhost', { createConnection: () => ours, maxSessionMemory: 1_000 })
  t.after(() => {
    session.destroy()
    host.destroy()
  })
  return session
}

/** Resolves with the count once it has stayed the same for many event loop iterations. All I/O here is in process. */
async function settle(count: () => number): Promise<number> {
  for (let last = -1; ;) {
    for (let i = 0; i < 300; i++) await turn()
    if (last === count()) return last
    last = count()
  }
}

const mebibyte = 1024 * 1024
const large = Buffer.alloc(4 * mebibyte)
const holders: Readonly<Record<string, RequestListener>> = {
  'are unread': (_request, response) => response.end(large),
  'are reserved by their handlers': (request) => findBacklog(request.socket)?.reserve(large.length),
}
for (const [name, listener] of Object.entries(holders)) {
  test(`requests wait while 64 MiB of responses ${name}`, async (t) => {
    let started = 0
    const session = openSession(t, (request, response) => {
      started++
      listener(request, response)
    })
    const streams = Array.from({ length: 30 }, () => session.request({ ':path': '/x' }).on('error', () => undefined))
    const before = await settle(() => started)
    assert.ok(before >= 16 && before <= 19, `${before} requests started`)
    for (const stream of streams.slice(0, before)) stream.close(8)
    assert.equal(await settle(() => started), streams.length)
  })
}

test('incomplete request bodies share the memory pool, and all complete in the end', async (t) => {
  const resources = new Resources(setImmediate)
  resources.memory.limitBytes = 64 * mebibyte
  let receivedBytes = 0
  const session = openSession(
    t,
    (request, response) => {
      request.on('data', (chunk: Buffer) => {
        receivedBytes += chunk.length
      })
      request.on('end', () => response.end())
    },
    resources,
  )
  const streams = Array.from({ length: 24 }, () =>
    session.request({ ':method': 'PUT', 'content-length': large.length }),
  )
  for (const stream of streams) stream.write(large.subarray(1))
  const held = await settle(() => receivedBytes)
  assert.ok(held > 44 * mebibyte && held < 56 * mebibyte, `${held} bytes were received`)
  await Promise.all(streams.map((stream) => once(stream.end('x').resume(), 'close')))
  assert.equal(receivedBytes, streams.length * large.length)
})
