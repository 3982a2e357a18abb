/** Names, lists and describes the snapshots of a series: those whose names differ only in `{time}`. */
import { errorMessage } from '../../base/error-message.ts'
import { digestBytes } from '../../client/snapshot.ts'
import { DecryptedFile, IdentityNeeded, readHead, unlock } from '../backup/age-file.ts'
import {
  findObjectFault,
  hashSnapshot,
  isCold,
  parsePartName,
  type SnapshotStore,
  type StoredSnapshot,
} from '../backup/snapshot-store.ts'
import { FingerprintInvalid, fingerprintSuffix, identifyFile, readFingerprint } from './fingerprint.ts'
import { type History, readHistory } from './history.ts'
import { originSuffix, readOriginFile, type SnapshotDescription } from './origin-file.ts'

export interface ListedSnapshot {
  readonly name: string
  readonly timeMs: number
}

/** Where a save stores its snapshot. */
export interface Destination {
  readonly store: SnapshotStore
  readonly signal: AbortSignal
  warn(message: string): void
}

const timePlaceholder = '{time}'

/** True if the last part of the name has `{time}`, and no earlier part has. */
export function isSeries(pattern: string): boolean {
  return pattern.indexOf(timePlaceholder) > pattern.lastIndexOf('/')
}

/** Replaces `{time}`, if the pattern has it, with a timestamp that sorts chronologically. */
export function nameSnapshot(pattern: string, timeMs: number): string {
  return pattern.replace(timePlaceholder, new Date(timeMs).toISOString().replace(/[-:]|\.\d+/g, ''))
}

/** True if the name could belong to a series. */
export function hasTime(name: string): boolean {
  return /\d{8}T\d{6}Z/.test(name)
}

/** Returns undefined for a name outside the series. */
function parseSnapshotTime(pattern: string, name: string): number | undefined {
  const parts = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z/.exec(name.slice(pattern.indexOf(timePlaceholder)))
  if (parts === null) return undefined
  const timeMs = Date.parse(`${parts.slice(1, 4).join('-')}T${parts.slice(4).join(':')}Z`)
  if (Number.isNaN(timeMs)) return undefined
  const plainName = nameSnapshot(pattern, timeMs).replace(/\.age$/, '')
  return name === plainName || name === `${plainName}.age` ? timeMs : undefined
}

async function listCandidates(store: SnapshotStore, pattern: string): Promise<readonly string[]> {
  if (!isSeries(pattern)) throw new Error(`${pattern} needs ${timePlaceholder} in the last part of the name`)
  return (await store.list(pattern.slice(0, pattern.indexOf(timePlaceholder)))).toSorted()
}

/** Lists a series, oldest first. A final `.age` is ignored, so a series continues when encryption is turned on or off. */
export async function listSnapshots(store: SnapshotStore, pattern: string): Promise<ListedSnapshot[]> {
  return (await listCandidates(store, pattern)).flatMap((name) => {
    const timeMs = parseSnapshotTime(pattern, name)
    return timeMs === undefined ? [] : [{ name, timeMs }]
  })
}

/** Lists the partial snapshots and fingerprints of a series, or of a single name. */
export async function listParts(store: SnapshotStore, pattern: string): Promise<string[]> {
  if (!isSeries(pattern)) {
    // Another program, such as a paused download, may own the name without a random part.
    return (await store.list(pattern)).filter((name) => parsePartName(name) === pattern && name !== `${pattern}.part`)
  }
  return (await listCandidates(store, pattern)).filter((name) => {
    const complete = parsePartName(name)
    const owner = complete?.endsWith(fingerprintSuffix) ? complete.slice(0, -fingerprintSuffix.length) : complete
    return owner !== undefined && parseSnapshotTime(pattern, owner) !== undefined
  })
}

/** Lists the fingerprints, complete or not, and the origin files of a series whose snapshots no longer exist. */
export async function listOrphanedFingerprints(store: SnapshotStore, pattern: string): Promise<string[]> {
  const names = new Set(await listCandidates(store, pattern))
  return [...names].filter((name) => {
    const complete = parsePartName(name) ?? name
    const suffix = [fingerprintSuffix, originSuffix].find((each) => complete.endsWith(each))
    const owner = suffix === undefined ? name : complete.slice(0, -suffix.length)
    return !names.has(owner) && parseSnapshotTime(pattern, owner) !== undefined
  })
}

/**
 * Describes a snapshot with a few reads, without verifying it. `identityFiles` are read only for an encrypted file
 * without a valid fingerprint, so success does not prove that they can decrypt the snapshot.
 * @throws IdentityNeeded if such a file cannot be decrypted; the error of a read or of a damaged file
 */
export async function describeSnapshot(
  store: SnapshotStore,
  name: string,
  identityFiles: readonly string[] = [],
): Promise<SnapshotDescription> {
  try {
    await using history = await openHistory(store, name, identityFiles)
    const { bytes, isEncrypted, revision, appliedIndex, memberIds, origin } = history
    return { bytes, isEncrypted, revision, appliedIndex, memberIds, origin }
  } catch (error) {
    const description = isCold(error) ? await readOriginFile(store, name) : undefined
    if (description === undefined) throw error
    return description
  }
}

/** Opens the history of a plain or an encrypted snapshot. Throws like `describeSnapshot`. */
export function openHistory(
  store: SnapshotStore,
  name: string,
  identityFiles: readonly string[],
  signal?: AbortSignal,
): Promise<History & SnapshotDescription> {
  const onRead = () => signal?.throwIfAborted()
  async function openEncrypted(stored: StoredSnapshot, head: Buffer): Promise<History> {
    try {
      const file = identifyFile(head, stored.bytes)
      const history = await openWith(store, name + fingerprintSuffix, (fingerprint) =>
        readFingerprint(fingerprint, file, onRead),
      )
      await stored.close()
      return history
    } catch (cause) {
      if (identityFiles.length > 0)
        return readHistory(new DecryptedFile(stored, await unlock(head, identityFiles)), onRead, stored)
      const isMissing = findObjectFault(cause) === 'missing'
      if (!isMissing && !(cause instanceof FingerprintInvalid)) throw cause
      const problem = isMissing ? `its ${fingerprintSuffix} file is missing` : errorMessage(cause)
      throw new IdentityNeeded(`the snapshot is encrypted, and ${problem}`, { cause })
    }
  }
  return openWith(store, name, async (stored) => {
    const head = await readHead(stored)
    const history = await (head === undefined ? readHistory(stored, onRead) : openEncrypted(stored, head))
    return { ...history, bytes: stored.bytes, isEncrypted: head !== undefined }
  })
}

/** True if an unencrypted snapshot matches its SHA-256. */
export async function isIntact({ store, signal }: Destination, name: string): Promise<boolean> {
  const file = await store.open(name)
  const { digest, trailer } = await hashSnapshot(file, file.bytes - digestBytes, signal).finally(() => file.close())
  return digest === trailer
}

/** Opens a file for `adopt`, whose result owns it. Closes the file if `adopt` fails. */
export async function openWith<T>(
  store: SnapshotStore,
  name: string,
  adopt: (stored: StoredSnapshot) => Promise<T>,
): Promise<T> {
  const stored = await store.open(name)
  try {
    return await adopt(stored)
  } catch (error) {
    await stored.close()
    throw error
  }
}
