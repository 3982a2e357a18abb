/**
 * Reads a closed etcd database, or a snapshot of one, as if its rows were in Keelson's storage engine.
 *
 * Scans omit members, because a cluster restored from this state has new ones. `members` returns the old members.
 */

import type { Member } from '../../generated/etcdserverpb/cluster.ts'
import { AlarmMember } from '../../generated/etcdserverpb/maintenance.ts'
import { LeaseRow } from '../../generated/keelson/etcd_files.ts'
import type { Origin } from '../../generated/keelson/origin.ts'
import type { Files, OpenFile } from '../../platform/io/files.ts'
import { RowCounter } from '../../storage/engine/applied.ts'
import type { Engine, KeyRange, Row } from '../../storage/engine/engine.ts'
import {
  finishedCompactionKey,
  type SpaceName,
  scheduledCompactionKey,
  spaceKey,
  spaceNames,
  spaceRange,
} from '../../storage/engine/keyspace.ts'
import { BoltCorruptError, BoltReader } from '../../storage/etcd-files/bolt/reader.ts'
import { type Configuration, parseConfState } from '../../storage/etcd-files/configuration.ts'
import { Alarms } from '../cluster/alarms.ts'
import type { Provenance } from '../cluster/origin.ts'
import { leaseRow } from '../lease/leases.ts'
import { authKeys, metaKeys, sharedBuckets } from './buckets.ts'
import { findOrigin, originBucket } from './origin-bucket.ts'
import type { SpaceOfKind, StateKind } from './state-kinds.ts'

const revisionBytes = 17

type SpaceReader = () => AsyncIterable<readonly Row[]>

export class EtcdDatabase implements Pick<Engine, 'scan'>, AsyncDisposable {
  readonly #file: Pick<OpenFile, 'close'>
  readonly bolt: BoltReader
  readonly #meta: ReadonlyMap<string, Buffer>

  private constructor(file: Pick<OpenFile, 'close'>, bolt: BoltReader, meta: ReadonlyMap<string, Buffer>) {
    this.#file = file
    this.bolt = bolt
    this.#meta = meta
  }

  /**
   * @param bytes the number of bytes in the file that belong to the database
   * @param onRead called with the size of each read
   * @throws BoltCorruptError if the file is not an etcd database
   */
  static async open(
    files: Files,
    path: string,
    { bytes, onRead }: { readonly bytes: number; readonly onRead?: (bytes: number) => void },
  ): Promise<EtcdDatabase> {
    const file = await files.open(path, { mode: 'read' })
    try {
      return await EtcdDatabase.fromOpenFile(file, bytes, onRead)
    } catch (error) {
      await file.close()
      throw error
    }
  }

  /**
   * Like `open`, for a file that is already open.
   * @throws BoltCorruptError, in which case the file stays open
   */
  static async fromOpenFile(
    file: Pick<OpenFile, 'read' | 'close'>,
    bytes: number,
    onRead?: (bytes: number) => void,
  ): Promise<EtcdDatabase> {
    const bolt = await BoltReader.open(file, bytes, onRead)
    if (!bolt.buckets.includes('key'))
      throw new BoltCorruptError('this bbolt file is not an etcd database: it has no "key" bucket')
    return new EtcdDatabase(file, bolt, await readNamedValues(bolt, 'meta'))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file.close()
  }

  /** The storage format version, such as `3.7.0`. Empty before etcd 3.6, which did not record it. */
  get storageVersion(): string {
    return this.#meta.get(metaKeys.storageVersion)?.toString() ?? ''
  }

  /** The index of the last log entry applied to the database. */
  get appliedIndex(): number {
    return Number(this.#meta.get(metaKeys.appliedIndex)?.readBigUInt64BE() ?? 0)
  }

  /**
   * Returns the latest revision. After a restore that bumped the revision, this is a compaction marker above all keys.
   */
  async revision(): Promise<number> {
    const last = await this.bolt.last('key')
    return Math.max(1, last === undefined ? 0 : Number(last.key.readBigUInt64BE()), this.compactRevision)
  }

  /** The revision of the latest compaction, finished or not. 0 if there was none. */
  get compactRevision(): number {
    return Math.max(0, ...this.#compactionMarkers().map(({ value }) => Number(value.readBigUInt64BE())))
  }

  /**
   * The last configuration of the cluster that wrote the database. A restore does not update it. Undefined before etcd
   * 3.5, which did not record it.
   */
  get configuration(): Configuration | undefined {
    const record = this.#meta.get(metaKeys.confState)
    return record === undefined ? undefined : parseConfState(record.toString())
  }

  /** Returns the contents of the `members` bucket, which can be stale: see `configuration.ts`. */
  async members(): Promise<readonly Member[]> {
    return (await readBucket(this.bolt, 'members')).map(({ key, value }) => parseMember(key.toString(), value))
  }

  /** The IDs of the current and the removed members, in hex. */
  async memberIds(): Promise<string[]> {
    const rows = [...(await readBucket(this.bolt, 'members')), ...(await readBucket(this.bolt, 'members_removed'))]
    return rows.map(({ key }) => key.toString())
  }

  /** Undefined if etcd or a release before 0.6 wrote the database. */
  async origin(): Promise<Origin | undefined> {
    const names = [metaKeys.appliedIndex, metaKeys.appliedTerm, metaKeys.confState]
    const position = names.map((name) => this.#meta.get(name) ?? Buffer.alloc(0))
    return findOrigin(await readBucket(this.bolt, originBucket), position)
  }

  /** Rises with each change of a user or a role. */
  async authRevision(): Promise<number> {
    const revision = (await readNamedValues(this.bolt, 'auth')).get(authKeys.revision)
    return revision?.length === 8 ? Number(revision.readBigUInt64BE()) : 0
  }

  async provenance(): Promise<Provenance> {
    return { origin: await this.origin(), fallbackId: (await this.memberIds())[0], revision: await this.revision() }
  }

  async *scan({ from, to }: KeyRange): AsyncGenerator<readonly Row[]> {
    const readers: Partial<Record<SpaceName, SpaceReader>> = this.#readers()
    for (const space of spaceNames) {
      const rows = readers[space]
      const range = spaceRange(space)
      if (rows === undefined || range.to.compare(from) <= 0 || range.from.compare(to) >= 0) continue
      for await (const chunk of rows()) {
        const within = chunk.filter(({ key }) => key.compare(from) >= 0 && key.compare(to) < 0)
        if (within.length > 0) yield within
      }
    }
  }

  #readers(): Record<SpaceOfKind<Exclude<StateKind, 'membership'>>, SpaceReader> {
    return {
      history: () => once(this.#compactionMarkers()),
      leases: () => mapped(this.bolt.scan('lease'), convertLeaseRow),
      quotas: () => this.#scanWithPrefix('keelson_quotas'),
      roles: () => this.#scanWithPrefix('authRoles'),
      authSettings: () => this.#authSettings(),
      users: () => this.#scanWithPrefix('authUsers'),
      alarms: () => this.#alarms(),
      revisions: () => this.#revisions(),
    }
  }

  #compactionMarkers(): Row[] {
    const markerRows = (key: Buffer, name: string): Row[] => {
      const value = this.#meta.get(name)
      return value === undefined ? [] : [{ key, value: value.subarray(0, 8) }]
    }
    return [
      ...markerRows(finishedCompactionKey, metaKeys.finishedCompaction),
      ...markerRows(scheduledCompactionKey, metaKeys.scheduledCompaction),
    ]
  }

  async *#revisions(): AsyncGenerator<readonly Row[]> {
    for await (const rows of this.#scanWithPrefix('key')) {
      // `--bump-revision` leaves a revision without a key. Skip that row, because the compaction marker carries its
      // revision.
      const kept = rows.filter(({ value }) => value.length > 0)
      for (const { key } of kept) {
        if (key.length - 1 < revisionBytes)
          throw new BoltCorruptError(`${key.toString('hex')} in the "key" bucket is not a revision`)
      }
      if (kept.length > 0) yield kept
    }
  }

  #scanWithPrefix(bucket: keyof typeof sharedBuckets): AsyncGenerator<readonly Row[]> {
    return mapped(this.bolt.scan(bucket), ({ key, value }) => ({ key: spaceKey(sharedBuckets[bucket], key), value }))
  }

  async *#authSettings(): AsyncGenerator<readonly Row[]> {
    const settings = await readNamedValues(this.bolt, 'auth')
    const revision = settings.get(authKeys.revision)
    if (settings.get(authKeys.enabled)?.[0] === 1) {
      yield [{ key: spaceKey('authSettings', 'enabled'), value: Buffer.alloc(0) }]
    }
    if (revision !== undefined) yield [{ key: spaceKey('authSettings', 'revision'), value: revision }]
  }

  async *#alarms(): AsyncGenerator<readonly Row[]> {
    const alarms = new Alarms(new RowCounter())
    for (const { key } of await readBucket(this.bolt, 'alarm')) {
      const { memberId, alarm } = AlarmMember.decode(key)
      if (alarm === 1 || alarm === 2) alarms.activate(memberId, alarm)
    }
    const rows = alarms.takeOps().map(({ key }) => ({ key, value: Buffer.alloc(0) }))
    yield rows.sort((a, b) => a.key.compare(b.key))
  }
}

/** Returns all rows of a bucket, or none if it does not exist. */
export async function readBucket(bolt: BoltReader, bucket: string): Promise<Row[]> {
  const rows: Row[] = []
  for await (const chunk of bolt.scan(bucket)) rows.push(...chunk)
  return rows
}

async function readNamedValues(bolt: BoltReader, bucket: string): Promise<ReadonlyMap<string, Buffer>> {
  return new Map((await readBucket(bolt, bucket)).map(({ key, value }) => [key.toString(), value]))
}

async function* once(rows: readonly Row[]): AsyncGenerator<readonly Row[]> {
  yield rows
}

async function* mapped(
  chunks: AsyncIterable<readonly Row[]>,
  change: (row: Row) => Row,
): AsyncGenerator<readonly Row[]> {
  for await (const rows of chunks) yield rows.map(change)
}

function convertLeaseRow({ value }: Row): Row {
  const { id, ttl, remainingTtl } = LeaseRow.decode(value)
  return leaseRow({ id, ttlSeconds: ttl, remainingTtlSeconds: remainingTtl })
}

/** @param idHex the row's key, used because the id in the JSON does not fit in a JavaScript number */
function parseMember(idHex: string, value: Buffer): Member {
  const record: unknown = JSON.parse(value.toString())
  const fields = (typeof record === 'object' && record !== null ? record : {}) as Record<string, unknown>
  const strings = (name: string): readonly string[] => {
    const list = fields[name]
    return Array.isArray(list) ? list.map(String) : []
  }
  return {
    id: BigInt(`0x${idHex}`),
    name: typeof fields['name'] === 'string' ? fields['name'] : '',
    peerUrls: strings('peerURLs'),
    clientUrls: strings('clientURLs'),
    isLearner: fields['isLearner'] === true,
  }
}
