import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brotliCompressSync } from 'node:zlib'
import { newMessage } from '../../consensus/raft/message.ts'
import { Packet as WirePacket } from '../../generated/keelson/regions.ts'
import { peerCodec } from '../member/peers/peer-codec.ts'
import { PacketLink } from './packet-link.ts'
import type { Packet } from './tiers/ports.ts'

function linkOf(initialTopology: string, given?: Packet, compression = true) {
  const errors: unknown[] = []
  let sent: Buffer = Buffer.alloc(0)
  const sendRegionPacket = (_to: bigint, bytes: Buffer): void => {
    sent = bytes
  }
  const link = new PacketLink(
    { sendRegionPacket },
    { error: (_sentence, fields) => void errors.push(fields) },
    initialTopology,
    { compression },
  )
  const packet: Packet = given ?? {
    case: 'announcement',
    value: { region: 7n, localTerm: 2, commit: 9, initialTopology, stalled: false, oneWay: true },
  }
  link.send(1n, packet)
  return { link, errors, packet, sent }
}

test('packets from a member with another topology are dropped, and both topologies are logged once', () => {
  const here = linkOf('east=a;west=b')
  const there = linkOf('east=a,b')
  assert.deepEqual(here.link.read(2n, here.sent), here.packet)
  for (let i = 0; i < 2; i++) assert.equal(here.link.read(2n, there.sent), undefined)
  assert.deepEqual(here.errors, [{ 'remote-peer-id': '2', here: 'east=a;west=b', there: 'east=a,b' }])
})

test('a truncated packet is counted and dropped', () => {
  const { link, sent } = linkOf('east=a')
  assert.equal(link.read(2n, sent.subarray(0, -1)), undefined)
  assert.equal(link.rejected, 1)
})

function appendOf(bytes: number) {
  return newMessage({
    type: 'MsgApp',
    to: 7n,
    entries: [{ term: 1, index: 2, type: 'normal', data: Buffer.alloc(bytes) }],
  })
}

for (const [bytes, compression, shrinks] of [
  [10_000, true, true],
  [10_000, false, false],
  [3_000_000, true, false],
] as const) {
  test(`a batch of ${bytes} bytes round-trips with compression ${compression ? 'on' : 'off'}`, () => {
    const value = { message: appendOf(bytes), decisive: true, localTerm: 3, numbers: [0] }
    const { sent, packet } = linkOf('east=a', { case: 'global', value }, compression)
    assert.equal(sent.length < bytes, shrinks)
    assert.deepEqual(linkOf('east=a', undefined, false).link.read(2n, sent), packet)
  })
}

test('a compressed batch that is damaged or oversized is counted and dropped', () => {
  const { link } = linkOf('east=a')
  for (const message of [Buffer.from('damaged'), brotliCompressSync(peerCodec.encode(appendOf(3_000_000)))]) {
    const bytes = WirePacket.encode({ body: { case: 'global', value: { message, compressed: true } } })
    assert.equal(link.read(2n, bytes), undefined)
  }
  assert.equal(link.rejected, 2)
})
