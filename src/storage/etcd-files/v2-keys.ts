/**
 * Finds the keys that clients wrote with etcd's v2 API. They are not in etcd's database, so no import and no snapshot has them.
 *
 * etcd keeps its v2 store in memory, and recovers it from the newest `.snap` file and the later entries of the WAL. This module does
 * the same, but does not model the store's modification indexes or its directories. If a request's outcome depends on them, the key
 * counts as present, so the result may have a key too many but never lacks one.
 */

import { join } from 'node:path'
import { crc32c } from '../../base/crc32c.ts'
import { RaftSnapshot, SnapFile, V2Request, type WalEntry } from '../../generated/keelson/etcd_files.ts'
import { DecodeError } from '../../generated/runtime/codec.ts'
import type { Files } from '../../platform/io/files.ts'
import { readEtcdEntries } from './etcd-wal.ts'

/** The clients' keys. `/0` holds etcd's members and version, and `/2` the users of the v2 API. */
const keysRoot = '/1'
const keysShownMax = 3

/** A v2 request starts with its ID and its method. Field 2 of a v3 request is never text. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: protobuf tags
const v2RequestHead = /^\x08[\x80-\xff]*[\x00-\x7f]\x12.(PUT|POST|DELETE|SYNC)/s
const v2RequestHeadBytes = 20

interface V2Key {
  /** Undefined if a condition that cannot be evaluated decides the value. */
  readonly value: string | undefined
  readonly expiresMs: number
}

type LoggedRequest = Pick<WalEntry, 'index' | 'data'>

/** A node of the store, as etcd writes it in JSON. Only a directory has children. */
interface StoredNode {
  readonly Path: string
  readonly Value: string
  readonly ExpireTime: string
  readonly Children: Readonly<Record<string, StoredNode>> | null
}

/**
 * Returns the keys as clients name them, sorted.
 * @param snapDirectory the directory of the database and the `.snap` files
 * @param log the paths of the WAL files, oldest first
 * @throws Error if the log is damaged
 */
export async function findV2Keys(files: Files, snapDirectory: string, log: readonly string[]): Promise<string[]> {
  const finder = await V2KeyFinder.open(files, snapDirectory)
  for await (const entry of readEtcdEntries(files, log)) finder.onEntry(entry)
  return finder.result()
}

/** `findV2Keys` for a caller that reads the log itself. */
export class V2KeyFinder {
  readonly #snapshot: RaftSnapshot | undefined
  readonly #requests: LoggedRequest[] = []

  private constructor(snapshot: RaftSnapshot | undefined) {
    this.#snapshot = snapshot
  }

  static async open(files: Files, snapDirectory: string): Promise<V2KeyFinder> {
    return new V2KeyFinder(await readNewestSnapshot(files, snapDirectory))
  }

  onEntry({ index, type, data }: WalEntry): void {
    // A new leader may have overwritten the tail of the log.
    while ((this.#requests.at(-1)?.index ?? -1) >= index) this.#requests.pop()
    const isNew = type === 0 && index > (this.#snapshot?.metadata?.index ?? 0)
    // The copy releases the WAL file's buffer.
    if (isNew && v2RequestHead.test(data.toString('latin1', 0, v2RequestHeadBytes)))
      this.#requests.push({ index, data: Buffer.from(data) })
  }

  result(): string[] {
    return replay(this.#snapshot, this.#requests)
  }
}

function replay(snapshot: RaftSnapshot | undefined, requests: readonly LoggedRequest[]): string[] {
  const keys = new Map<string, V2Key>()
  if (snapshot !== undefined && snapshot.data.length > 0) {
    const { Root } = JSON.parse(snapshot.data.toString()) as { Root: StoredNode }
    addStoredKeys(keys, Root)
  }
  // The leader expires keys by logging its time.
  let expiredUntilMs = 0
  for (const { index, data } of requests) {
    const request = V2Request.decode(data)
    const path = request.path.toString().replace(/\/$/, '')
    if (request.method === 'SYNC') expiredUntilMs = toMs(request.time)
    else if (request.method === 'DELETE') applyDelete(keys, path, request)
    // etcd names the key of a POST after its modification index.
    else if (!request.dir)
      applyPut(keys, request.method === 'POST' ? `${path}/(key added at log index ${index})` : path, request)
  }
  return [...keys]
    .filter(([path, { expiresMs }]) => path.startsWith(`${keysRoot}/`) && expiresMs > expiredUntilMs)
    .map(([path]) => path.slice(keysRoot.length))
    .sort()
}

/** Returns the start of an error or a warning, which the caller continues with its own remedy. */
export function describeV2Keys(keys: readonly string[]): string {
  const shown = keys.slice(0, keysShownMax).map((key) => JSON.stringify(key))
  const more = keys.length > keysShownMax ? ` and ${keys.length - keysShownMax} more` : ''
  return `etcd has keys of the v2 API (${shown.join(', ')}${more}), which Keelson neither imports nor serves`
}

/** Like etcd, skips a damaged file in favor of an older one. */
async function readNewestSnapshot(files: Files, directory: string): Promise<RaftSnapshot | undefined> {
  const names = (await files.list(directory)).filter((name) => name.endsWith('.snap'))
  for (const name of names.sort().reverse()) {
    const snapshot = decodeSnapFile(await files.readFile(join(directory, name)))
    if (snapshot !== undefined) return snapshot
  }
  return undefined
}

function decodeSnapFile(bytes: Buffer): RaftSnapshot | undefined {
  let file: SnapFile
  try {
    file = SnapFile.decode(bytes)
  } catch (error) {
    // A truncated file is as damaged as one with a wrong checksum.
    if (error instanceof DecodeError) return undefined
    throw error
  }
  return file.data.length > 0 && crc32c(file.data) === file.crc ? RaftSnapshot.decode(file.data) : undefined
}

function addStoredKeys(keys: Map<string, V2Key>, { Path, Value, ExpireTime, Children }: StoredNode): void {
  // A key without a TTL has Go's zero time, the year 1.
  const expiresMs = Date.parse(ExpireTime)
  if (Children === null) keys.set(Path, { value: Value, expiresMs: expiresMs > 0 ? expiresMs : Infinity })
  else for (const child of Object.values(Children)) addStoredKeys(keys, child)
}

function applyPut(keys: Map<string, V2Key>, path: string, request: V2Request): void {
  const { prevExist, refresh, expiration } = request
  const value = request.val.toString()
  const expiresMs = expiration === 0n ? Infinity : toMs(expiration)
  const old = keys.get(path)
  if (old === undefined) {
    const mustExist = prevExist.length > 0 ? prevExist[0] === 1 : hasComparison(request)
    if (!mustExist) keys.set(path, { value, expiresMs })
  } else if (hasComparison(request) || prevExist.length > 0 || refresh) {
    // The request may have failed.
    const isUnchanged = refresh || old.value === value
    keys.set(path, { value: isUnchanged ? old.value : undefined, expiresMs: Math.max(old.expiresMs, expiresMs) })
  } else keys.set(path, { value, expiresMs })
}

function applyDelete(keys: Map<string, V2Key>, path: string, request: V2Request): void {
  if (hasComparison(request)) {
    if (request.prevIndex === 0n && request.prevValue.toString() === keys.get(path)?.value) keys.delete(path)
    return
  }
  // etcd rejects the deletion of the root.
  if (keys.delete(path) || !request.recursive || path === keysRoot) return
  for (const each of keys.keys()) if (each.startsWith(`${path}/`)) keys.delete(each)
}

function hasComparison({ prevIndex, prevValue }: V2Request): boolean {
  return prevIndex > 0n || prevValue.length > 0
}

function toMs(nanoseconds: bigint): number {
  return Number(nanoseconds / 1_000_000n)
}
