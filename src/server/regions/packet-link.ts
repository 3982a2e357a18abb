/**
 * Sends and receives C-Raft packets over the peer transport. Packets from members bootstrapped with a different
 * topology are dropped.
 */
import { hexId } from '../../base/bytes.ts'
import { crc32c } from '../../base/crc32c.ts'
import type { Message } from '../../consensus/raft/message.ts'
import { type PacketInit, Packet as WirePacket } from '../../generated/keelson/regions.ts'
import { DecodeError } from '../../generated/runtime/codec.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { peerCodec } from '../member/peers/peer-codec.ts'
import { isUrgent, type PeerLink } from '../member/peers/peer-link.ts'
import { decompress, tryCompress } from './compression.ts'
import type { Packet } from './tiers/ports.ts'

export class PacketLink {
  /** Metric: packets dropped because they were malformed or came from another topology. */
  rejected = 0
  /** Metric: bytes of Raft messages sent to other regions. */
  globalBytes = 0
  readonly #peers: Pick<PeerLink, 'sendRegionPacket'>
  readonly #logger: Pick<Logger, 'error'>
  readonly #topology: string
  readonly #compression: boolean
  readonly #checksum: number
  readonly #reported = new Set<bigint>()

  /** @param topology empty while this member has no state */
  constructor(
    peers: Pick<PeerLink, 'sendRegionPacket'>,
    logger: Pick<Logger, 'error'>,
    topology: string,
    { compression }: { readonly compression: boolean },
  ) {
    this.#compression = compression
    this.#peers = peers
    this.#logger = logger
    this.#topology = topology
    this.#checksum = crc32c(Buffer.from(topology))
  }

  send(to: bigint, packet: Packet): void {
    const bytes = WirePacket.encode({ topology: this.#checksum, body: this.#encodeBody(packet) })
    if (packet.case === 'global') this.globalBytes += bytes.length
    const urgent =
      packet.case === 'global' ? isUrgent(packet.value.message) : !hasMessage(packet) || isUrgent(packet.value)
    this.#peers.sendRegionPacket(to, bytes, urgent)
  }

  #encodeBody(packet: Packet): PacketInit['body'] {
    if (hasMessage(packet)) return { case: packet.case, value: peerCodec.encode(packet.value) }
    if (packet.case !== 'global') return packet
    const plain = peerCodec.encode(packet.value.message)
    const compressed = this.#compression ? tryCompress(plain) : undefined
    const value = { ...packet.value, message: compressed ?? plain, compressed: compressed !== undefined }
    return { case: 'global', value }
  }

  /** Returns undefined if the packet must be dropped. */
  read(from: bigint, bytes: Buffer): Packet | undefined {
    try {
      const { topology, body } = WirePacket.decode(bytes)
      if (topology === this.#checksum || topology === 0 || this.#checksum === 0) return body && decodePacket(body)
      if (body?.case === 'announcement') {
        const fields = { here: this.#topology, there: body.value.initialTopology }
        this.report(from, 'ignoring a member that was bootstrapped with a different --c-raft-initial-topology', fields)
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error
      this.report(from, 'cannot read a C-Raft message', { error })
    }
    this.rejected++
    return undefined
  }

  /** Logs an error about a member, unless one has already been logged about it. */
  report(from: bigint, message: string, fields: Record<string, unknown>): void {
    if (!this.#reported.has(from)) this.#logger.error(message, { 'remote-peer-id': hexId(from), ...fields })
    this.#reported.add(from)
  }
}

function hasMessage(packet: Packet): packet is Extract<Packet, { value: Message }> {
  return packet.case === 'local' || packet.case === 'request' || packet.case === 'committed'
}

function decodePacket(body: NonNullable<WirePacket['body']>): Packet {
  if (body.case === 'local' || body.case === 'request' || body.case === 'committed')
    return { case: body.case, value: decodeRaftMessage(body.value) }
  if (body.case !== 'global') return body
  const { message, compressed, ...rest } = body.value
  return { case: 'global', value: { ...rest, message: decodeRaftMessage(compressed ? decompress(message) : message) } }
}

function decodeRaftMessage(bytes: Buffer): Message {
  return peerCodec.decode(bytes, 0, bytes.length)
}
