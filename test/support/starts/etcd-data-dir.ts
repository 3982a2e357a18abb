/** Builds the files of a cleanly stopped single-member etcd from the state of a Keelson member. */
import { crc32c } from '../../../src/base/crc32c.ts'
import {
  V2Request,
  type V2RequestInit,
  WalConfChange,
  WalEntry,
  WalMetadata,
  WalRecord,
  WalSnapshot,
} from '../../../src/generated/keelson/etcd_files.ts'
import type { Host } from '../../../src/server/member/host.ts'
import type { Row } from '../../../src/storage/engine/engine.ts'
import { BoltReader } from '../../../src/storage/etcd-files/bolt/reader.ts'
import { BoltWriter } from '../../../src/storage/etcd-files/bolt/writer.ts'

export const databasePath = 'member/snap/db'
export const importedPath = 'member/snap/db.imported'
export const logPath = 'member/wal/0000000000000000-0000000000000000.wal'

type LogRecord = readonly [type: number, data: Buffer]

/**
 * Returns the files by their etcd paths, relative to the data directory.
 * @param refused membership changes that are in the log but not in the member list
 */
export async function etcdFilesOf(
  host: Host,
  refused: readonly { readonly type: number; readonly nodeId: bigint }[] = [],
): Promise<ReadonlyMap<string, Buffer>> {
  const log = walOf([
    [1, WalMetadata.encode({ nodeId: host.memberId, clusterId: host.clusterId })],
    [2, WalEntry.encode({ type: 1, term: 1, index: 1, data: WalConfChange.encode({ nodeId: host.memberId }) })],
    [2, WalEntry.encode({ type: 0, term: 2, index: 2, data: Buffer.from('a request') })],
    ...refused.map(
      (change, i): LogRecord => [
        2,
        WalEntry.encode({ type: 1, term: 2, index: 3 + i, data: WalConfChange.encode(change) }),
      ],
    ),
  ])
  return new Map([
    [databasePath, await databaseOf(host)],
    [logPath, log],
  ])
}

/**
 * Like `etcdFilesOf`, for a member that joined another's cluster as a learner, was promoted and is now the only member.
 * Its database still lists it as a learner, and the other as a member.
 */
export async function promotedFilesOf(host: Host): Promise<ReadonlyMap<string, Buffer>> {
  const own = host.memberId
  const other = 0xabcn
  const confState = { voters: [other], learners: [own] }
  const log = walOf([
    [1, WalMetadata.encode({ nodeId: own, clusterId: host.clusterId })],
    [5, WalSnapshot.encode({})],
    [5, WalSnapshot.encode({ index: 1, term: 1, confState })],
    [2, WalEntry.encode({ type: 1, term: 1, index: 2, data: WalConfChange.encode({ type: 0, nodeId: own }) })],
    [2, WalEntry.encode({ type: 1, term: 1, index: 3, data: WalConfChange.encode({ type: 1, nodeId: other }) })],
  ])
  const members = [
    memberRow(other, { peerURLs: ['http://10.0.0.9:2380'], name: 'other' }),
    memberRow(own, { peerURLs: ['http://10.0.0.1:2380'], name: 'a', isLearner: true }),
  ]
  return new Map([
    [databasePath, await withBucket(await databaseOf(host), 'members', members)],
    [logPath, log],
  ])
}

/** A record with a request of the v2 API, by default a PUT. `path` includes the store's prefix, which is `/1` for clients. */
export function v2Record(index: number, path: string, request: V2RequestInit = {}): LogRecord {
  const data = V2Request.encode({ id: 2n ** 63n, method: 'PUT', path: Buffer.from(path), ...request })
  return [2, WalEntry.encode({ term: 2, index, data })]
}

/** Like `etcdFilesOf`, with a key of the v2 API that is only in the log. */
export async function v2FilesOf(host: Host): Promise<ReadonlyMap<string, Buffer>> {
  const log = walOf([
    [1, WalMetadata.encode({ nodeId: host.memberId, clusterId: host.clusterId })],
    [2, WalEntry.encode({ type: 1, term: 1, index: 1, data: WalConfChange.encode({ nodeId: host.memberId }) })],
    v2Record(2, '/1/service/config'),
  ])
  return new Map([
    [databasePath, await databaseOf(host)],
    [logPath, log],
  ])
}

async function databaseOf(host: Host): Promise<Buffer> {
  const { chunks } = await host.maintenance.snapshot()
  const database: Buffer[] = []
  for await (const chunk of chunks) database.push(chunk)
  return Buffer.concat(database)
}

function memberRow(id: bigint, fields: object): Row {
  return { key: Buffer.from(id.toString(16)), value: Buffer.from(`{"id":${id},${JSON.stringify(fields).slice(1)}`) }
}

/** Returns the database with one bucket's rows replaced. `rows` must be sorted by key. */
export async function withBucket(database: Buffer, name: string, rows: readonly Row[]): Promise<Buffer> {
  const file = { read: async (buffer: Buffer, position: number) => database.copy(buffer, 0, position) }
  const reader = await BoltReader.open(file, database.length)
  const buckets = new Map<string, readonly Row[]>()
  for (const bucket of reader.buckets) {
    const content: Row[] = []
    for await (const chunk of reader.scan(bucket)) content.push(...chunk)
    buckets.set(bucket, content)
  }
  buckets.set(name, rows)
  const write = (writer: BoltWriter): BoltWriter => {
    for (const [bucket, content] of buckets) {
      writer.beginBucket(bucket)
      for (const { key, value } of content) writer.add(key, value)
    }
    return writer
  }
  const writer = write(new BoltWriter(write(new BoltWriter()).finish()))
  writer.finish()
  return Buffer.concat(writer.takePages())
}

export function walOf(records: readonly LogRecord[]): Buffer {
  let crc = 0
  const framed = records.map(([type, data]) => {
    crc = crc32c(data, crc)
    return frame(WalRecord.encode({ type, crc, data }))
  })
  return Buffer.concat([frame(WalRecord.encode({ type: 4, crc: 0 })), ...framed, Buffer.alloc(64)])
}

function frame(record: Buffer): Buffer {
  const padding = (8 - (record.length % 8)) % 8
  const length = Buffer.alloc(8)
  length.writeBigUInt64LE(BigInt(record.length) | (padding === 0 ? 0n : BigInt(0x80 | padding) << 56n))
  return Buffer.concat([length, record, Buffer.alloc(padding)])
}
