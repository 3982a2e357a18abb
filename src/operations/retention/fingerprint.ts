/**
 * The fingerprint of an encrypted snapshot: its `History` as a public file, so that retention needs no private key.
 * src/operations/archive/README.md has the layout.
 *
 * Every change is listed. A sample would be smaller, but after a compaction a single row may be all that tells two
 * histories apart. Only 16 bits of each hash are stored, which limits what a guess of a key or a value can confirm.
 */
import { createHash, hash } from 'node:crypto'
import type { StoredSnapshot } from '../backup/snapshot-store.ts'
import type { Change, History, HistorySummary } from './history.ts'

export const fingerprintSuffix = '.fingerprint'

export class FingerprintInvalid extends Error {
  override readonly name = 'FingerprintInvalid'
}

const intro = 'keelson-fingerprint/v1'
const hashMask = 0xffff
const recordBytes = 28
const checksumBytes = 32
const recordsPerRead = 16_384
/** Enough for more than ten thousand member IDs. */
const headerBytesMax = 256 << 10

/** Identifies an age file by its size and its head, which is random. */
export function identifyFile(head: Buffer, bytes: number): string {
  return `${bytes}:${hash('sha256', head)}`
}

/** @param file the result of `identifyFile` */
export async function* encodeFingerprint(history: History, file: string): AsyncGenerator<Buffer> {
  const { revision, authRevision, compactRevision, appliedIndex, memberIds, origin } = history
  const json = toAsciiJson({ file, revision, authRevision, compactRevision, appliedIndex, memberIds, origin })
  yield Buffer.from(`${intro}\n${json}\n${hash('sha256', json)}\n`)
  const checksum = createHash('sha256').update(json)
  const pending: Buffer[] = []
  for await (const changes of history.changes()) {
    const records = encodeChanges(changes)
    checksum.update(records)
    if (pending.push(records) === 16) yield Buffer.concat(pending.splice(0))
  }
  yield Buffer.concat([...pending, checksum.digest()])
}

/**
 * Reads the header. The records are checked when the last of them has been read.
 * @throws FingerprintInvalid if the fingerprint is damaged or belongs to another file, in which case `stored` stays open
 */
export async function readFingerprint(stored: StoredSnapshot, file: string, onRead?: () => void): Promise<History> {
  const start = Buffer.alloc(headerBytesMax)
  const lines = start.toString('latin1', 0, await stored.read(start, 0)).split('\n', 3)
  const [format, json = '', jsonChecksum] = lines
  const from = lines.join('\n').length + 1
  const to = stored.bytes - checksumBytes
  const damage = () => new FingerprintInvalid('its fingerprint is damaged')
  if (format !== intro) throw new FingerprintInvalid('its fingerprint has an unknown format')
  if (jsonChecksum !== hash('sha256', json) || to < from || (to - from) % recordBytes !== 0) throw damage()
  const { file: owner, ...summary } = JSON.parse(json) as HistorySummary & { readonly file: string }
  if (owner !== file) throw new FingerprintInvalid('it does not match its fingerprint, so it was replaced or truncated')

  async function read(at: number, bytes: number): Promise<Buffer> {
    onRead?.()
    const buffer = Buffer.allocUnsafe(bytes)
    if ((await stored.read(buffer, at)) !== bytes) throw damage()
    return buffer
  }
  async function* changes(): AsyncGenerator<readonly Change[]> {
    const checksum = createHash('sha256').update(json)
    for (let at = from; at < to; at += recordsPerRead * recordBytes) {
      const records = await read(at, Math.min(recordsPerRead * recordBytes, to - at))
      checksum.update(records)
      yield decodeChanges(records)
    }
    if (!checksum.digest().equals(await read(to, checksumBytes))) throw damage()
  }
  return { ...summary, hashMask, changes, [Symbol.asyncDispose]: () => stored.close() }
}

/** Readers decode the header as Latin-1, and the name of a restored backup can have any character. */
function toAsciiJson(value: object): string {
  return JSON.stringify(value).replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

function encodeChanges(changes: readonly Change[]): Buffer {
  const records = Buffer.allocUnsafe(changes.length * recordBytes)
  let at = 0
  for (const change of changes) {
    at = records.writeDoubleBE(change.main, at)
    at = records.writeUInt32BE(change.sub, at)
    at = records.writeDoubleBE(change.createRevision, at)
    at = records.writeUInt32BE(change.keyNumber, at)
    at = records.writeUInt16BE(change.keyHash & hashMask, at)
    at = records.writeUInt16BE(change.rowHash & hashMask, at)
  }
  return records
}

function decodeChanges(records: Buffer): Change[] {
  const changes: Change[] = []
  for (let at = 0; at < records.length; at += recordBytes) {
    changes.push({
      main: records.readDoubleBE(at),
      sub: records.readUInt32BE(at + 8),
      createRevision: records.readDoubleBE(at + 12),
      keyNumber: records.readUInt32BE(at + 20),
      keyHash: records.readUInt16BE(at + 24),
      rowHash: records.readUInt16BE(at + 26),
    })
  }
  return changes
}
