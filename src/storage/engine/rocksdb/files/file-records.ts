/**
 * The parts that the clean-stop record and the run record share: fingerprints of RocksDB's files, and a file format.
 * Neither record is synced, because a lost or torn one only causes a count.
 *
 *   | crc32c u32le of the rest | JSON |
 */
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32c } from '../../../../base/crc32c.ts'
import { errorCode, type Files, isDataLoss } from '../../../../platform/io/files.ts'
import { realFiles } from '../../../../platform/io/real-files.ts'

const formatVersion = 1
const crcBytes = 4

export interface FileState {
  readonly bytes: number
  readonly modifiedNs: bigint
  /** 0 if the file system does not record it. */
  readonly createdNs: bigint
  /** Changes if the file is replaced or written, but not if it gets a hard link. */
  readonly identity: string
  /** The device, then the identity, the change time and the checksum. No program can set the change time. */
  readonly fingerprint: string
}

export type DatabaseFiles = ReadonlyMap<string, FileState>

/** Inspects the files from which RocksDB reads rows, and the file that identifies the database. */
export async function inspectFiles(
  directory: string,
  { checksums }: { readonly checksums: boolean },
): Promise<DatabaseFiles> {
  const files = new Map<string, FileState>()
  for (const name of await realFiles.list(directory)) {
    if (!/^(CURRENT|IDENTITY|MANIFEST-\d+|\d+\.(log|sst))$/.test(name)) continue
    const path = join(directory, name)
    try {
      const { dev, ino, size, mtimeNs, ctimeNs, birthtimeNs } = await stat(path, { bigint: true })
      const identity = `${ino} ${size} ${mtimeNs}`
      const checksum = checksums && !isTable(name) ? crc32c(await realFiles.readFile(path)) : 0
      const fingerprint = `${dev} ${identity} ${ctimeNs} ${checksum}`
      files.set(name, { bytes: Number(size), modifiedNs: mtimeNs, createdNs: birthtimeNs, identity, fingerprint })
    } catch (error) {
      // Another process that has the database open deletes files. RocksDB's lock reports that process.
      if (errorCode(error) !== 'ENOENT') throw error
    }
  }
  return files
}

export function isTable(name: string): boolean {
  return name.endsWith('.sst')
}

/** Ignores the device number, which changes when a volume is attached again. */
export function isSameFingerprint(a: string | undefined, b: string | undefined): boolean {
  return a?.slice(a.indexOf(' ')) === b?.slice(b.indexOf(' '))
}

/** What is known about the table files of one run of RocksDB. */
export interface TableHistory {
  /** The identity that a file had before the run, if it existed. */
  readonly identityAtOpen: (name: string) => string | undefined
  /** The time of the MANIFEST's last edit. */
  readonly lastEditNs: bigint
}

/** RocksDB finishes a table before it names the table in the MANIFEST, and never writes to it again. */
export function hasTableChanged(name: string, file: FileState, { identityAtOpen, lastEditNs }: TableHistory): boolean {
  const identity = identityAtOpen(name)
  return identity === undefined ? file.modifiedNs > lastEditNs : file.identity !== identity
}

export async function writeRecord(disk: Files, path: string, record: object): Promise<void> {
  const json = JSON.stringify({ version: formatVersion, ...record })
  const bytes = Buffer.concat([Buffer.alloc(crcBytes), Buffer.from(json)])
  bytes.writeUInt32LE(crc32c(bytes, 0, crcBytes))
  const file = await disk.open(path, { mode: 'create' })
  await file.write([bytes], 0).finally(() => file.close())
}

/** Reads a record and removes its file. Returns undefined if there is none, or the reason why it proves nothing. */
export async function takeRecord<Contents extends object>(
  directory: string,
  name: string,
): Promise<Contents | string | undefined> {
  const path = join(directory, name)
  if ((await realFiles.stat(path)) === undefined) return undefined
  const bytes = await realFiles.readFile(path).catch((error: unknown) => {
    if (!isDataLoss(error)) throw error
    return Buffer.alloc(0)
  })
  await realFiles.remove(path)
  if (bytes.length <= crcBytes || bytes.readUInt32LE() !== crc32c(bytes, 0, crcBytes)) return `${name} is damaged`
  const record: Contents & { readonly version: number } = JSON.parse(bytes.toString('utf8', crcBytes))
  return record.version === formatVersion ? record : `another release wrote ${name}`
}
