/** A client that reads responses slowly must still have its requests processed, such as lease renewals. */
import assert from 'node:assert/strict'
import { Duplex } from 'node:stream'
import test from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { KvService, PutRequest, type PutResponseInit, RangeRequest } from '../../src/generated/etcdserverpb/kv.ts'
import { hostService, type UnaryCall } from '../../src/protocols/api/calls/service.ts'
import { kvHandlers } from '../../src/protocols/api/services/kv.ts'
import { FrameType, preface, Setting, uint31Max } from '../../src/protocols/rpc/http2/frames.ts'
import { HpackEncoder } from '../../src/protocols/rpc/http2/hpack-encoder.ts'
import { fakeMemberPort } from '../support/fakes/api.ts'
import { startNativeHost } from '../support/rpc/native-server.ts'
import { callHead, frame, messageFrame, settingsFrame, uint32 } from '../support/rpc/raw-connection.ts'

/** Completes writes only when `drain` is called. */
class SlowSocket extends Duplex {
  #taken: (() => void) | undefined

  override _read(): void {
    // The test pushes the client's data.
  }

  override _write(_chunk: Buffer, _encoding: string, done: () => void): void {
    this.#taken = done
  }

  override _writev(_chunks: unknown, done: () => void): void {
    this.#taken = done
  }

  drain(): void {
    this.#taken?.()
  }
}

const { put, range } = KvService.methods
const megabyte = 1024 * 1024

test('requests are still read from a slow client with many large responses pending', async (t) => {
  const puts: UnaryCall<PutResponseInit>[] = []
  const kv = {
    ...kvHandlers(fakeMemberPort()),
    put: (_request: unknown, call: UnaryCall<PutResponseInit>) => void puts.push(call),
    range: (_request: unknown, call: UnaryCall<{ kvs: { value: Buffer }[] }>) =>
      call.reply({ kvs: [{ value: Buffer.alloc(megabyte) }] }),
  }
  const host = startNativeHost([hostService(KvService, kv, { unary: () => undefined, stream: () => undefined })])
  t.after(() => host.destroy())
  const socket = new SlowSocket()
  host.accept(socket)
  const encoder = new HpackEncoder()
  const wide = frame(FrameType.WindowUpdate, 0, 0, uint32(uint31Max - 65_535))
  socket.push(Buffer.concat([preface, settingsFrame([[Setting.InitialWindowSize, uint31Max]]), wide]))
  for (let id = 1; id < 20; id += 2) {
    socket.push(callHead(encoder, id, range.path))
    socket.push(messageFrame(id, RangeRequest.encode({ key: 'k' })))
  }
  while (socket.writableLength < 1.5 * megabyte) {
    socket.drain()
    await turn()
  }
  socket.push(callHead(encoder, 21, put.path))
  socket.push(messageFrame(21, PutRequest.encode({ key: 'k' })))
  for (let turns = 0; turns < 10 && puts.length === 0; turns++) await turn()
  assert.equal(puts.length, 1)
})
