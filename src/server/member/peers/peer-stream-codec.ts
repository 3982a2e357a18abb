/** A message on a peer stream: either a Raft message, or an opaque packet (type `parcel`) for `src/server/regions`. */
import { assertNotFreed } from '../../../base/free-buffer.ts'
import type { MessageCodec } from '../../../consensus/peer/handlers.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import { peerCodec } from './peer-codec.ts'

export type PeerStreamMessage = TracedMessage | { readonly type: 'parcel'; readonly bytes: Buffer }

/** No protobuf message starts with this byte. */
const regionPacketTag = 0

export const peerStreamCodec: MessageCodec<PeerStreamMessage> = {
  size: (message) => (message.type === 'parcel' ? message.bytes.length : peerCodec.size(message)),
  encode(message, headroom) {
    if (message.type !== 'parcel') return peerCodec.encode(message, headroom)
    assertNotFreed(message.bytes)
    const frame = Buffer.allocUnsafe(headroom + 1 + message.bytes.length)
    frame[headroom] = regionPacketTag
    message.bytes.copy(frame, headroom + 1)
    return frame
  },
  decode(buffer, start, end) {
    if (start === end || buffer[start] !== regionPacketTag) return peerCodec.decode(buffer, start, end)
    return { type: 'parcel', bytes: buffer.subarray(start + 1, end) }
  },
}
