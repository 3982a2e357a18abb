/** How the native host divides the input of an event loop iteration between clients. */
import assert from 'node:assert/strict'
import { Duplex } from 'node:stream'
import test from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { KvService } from '../../src/generated/etcdserverpb/kv.ts'
import { hostService } from '../../src/protocols/api/calls/service.ts'
import { Flag, FrameType, preface } from '../../src/protocols/rpc/http2/frames.ts'
import { HpackEncoder } from '../../src/protocols/rpc/http2/hpack-encoder.ts'
import { Resources } from '../../src/resources/resources.ts'
import { startNativeHost } from '../support/rpc/native-server.ts'
import { callHead, frame, settingsFrame } from '../support/rpc/raw-connection.ts'

/** A socket from this address that has already received `count` empty puts. */
function backloggedSocket(remoteAddress: string, count: number): Duplex {
  const socket = new Duplex({ read: () => undefined, write: (_chunk, _encoding, done) => done() })
  const encoder = new HpackEncoder()
  const puts = Array.from({ length: count }, (_, i) => [
    callHead(encoder, 2 * i + 1, KvService.methods.put.path),
    frame(FrameType.Data, Flag.EndStream, 2 * i + 1, Buffer.alloc(5)),
  ])
  socket.push(Buffer.concat([preface, settingsFrame([]), ...puts.flat()]))
  return Object.assign(socket, { remoteAddress, remotePort: 1 })
}

test('a client with ten connections is read no faster than a client with one', async (t) => {
  const read = { '10.0.0.1:1': 0, '10.0.0.2:1': 0 }
  const put = (_request: unknown, { peer }: { peer: keyof typeof read }): void => void read[peer]++
  const resources = new Resources(setImmediate)
  const service = hostService(KvService, { put } as never, { unary: () => undefined, stream: () => undefined })
  const host = startNativeHost([service], { resources })
  t.after(() => host.destroy())
  for (const id of ['one', 'another']) resources.clients.noteActive({ id })
  for (let i = 0; i < 10; i++) host.accept(backloggedSocket('10.0.0.1', 1000))
  host.accept(backloggedSocket('10.0.0.2', 1000))
  while (read['10.0.0.2:1'] < 1000) await nextIteration()
  // Each of the ten connections reads one share before it first waits.
  assert.ok(read['10.0.0.1:1'] < 1500, JSON.stringify(read))
})
