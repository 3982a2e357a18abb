/** Snapshot storage: local files or S3 objects (`s3://BUCKET/KEY`). Names are as given on the command line. */
import { createHash, randomBytes } from 'node:crypto'
import { link, open, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname } from 'node:path'
import { type FlagSpecs, type FlagValues, text } from '../../platform/command-line/flags.ts'
import { type Progress, showProgress } from '../../platform/command-line/progress.ts'
import { errorCode, type SizedFile } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { createTemporaryFile } from './temporary-file.ts'

/** The size of one read. For S3, each read is a request. */
const chunkBytes = 8 << 20

export interface StoredSnapshot extends SizedFile {
  /**
   * Call it before many small reads at random offsets, such as a walk through the pages of a database. In S3, each of them would be a request,
   * so the snapshot is downloaded to a temporary file, which serves the later reads. A local file lacks this method.
   */
  readonly expectScatteredReads?: () => Promise<void>
}

export interface ListedFile {
  readonly name: string
  /** Only S3 lists sizes. */
  readonly bytes?: number | undefined
}

/** Lets a store shorten a listing. A store may ignore these hints, and list every name. */
export interface ScanHints {
  /** The names that have this character after the prefix may be cut after it, and merged. */
  readonly delimiter?: string
  /** The names up to this one may be omitted. */
  readonly after?: string
}

export interface SnapshotStore {
  /** Stores all chunks under `name` atomically. Nothing is stored if the source or the store fails. */
  write(name: string, chunks: AsyncIterable<Buffer>): Promise<void>
  /** Stores `bytes` atomically and durably, unless the name exists. Returns false in that case. */
  create(name: string, bytes: Buffer): Promise<boolean>
  exists(name: string): Promise<boolean>
  /** The size in bytes, which is also known for an object in cold storage. */
  size(name: string): Promise<number>
  /** Throws if the snapshot does not exist. The caller must close the result. */
  open(name: string): Promise<StoredSnapshot>
  /** Reads a whole file into memory, with one request. */
  read(name: string): Promise<Buffer>
  /** Lists the names that start with `prefix`, in any order. The directory is `prefix` up to its last `/`. */
  list(prefix: string): Promise<readonly string[]>
  /** Like `list`, but yields one page at a time. */
  scan(prefix: string, hints?: ScanHints): AsyncIterable<readonly ListedFile[]>
  remove(name: string): Promise<void>
}

export const addressingStyles = ['auto', 'path', 'virtual'] as const

export const storeFlags = {
  's3-endpoint': text('URL of a non-AWS S3 service (or AWS_ENDPOINT_URL_S3, or the AWS profile)'),
  's3-region': text('Region of the bucket (or AWS_REGION, or the AWS profile)'),
  's3-addressing-style': {
    ...text(
      'Bucket addressing: path, virtual (in the host name), or auto (S3_ADDRESSING_STYLE, or else path with an endpoint)',
      'auto',
      {
        choices: addressingStyles,
      },
    ),
    parse: (given): (typeof addressingStyles)[number] => {
      const found = addressingStyles.find((style) => style === given)
      if (found === undefined) throw new Error(`want ${addressingStyles.join(', ')}`)
      return found
    },
  },
} as const satisfies FlagSpecs

export type StoreFlags = FlagValues<typeof storeFlags>

export const defaultStoreFlags: StoreFlags = { 's3-endpoint': '', 's3-region': '', 's3-addressing-style': 'auto' }

/** Help text about snapshot names, for commands that read or write snapshots. */
export const storeHelp = `A name may be s3://BUCKET/KEY. Credentials are resolved as in the AWS tools: AWS_ACCESS_KEY_ID and
AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or the role of the pod or instance.`

export function isS3(name: string): boolean {
  return name.startsWith('s3://')
}

/** The file system's and S3's error codes that concern one file, as opposed to the whole store. */
const objectFaults: Readonly<Record<string, 'missing' | 'unreadable'>> = {
  ENOENT: 'missing',
  NoSuchKey: 'missing',
  EIO: 'unreadable',
  EISDIR: 'unreadable',
  EACCES: 'unreadable',
  ELOOP: 'unreadable',
  // The object has moved to an archival storage class.
  InvalidObjectState: 'unreadable',
}

/** Classifies an error of a store. Returns undefined if the store as a whole may have failed. */
export function findObjectFault(error: unknown): 'missing' | 'unreadable' | undefined {
  const s3Code = error instanceof Error && error.cause instanceof Error ? error.cause.name : ''
  return objectFaults[errorCode(error) ?? s3Code]
}

/** True if the object cannot be read because it is in an archival storage class. */
export function isCold(error: unknown): boolean {
  return error instanceof Error && (error.name === 'InvalidObjectState' || isCold(error.cause))
}

/** True for a full disk, and for the errors with which S3 services report a full bucket. */
export function isOutOfSpace(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  return (
    /^(ENOSPC|EDQUOT)$|Quota|Storage(Full|Exceeded)|InsufficientStorage/.test(errorCode(error) ?? error.name) ||
    isOutOfSpace(error.cause)
  )
}

/** True if a local directory is full, read-only or missing. */
export function isUnusableDirectory(error: unknown): boolean {
  return /^(ENOSPC|EDQUOT|EROFS|EACCES|EPERM|ENOENT|ENOTDIR)$/.test(errorCode(error) ?? '')
}

/** True if the store forbids the request: a missing permission, Object Lock, or an immutable file. */
export function isDenied(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  const status = (error as { readonly $metadata?: { readonly httpStatusCode?: number } }).$metadata?.httpStatusCode
  if (status === undefined) return /^(EACCES|EPERM)$/.test(errorCode(error) ?? '') || isDenied(error.cause)
  // Services disagree about the status for a locked object.
  return (
    status === 403 || (status < 500 && /WORM|Object ?Lock|Retention|Immutable/i.test(`${error.name} ${error.message}`))
  )
}

/** Yields a snapshot's bytes in chunks. Each chunk is valid until the next is requested. */
export async function* readSnapshotChunks(snapshot: StoredSnapshot): AsyncGenerator<Buffer> {
  const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, snapshot.bytes))
  for (let at = 0; at < snapshot.bytes;) {
    const read = await snapshot.read(buffer, at)
    if (read === 0) throw new Error(`the snapshot ends after ${at} of ${snapshot.bytes} bytes`)
    at += read
    yield buffer.subarray(0, read)
  }
}

/** Yields a stored file in chunks that the reader may keep, as an upload does. */
export async function* copyChunks(store: SnapshotStore, name: string, signal: AbortSignal): AsyncGenerator<Buffer> {
  const file = await store.open(name)
  try {
    for await (const chunk of readSnapshotChunks(file)) {
      signal.throwIfAborted()
      yield Buffer.from(chunk)
    }
  } finally {
    await file.close()
  }
}

/** Returns, in hex, the SHA-256 of the first `databaseBytes` bytes and the bytes that follow them. */
export async function hashSnapshot(
  snapshot: StoredSnapshot,
  databaseBytes: number,
  signal?: AbortSignal,
  progress?: Progress,
): Promise<{ readonly digest: string; readonly trailer: string }> {
  const hash = createHash('sha256')
  let trailer = ''
  let at = 0
  for await (const chunk of readSnapshotChunks(snapshot)) {
    signal?.throwIfAborted()
    const split = Math.max(0, databaseBytes - at)
    hash.update(chunk.subarray(0, split))
    trailer += chunk.subarray(split).toString('hex')
    at += chunk.length
    progress?.add(chunk.length)
  }
  return { digest: hash.digest('hex'), trailer }
}

/** A snapshot as a local file, for random access. */
export interface LocalCopy extends AsyncDisposable {
  readonly path: string
  /** Set if the file at `path` is encrypted. Opens its plaintext. */
  readonly open?: () => Promise<SizedFile>
  /** True if the snapshot was intact when it was encrypted, so that decrypting it finds any damage. */
  readonly isAuthenticated?: boolean
}

/** Copies a snapshot to a temporary file, and shows the progress. */
export async function download(
  name: string,
  stored: StoredSnapshot,
  signal: AbortSignal | undefined,
): Promise<LocalCopy> {
  using progress = showProgress({ label: `fetching ${name}`, total: stored.bytes })
  async function* chunks(): AsyncGenerator<Buffer> {
    for await (const chunk of readSnapshotChunks(stored)) {
      signal?.throwIfAborted()
      yield chunk
      progress.add(chunk.length)
    }
  }
  return await writeTemporaryCopy(chunks())
}

/** Implements `expectScatteredReads` with a temporary copy, which closing the file deletes. */
export function withDownload(name: string, remote: SizedFile): StoredSnapshot {
  let source = remote
  let copy: LocalCopy | undefined
  return {
    bytes: remote.bytes,
    read: (buffer, at) => source.read(buffer, at),
    async expectScatteredReads() {
      if (copy !== undefined) return
      try {
        copy = await download(name, remote, undefined)
        source = await fileStore.open(copy.path)
      } catch (error) {
        // Without a usable temporary directory, the reads only take longer.
        if (!isUnusableDirectory(error)) throw error
      }
    },
    async close() {
      await source.close()
      await copy?.[Symbol.asyncDispose]()
    },
  }
}

/** Writes a snapshot to a private temporary file, which is deleted on disposal or if writing fails. */
export async function writeTemporaryCopy(chunks: AsyncIterable<Buffer>, parent = tmpdir()): Promise<LocalCopy> {
  const copy = await createTemporaryFile(parent)
  try {
    await writeFile(copy.path, chunks, { flag: 'r+' })
    return copy
  } catch (error) {
    await copy[Symbol.asyncDispose]()
    if (error instanceof Error && isOutOfSpace(error)) error.message += ` (in the temporary directory ${parent})`
    throw error
  }
}

/** Yields a snapshot from a member as the bytes of its file: the database, then its digest. */
export async function* snapshotFileChunks(
  snapshot: AsyncIterable<Buffer> & { readonly bytes: number | undefined; readonly digest: Buffer | undefined },
  progress?: Progress,
): AsyncGenerator<Buffer> {
  for await (const chunk of snapshot) {
    if (snapshot.bytes !== undefined) progress?.setTotal(snapshot.bytes)
    progress?.add(chunk.length)
    yield chunk
  }
  if (snapshot.digest !== undefined) yield snapshot.digest
}

async function writeAndSync(path: string, chunks: AsyncIterable<Buffer> | readonly Buffer[]): Promise<void> {
  const file = await open(path, 'w', 0o600)
  try {
    await writeFile(file, chunks)
    await file.sync()
  } finally {
    await file.close()
  }
}

/** The name is random, because several processes may write to one name at once. */
function newPartName(name: string): string {
  return `${name}.${randomBytes(6).toString('hex')}.part`
}

/** Returns the name that a partial file gets when it is complete. Stored files of releases up to 0.6 end only in `.part`. */
export function parsePartName(name: string): string | undefined {
  return /^(.+?)(?:\.[\da-f]{12})?\.part$/.exec(name)?.[1]
}

const pageNames = 1000

/** @param beforeRename gets the path of the complete file. If it fails, nothing is stored. */
export async function writeFileAtomically(
  name: string,
  chunks: AsyncIterable<Buffer>,
  beforeRename?: (part: string) => Promise<void>,
): Promise<void> {
  const part = newPartName(name)
  try {
    await writeAndSync(part, chunks)
    await beforeRename?.(part)
    await rename(part, name)
    await realFiles.syncDirectory(dirname(name))
  } catch (error) {
    await rm(part, { force: true })
    throw error
  }
}

/** Durably gives a file a second name, which must be unused. The file keeps its first name if the file system allows that. */
export async function addFileName(name: string, secondName: string): Promise<void> {
  await link(name, secondName).catch((error: unknown) => {
    if (errorCode(error) === 'EEXIST') throw error
    // Some file systems have no hard links, and Linux forbids one to another user's file.
    return rename(name, secondName)
  })
  await realFiles.syncDirectory(dirname(name))
}

export const fileStore: SnapshotStore = {
  write: (name, chunks) => writeFileAtomically(name, chunks),
  async create(name, bytes) {
    const part = newPartName(name)
    try {
      await writeAndSync(part, [bytes])
      // Unlike a rename, a link does not replace an existing file.
      await link(part, name)
      return true
    } catch (error) {
      if (errorCode(error) === 'EEXIST') return false
      throw error
    } finally {
      await rm(part, { force: true })
      await realFiles.syncDirectory(dirname(name))
    }
  },
  exists: async (name) => (await realFiles.stat(name)) !== undefined,
  size: async (name) => (await stat(name)).size,
  async open(name) {
    const file = await realFiles.open(name, { mode: 'read' })
    const { bytes = 0 } = (await realFiles.stat(name)) ?? {}
    return { bytes, read: (buffer, position) => file.read(buffer, position), close: () => file.close() }
  },
  read: (name) => readFile(name),
  list: (prefix) => collectNames(fileStore.scan(prefix)),
  async *scan(prefix) {
    const directory = prefix.slice(0, prefix.lastIndexOf('/') + 1)
    const start = prefix.slice(directory.length)
    const names = (await readdir(directory === '' ? '.' : directory)).filter((name) => name.startsWith(start))
    for (let at = 0; at < names.length; at += pageNames)
      yield names.slice(at, at + pageNames).map((name) => ({ name: directory + name }))
  },
  remove: (name) => rm(name),
}

export async function collectNames(pages: AsyncIterable<readonly ListedFile[]>): Promise<string[]> {
  const names: string[] = []
  for await (const page of pages) for (const { name } of page) names.push(name)
  return names
}
