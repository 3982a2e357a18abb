/**
 * One forwarded connection over SPDY/3.1, for which the library has no client. Kubernetes uses two streams: one for an error
 * message and one for the data. Its server has no flow control, and the headers of its replies need not be read.
 *
 *   control frame: | 0x8003 u16 | type u16 | flags u8 | length u24 | payload |
 *   data frame:    | stream id u32         | flags u8 | length u24 | payload |
 */
import { Duplex } from 'node:stream'
import { constants, deflateRawSync, deflateSync } from 'node:zlib'

export const spdyUpgradeHeaders = {
  connection: 'Upgrade',
  upgrade: 'SPDY/3.1',
  'x-stream-protocol-version': 'portforward.k8s.io',
}

const control = { synStream: 0x8003_0001, synReply: 0x8003_0002, reset: 0x8003_0003, ping: 0x8003_0006 }
const errorStream = 1
const dataStream = 3
const finFlag = 1
const headBytes = 8

/** Takes over an upgraded socket. The result fails with the kubelet's message if the port cannot be reached. */
export function spdyTunnel(socket: Duplex, port: number): Duplex {
  // The server drops data that precedes its reply.
  let startWriting = (): void => undefined
  const tunnel = new Duplex({
    read: () => void socket.resume(),
    write: (chunk: Buffer, _encoding, done) =>
      void accepted.then(() => socket.write(frame(dataStream, 0, chunk), done)),
    final: (done) => void accepted.then(() => socket.write(frame(dataStream, finFlag), done)),
    destroy: (error, done) => {
      socket.destroy()
      done(error)
    },
  })
  const accepted = new Promise<void>((resolve) => {
    startWriting = resolve
  })
  let isEnded = false
  const end = (): void => {
    if (!isEnded) tunnel.push(null)
    isEnded = true
  }
  const onFrame = (kind: number, flags: number, payload: Buffer): void => {
    if (kind === control.ping) socket.write(frame(control.ping, 0, payload))
    else if (kind === control.synReply && payload.readUInt32BE(0) === dataStream) startWriting()
    else if (kind === control.reset) end()
    else if (kind === errorStream && payload.length > 0) tunnel.destroy(new Error(payload.toString()))
    else if (kind === dataStream && !isEnded) {
      if (payload.length > 0 && !tunnel.push(payload)) socket.pause()
      if ((flags & finFlag) !== 0) end()
    }
  }
  let unread: Buffer = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    unread = Buffer.concat([unread, chunk])
    while (unread.length >= headBytes && unread.length >= headBytes + unread.readUIntBE(5, 3)) {
      const next = headBytes + unread.readUIntBE(5, 3)
      onFrame(unread.readUInt32BE(0), unread.readUInt8(4), unread.subarray(headBytes, next))
      unread = unread.subarray(next)
    }
  })
  socket.on('error', (error) => tunnel.destroy(error)).on('end', end)
  // All header blocks of a connection form one zlib stream, so only the first has the zlib header.
  const flushed = { finishFlush: constants.Z_SYNC_FLUSH }
  socket.write(synStream(errorStream, deflateSync(headerBlock('error', port), flushed)))
  socket.write(synStream(dataStream, deflateRawSync(headerBlock('data', port), flushed)))
  return tunnel
}

function frame(kind: number, flags: number, payload: Buffer = Buffer.alloc(0)): Buffer {
  return Buffer.concat([uint32(kind), uint32(flags * 2 ** 24 + payload.length), payload])
}

/** | stream id u32 | associated stream u32 | priority u8 | slot u8 | headers | */
function synStream(id: number, headers: Buffer): Buffer {
  return frame(control.synStream, 0, Buffer.concat([uint32(id), Buffer.alloc(6), headers]))
}

function headerBlock(streamType: string, port: number): Buffer {
  const words = ['streamtype', streamType, 'port', String(port), 'requestid', '0']
  return Buffer.concat([uint32(words.length / 2), ...words.flatMap((word) => [uint32(word.length), Buffer.from(word)])])
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}
