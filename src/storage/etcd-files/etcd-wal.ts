/**
 * Reads from etcd's WAL what its database does not contain: the member's identity and the last index.
 *
 *   | length i64le | WalRecord | zeros |   8-byte aligned; the top byte of the length holds the padding size and a sign bit
 *
 * A record's checksum covers the data of all records so far, and the first record of each file carries the running
 * value. Entries are inspected but not applied. etcd's WAL files are named like Keelson's, so they are moved to the
 * `etcd` subdirectory once Keelson's WAL exists.
 */
import { basename, dirname, join } from 'node:path'
import { crc32c } from '../../base/crc32c.ts'
import { WalEntry, WalHardState, WalMetadata, WalRecord, WalSnapshot } from '../../generated/keelson/etcd_files.ts'
import { type Files, readPart } from '../../platform/io/files.ts'
import { type Configuration, ConfigurationReader } from './configuration.ts'

export interface EtcdLog {
  readonly memberId: bigint
  readonly clusterId: bigint
  /** The index of the last entry. */
  readonly lastIndex: number
  /** The highest Raft term that etcd has recorded. */
  readonly term: number
  /** True if the log ever held anything besides the initial member list. */
  readonly hasHistory: boolean
  /** The configuration as of the last entry. Undefined if the log alone does not determine it. */
  readonly configuration: Configuration | undefined
}

const recordTypes = { metadata: 1, entry: 2, hardState: 3, crc: 4, snapshot: 5 } as const
const normalEntry = 0
const lengthMask = 0x00ff_ffff_ffff_ffffn
const movedLogDirectory = 'etcd'

/** Returns the paths of etcd's WAL files in the WAL directory, oldest first, including those already moved aside. */
export async function etcdLogFiles(files: Files, directory: string): Promise<readonly string[]> {
  const found: string[] = []
  for (const subdirectory of [directory, join(directory, movedLogDirectory)]) {
    if ((await files.stat(subdirectory)) === undefined) continue
    for (const name of (await files.list(subdirectory)).filter((each) => each.endsWith('.wal'))) {
      const path = join(subdirectory, name)
      if (await isEtcdLog(files, path)) found.push(path)
    }
  }
  return found.sort((a, b) => (basename(a) < basename(b) ? -1 : 1))
}

/** Moves etcd's WAL files out of the way of Keelson's WAL. Safe to repeat after a crash. */
export async function moveEtcdLogAside(files: Files, directory: string): Promise<void> {
  const aside = join(directory, movedLogDirectory)
  const unmoved = (await etcdLogFiles(files, directory)).filter((path) => dirname(path) !== aside)
  if (unmoved.length === 0) return
  await files.makeDirectory(aside)
  for (const path of unmoved) await files.rename(path, join(aside, basename(path)))
  await files.syncDirectory(aside)
  await files.syncDirectory(directory)
}

export const logHeadBytes = 64

/** True if a file starts like an etcd WAL file, with the previous file's checksum. */
export function isEtcdLogHead(head: Buffer): boolean {
  const bytes = Number(head.length < 8 ? 0n : head.readBigInt64LE() & lengthMask)
  // Expect a short record with only a type and a checksum.
  return bytes > 0 && bytes <= logHeadBytes - 8 && head[8] === 8 && head[9] === recordTypes.crc
}

async function isEtcdLog(files: Files, path: string): Promise<boolean> {
  return isEtcdLogHead(await readPart(files, path, Buffer.alloc(logHeadBytes)))
}

/**
 * @param names the paths of the WAL files, oldest first
 * @param onEntry receives what `readEtcdEntries` yields
 * @throws Error if the log is damaged or has no member metadata
 */
export async function readEtcdLog(
  files: Files,
  names: readonly string[],
  onEntry?: (entry: WalEntry) => void,
): Promise<EtcdLog> {
  let metadata: WalMetadata | undefined
  let lastIndex = 0
  let term = 0
  let hasHistory = false
  const configuration = new ConfigurationReader()
  for await (const { type, data } of readRecords(files, names)) {
    if (type === recordTypes.metadata) metadata = WalMetadata.decode(data)
    if (type === recordTypes.hardState) term = Math.max(term, WalHardState.decode(data).term)
    if (type === recordTypes.snapshot) configuration.onSnapshot(WalSnapshot.decode(data))
    if (type !== recordTypes.entry) continue
    const entry = WalEntry.decode(data)
    configuration.onEntry(entry)
    onEntry?.(entry)
    // The log may start at a later index, and a new leader may have overwritten its tail.
    hasHistory ||= entry.type === normalEntry || (lastIndex === 0 && entry.index > 1)
    lastIndex = entry.index
  }
  if (metadata === undefined) throw new Error("etcd's log has no member metadata")
  const { nodeId: memberId, clusterId } = metadata
  return { memberId, clusterId, lastIndex, term, hasHistory, configuration: configuration.result() }
}

/**
 * Yields the entries in the order in which etcd wrote them, so an index may repeat.
 * @throws Error if the log is damaged
 */
export async function* readEtcdEntries(files: Files, names: readonly string[]): AsyncGenerator<WalEntry> {
  for await (const { type, data } of readRecords(files, names)) {
    if (type === recordTypes.entry) yield WalEntry.decode(data)
  }
}

async function* readRecords(files: Files, names: readonly string[]): AsyncGenerator<WalRecord> {
  let crc = 0
  for (const file of names) {
    for (const record of records(await files.readFile(file), file)) {
      crc = record.type === recordTypes.crc ? record.crc : crc32c(record.data, crc)
      if (crc !== record.crc)
        throw new Error(`${file} is damaged: a record has checksum ${crc}, expected ${record.crc}`)
      yield record
    }
  }
}

function* records(bytes: Buffer, file: string): Generator<WalRecord> {
  for (let at = 0; at + 8 <= bytes.length;) {
    const length = bytes.readBigInt64LE(at)
    if (length === 0n) return // preallocated space
    const recordBytes = Number(length & lengthMask)
    const paddingBytes = length < 0n ? Number((length >> 56n) & 7n) : 0
    const end = at + 8 + recordBytes
    if (end > bytes.length) throw new Error(`${file} ends within a record, at byte ${at}`)
    yield WalRecord.decode(bytes.subarray(at + 8, end))
    at = end + paddingBytes
  }
}
