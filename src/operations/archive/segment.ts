/**
 * Encodes the segments of an archive. `src/operations/archive/README.md` defines the format.
 *
 *   segment   "keelson archive 1\n" | header as one line of JSON | gzip(records) | SHA-256 of the preceding bytes
 *   record    kind u8 | arrival time in ms u48be | length u32be | payload
 *
 * An encrypted segment is an age file that contains those bytes, with a copy of the header as its public label.
 */
import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { gunzip, gunzipSync, gzip } from 'node:zlib'
import { assert } from '../../base/assert.ts'
import { WatchResponse } from '../../generated/etcdserverpb/watch.ts'
import type { Origin } from '../../generated/keelson/origin.ts'
import type { Event } from '../../generated/mvccpb/kv.ts'
import { isEncrypted } from '../backup/age-file.ts'
import { isMixed } from '../backup/age-keys.ts'
import type { LogEnd } from '../lineage/records.ts'
import { encryptWithLabel, readLabel } from './encryption.ts'

export const formatVersion = 1

/** The source's state at one point, which the archiver needs to resume from that point. */
export interface Position {
  /** In hex. */
  readonly clusterId: string
  readonly revision: number
  /** The SHA-256 of the last row of `revision`, or empty if it has no row. Used to detect a diverged history. */
  readonly lastRowDigest: string
  /** Missing in a base, and in archives of earlier releases. */
  readonly proof?: HistoryProof | undefined
  /** Missing in a base, and if the cluster has no origin. */
  readonly logEnd?: LogEnd | undefined
  readonly compactRevision: number
  /** Changes whenever users, roles or the enabled flag change. */
  readonly authVersion: string
}

/** The source's HashKV at an archived revision, and a digest of the rows since. See `history-check.ts`. */
export interface HistoryProof {
  readonly revision: number
  readonly compactRevision: number
  readonly hash: number
  /** In hex. */
  readonly rowsDigest: string
}

export interface SegmentHeader extends Position {
  /** The chain up to this segment can restore every time up to this one, except during `outages`. */
  readonly timeMs: number
  readonly generation: number
  readonly number: number
  /** The SHA-256 of the preceding segment. Segment 0 has the SHA-256 of the base instead. */
  readonly previous: string
  /** The file name of the generation's base. */
  readonly base: string
  /** The first generation of this unbroken history. Revision numbers are comparable only within one history. */
  readonly history: number
  /** True for the final segment of a generation. */
  readonly sealed: boolean
  /** The base's origin. Only segment 0 has it. Releases before 0.6 wrote neither this field nor the next three. */
  readonly origin?: Origin | undefined
  /** Of the base. */
  readonly appliedIndex?: number
  readonly memberIds?: readonly string[]
  /** The earlier values of `history` whose last changes the cluster has lost. Their generations do not expire. */
  readonly abandoned?: readonly number[] | undefined
  /** The public keys to which the generation is encrypted. */
  readonly recipients?: readonly string[] | undefined
  /** The arrival time of the last record so far. Release 0.2 wrote neither this field nor the following ones. */
  readonly receivedMs?: number
  /** The start of the last poll that proved the archive complete, and the revision that the poll found. */
  readonly confirmed?: { readonly timeMs: number; readonly revision: number }
  /** The system clock minus the generation's clock, if the system clock was stepped. */
  readonly clockOffsetMs?: number | undefined
  /** The outages that end with a record of this segment. */
  readonly outages?: readonly Outage[] | undefined
  /** The number of the last earlier segment that has `outages`, so that a reader finds all outages quickly. */
  readonly previousOutageSegment?: number | undefined
}

/** A period, without its end points, in which the cluster's state is unknown because changes arrived late. */
export interface Outage {
  readonly fromMs: number
  readonly toMs: number
  /** During the outage, the cluster was at one of the revisions in this range. */
  readonly fromRevision: number
  readonly toRevision: number
  /** If users or roles changed at an unknown point of the outage, the time at which that change arrived. */
  readonly usersKnownMs?: number | undefined
}

/** Changes that create no revision. Lease ids are decimal strings. */
export interface StateChange {
  readonly granted?: readonly (readonly [id: string, ttlSeconds: number])[]
  /** Leases that ended before their TTL could be read. */
  readonly ttlUnknown?: readonly string[]
  readonly revoked?: readonly string[]
  /** All leases that exist. Any other is revoked. */
  readonly leases?: readonly string[]
  readonly compactRevision?: number
  /**
   * The source's revision when the archiver reconnected after an outage that began at this record's time. The revisions
   * written during the outage have no accurate time.
   */
  readonly outageUntilRevision?: number
  /** All quotas, as the rows of their bucket, in base64. */
  readonly quotas?: readonly (readonly [prefix: string, limits: string])[]
  /** The complete contents of etcd's auth buckets, in base64. */
  readonly auth?: Readonly<Record<string, readonly (readonly [key: string, value: string])[]>>
}

/** `events` holds one or more complete revisions. */
export type Change = { readonly events: readonly Event[] } | { readonly state: StateChange }
export type ArchiveRecord = Change & { readonly timeMs: number }

export interface Segment {
  readonly header: SegmentHeader
  /** In hex. */
  readonly digest: string
  /** Decompresses on another thread. */
  records(): Promise<ArchiveRecord[]>
}

const magic = 'keelson archive '
const digestBytes = 32
const recordHeadBytes = 11
const recordKinds = { events: 1, state: 2 } as const

export function encodeRecord(record: ArchiveRecord): Buffer {
  const isEvents = 'events' in record
  const payload = isEvents ? WatchResponse.encode(record) : Buffer.from(JSON.stringify(record.state))
  const head = Buffer.allocUnsafe(recordHeadBytes)
  head.writeUInt8(isEvents ? recordKinds.events : recordKinds.state)
  head.writeUIntBE(record.timeMs, 1, 6)
  head.writeUInt32BE(payload.length, 7)
  return Buffer.concat([head, payload])
}

/** Compresses on another thread. Level 1 is several times faster than the default, and nearly as small. */
export function compressRecords(records: readonly Buffer[]): Promise<Buffer> {
  return promisify(gzip)(Buffer.concat(records), { level: 1 })
}

export interface EncodedSegment {
  readonly header: SegmentHeader
  readonly bytes: Buffer
  readonly digest: string
}

/**
 * Encrypts the segment if its header has recipients. The bytes then differ from call to call.
 *
 * Releases up to 0.9 accepted a mix of post-quantum and classic recipients, to which age no longer encrypts. The archiver must still seal
 * such a generation, and each of its keys must still restore it. The seal has no records and its header is public, so it is stored unencrypted.
 */
export async function encodeSegment(header: SegmentHeader, body: Buffer): Promise<EncodedSegment> {
  const head = Buffer.from(`${magic}${formatVersion}\n${JSON.stringify(header)}\n`)
  const digest = createHash('sha256').update(head).update(body).digest()
  const plain = Buffer.concat([head, body, digest])
  const unencrypted = { header, bytes: plain, digest: digest.toString('hex') }
  if (header.recipients === undefined) return unencrypted
  if (isMixed(header.recipients)) {
    assert(gunzipSync(body).length === 0, 'no record is added to a generation with mixed recipients', header.generation)
    return unencrypted
  }
  const bytes = await encryptWithLabel(header.recipients, head, plain)
  return { header, bytes, digest: sha256(bytes).toString('hex') }
}

/** A segment was written by a newer release. */
export class UnknownFormat extends Error {}

export const checksumMismatch = 'is truncated or modified: its checksum does not match'

/**
 * @param decrypt called by `records` if the segment is encrypted
 * @throws Error whose message says what is wrong with the bytes
 */
export function decodeSegment(bytes: Buffer, decrypt: (header: SegmentHeader) => Promise<Buffer>): Segment {
  if (!isEncrypted(bytes)) return decodePlainSegment(bytes)
  const label = readLabel(bytes)
  if (label === undefined) throw new Error(checksumMismatch)
  const { header } = decodeHead(label)
  const records = async () => decodePlainSegment(await decrypt(header)).records()
  return { header, digest: sha256(bytes).toString('hex'), records }
}

function decodePlainSegment(bytes: Buffer): Segment {
  const content = bytes.subarray(0, Math.max(0, bytes.length - digestBytes))
  const digest = sha256(content)
  if (!digest.equals(bytes.subarray(content.length))) throw new Error(checksumMismatch)
  const { header, body } = decodeHead(content)
  return {
    header,
    digest: digest.toString('hex'),
    records: async () => {
      // The last four bytes of gzip data hold the uncompressed size. If the output fits into one chunk, the zlib thread
      // never has to wait for the event loop between chunks.
      const chunkSize = body.readUInt32LE(body.length - 4) + 64
      return [...decodeRecords(await promisify(gunzip)(body, { chunkSize }))]
    },
  }
}

function decodeHead(content: Buffer): { readonly header: SegmentHeader; readonly body: Buffer } {
  const headerAt = content.indexOf('\n') + 1
  const firstLine = content.toString('latin1', 0, Math.min(40, headerAt)).trim()
  if (!firstLine.startsWith(magic)) throw new Error('is not a segment')
  if (firstLine !== magic + formatVersion) {
    throw new UnknownFormat(`has the format ${JSON.stringify(firstLine)}: use a release that supports it`)
  }
  const bodyAt = content.indexOf('\n', headerAt) + 1
  return { header: JSON.parse(content.toString('utf8', headerAt, bodyAt)), body: content.subarray(bodyAt) }
}

function sha256(bytes: Buffer): Buffer {
  return createHash('sha256').update(bytes).digest()
}

function* decodeRecords(bytes: Buffer): Generator<ArchiveRecord> {
  for (let at = 0; at < bytes.length;) {
    const kind = bytes.readUInt8(at)
    const timeMs = bytes.readUIntBE(at + 1, 6)
    const start = at + recordHeadBytes
    at = start + bytes.readUInt32BE(at + 7)
    if (kind === recordKinds.events) yield { timeMs, events: WatchResponse.decode(bytes, start, at).events }
    else if (kind === recordKinds.state) yield { timeMs, state: JSON.parse(bytes.toString('utf8', start, at)) }
    else throw new UnknownFormat(`a record has the unknown kind ${kind}`)
  }
}
