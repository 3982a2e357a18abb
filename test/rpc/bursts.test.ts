/**
 * Everything written to a connection in one event loop iteration, such as the responses of an apply batch, goes out in
 * one write.
 */
import assert from 'node:assert/strict'
import { Duplex } from 'node:stream'
import test from 'node:test'
import { KvService, PutRequest, type PutResponseInit } from '../../src/generated/etcdserverpb/kv.ts'
import { hostService, type UnaryCall } from '../../src/protocols/api/calls/service.ts'
import { kvHandlers } from '../../src/protocols/api/services/kv.ts'
import { FrameType, preface } from '../../src/protocols/rpc/http2/frames.ts'
import { HpackEncoder } from '../../src/protocols/rpc/http2/hpack-encoder.ts'
import { fakeMemberPort } from '../support/fakes/api.ts'
import { startNativeHost } from '../support/rpc/native-server.ts'
import { callFields, frame, messageFrame, parseFrames, settingsFrame } from '../support/rpc/raw-connection.ts'

/** A fake socket that records each write. */
class CountingSocket extends Duplex {
  readonly writes: Buffer[] = []

  override _read(): void {
    // The test pushes the client's data.
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.writes.push(chunk)
    done()
  }

  override _writev(chunks: readonly { chunk: Buffer }[], done: () => void): void {
    this.writes.push(Buffer.concat(chunks.map(({ chunk }) => chunk)))
    done()
  }
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

test('the responses of one batch go out in one write per connection', async (t) => {
  const open: UnaryCall<PutResponseInit>[] = []
  const kv = {
    ...kvHandlers(fakeMemberPort()),
    put: (_request: unknown, call: UnaryCall<PutResponseInit>) => void open.push(call),
  }
  const host = startNativeHost([hostService(KvService, kv, { unary: () => undefined, stream: () => undefined })])
  t.after(() => host.destroy())
  const message = PutRequest.encode({ key: 'k', value: Buffer.from('v') })
  const calls = 50
  const sockets = [new CountingSocket(), new CountingSocket()]
  for (const socket of sockets) {
    host.accept(socket)
    const encoder = new HpackEncoder()
    const pieces = [preface, settingsFrame([])]
    for (let i = 0; i < calls; i++) {
      const head = frame(FrameType.Headers, 4, 2 * i + 1, encoder.encode(callFields(KvService.methods.put.path)))
      pieces.push(head, messageFrame(2 * i + 1, message))
    }
    socket.push(Buffer.concat(pieces))
  }
  while (open.length < calls * sockets.length) await turn()
  await turn()
  for (const socket of sockets) socket.writes.length = 0
  // Reply as a batch does: sequentially, with the connections interleaved.
  for (const call of open.toSorted(() => 1)) call.reply({ header: { revision: 2 } })
  await turn()
  for (const { writes } of sockets) {
    assert.equal(writes.length, 1)
    const ends = parseFrames(writes[0] ?? Buffer.alloc(0)).filter(
      ({ type, flags }) => type === FrameType.Headers && flags & 1,
    )
    assert.equal(ends.length, calls)
  }
})
