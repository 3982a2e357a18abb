/** A DNS server on loopback whose zone a test controls. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'

export type RecordType = 'A' | 'AAAA' | 'PTR'
/** `silent`: no response. An empty list: the name has no record of this type. */
export type Reply = readonly string[] | 'silent' | 'NXDOMAIN' | 'SERVFAIL'

const typeNames: Readonly<Record<number, RecordType>> = { 1: 'A', 12: 'PTR', 28: 'AAAA' }
const headerBytes = 12

export interface DnsServer extends Disposable {
  /** `host:port` */
  readonly address: string
  /** `TYPE name` of every query received. */
  readonly queries: readonly string[]
}

/** IPv6 addresses in replies are written as 32 hex digits. */
export async function startDnsServer(
  zone: (name: string, type: RecordType) => Reply | Promise<Reply>,
): Promise<DnsServer> {
  const socket = createSocket('udp4')
  const queries: string[] = []
  let isOpen = true
  socket.on('message', async (query, from) => {
    const labels: string[] = []
    let at = headerBytes
    for (let length = query[at++]; length; at += length, length = query[at++]) {
      labels.push(query.toString('latin1', at, at + length))
    }
    const name = labels.join('.').toLowerCase()
    const typeCode = query.readUInt16BE(at)
    const type = typeNames[typeCode] ?? 'A'
    queries.push(`${type} ${name}`)
    const reply = await zone(name, type)
    if (reply === 'silent' || !isOpen) return
    const records = typeof reply === 'string' ? [] : reply.map((value) => encodeValue(type, value))
    const code = reply === 'NXDOMAIN' ? 3 : reply === 'SERVFAIL' ? 2 : 0
    const header = [query.subarray(0, 2), Buffer.of(0x85, 0x80 | code, 0, 1, 0, records.length, 0, 0, 0, 0)]
    const answers = records.flatMap((data) => [
      Buffer.of(0xc0, 12, 0, typeCode, 0, 1, 0, 0, 0, 0, 0, data.length),
      data,
    ])
    socket.send(Buffer.concat([...header, query.subarray(headerBytes, at + 4), ...answers]), from.port, from.address)
  })
  await once(socket.bind(0, '127.0.0.1'), 'listening')
  return {
    address: `127.0.0.1:${socket.address().port}`,
    queries,
    [Symbol.dispose]() {
      isOpen = false
      socket.close()
    },
  }
}

function encodeValue(type: RecordType, value: string): Buffer {
  if (type === 'A') return Buffer.from(value.split('.').map(Number))
  if (type === 'AAAA') return Buffer.from(value, 'hex')
  return Buffer.concat([...value.split('.'), ''].flatMap((label) => [Buffer.of(label.length), Buffer.from(label)]))
}
