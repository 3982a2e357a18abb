/**
 * The files of an archive, in a directory or under an S3 prefix.
 *
 * An archive is a series of generations. Each has a base, which is an ordinary snapshot, and a chain of segments with
 * the later changes. Segment 0 names the base and commits the generation.
 *
 * Invariants:
 *  1. A file never changes, and appears complete or not at all.
 *  2. A segment's name depends only on its position, and a segment is created only if it is absent. Of two archivers
 *     that append to one chain, only one succeeds.
 *  3. A generation is sealed before the next is committed, so a lost last segment is detected in every generation
 *     except the newest.
 *  4. A generation is marked as being deleted before its files are removed, so an interrupted deletion is not mistaken
 *     for damage.
 */
import { randomBytes } from 'node:crypto'
import { fileURLToPath } from 'node:url'
import { errorMessage } from '../../base/error-message.ts'
import { errorCode } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import {
  isS3,
  type LocalCopy,
  openLocalCopy,
  openSnapshotStore,
  type SnapshotStore,
  type StoreFlags,
} from '../backup/snapshot-store.ts'
import { badArguments } from '../command-line/failure.ts'
import { decodeSegment, type Segment } from './segment.ts'

export interface Generation {
  readonly id: number
  /** The numbers of the segments that are present, in ascending order. */
  readonly segments: readonly number[]
}

export interface Listing {
  /** In ascending order. Omits generations that are uncommitted or are being deleted. */
  readonly generations: readonly Generation[]
  /** All file names, without the archive's location. */
  readonly names: readonly string[]
}

/** A file of the archive is missing or has the wrong content. */
export class ArchiveDamaged extends Error {
  override readonly name = 'ArchiveDamaged'
}

const pad = (number: number): string => String(number).padStart(8, '0')

export const segmentName = (generation: number, number: number): string => `${pad(generation)}-${pad(number)}.seg`
export const deletionMarkerName = (generation: number): string => `${pad(generation)}-deleting`

/** The name is random, because a base is written before the archiver knows if it can commit that generation. */
export function newBaseName(generation: number): string {
  return `${pad(generation)}-base-${randomBytes(6).toString('hex')}.snap`
}

/** Classifies a file name. Returns undefined for a file that the archiver did not create. */
export function parseFileName(
  name: string,
): { readonly generation: number; readonly segment: number | undefined } | undefined {
  const match =
    /^(\d{8})-(?:(\d{8})\.seg|(?:\d{8}\.seg|base-[0-9a-f]+\.snap|deleting)(?:(?:\.[0-9a-f]+)?\.part)?)$/.exec(name)
  if (match === null) return undefined
  return { generation: Number(match[1]), segment: match[2] === undefined ? undefined : Number(match[2]) }
}

export class Archive {
  /** Ends with a slash. */
  readonly location: string
  readonly store: SnapshotStore
  readonly #flags: StoreFlags
  readonly #environment: NodeJS.ProcessEnv

  private constructor(location: string, store: SnapshotStore, flags: StoreFlags, environment: NodeJS.ProcessEnv) {
    this.location = location
    this.store = store
    this.#flags = flags
    this.#environment = environment
  }

  /** @param given `s3://BUCKET/PREFIX`, `file:DIRECTORY`, or a directory */
  static async open(given: string, flags: StoreFlags, environment: NodeJS.ProcessEnv): Promise<Archive> {
    const path = given.startsWith('file:///') ? fileURLToPath(given) : given.replace(/^file:(?!\/\/)/, '')
    if (path === '' || (/^[a-z][a-z0-9+.-]*:\/\//i.test(path) && !/^s3:\/\/[^/]/.test(path))) {
      throw badArguments(`${JSON.stringify(given)} is not an archive: write s3://BUCKET/PREFIX or file:DIRECTORY`)
    }
    const location = path.endsWith('/') ? path : `${path}/`
    const store = await openSnapshotStore(location + segmentName(0, 0), flags, environment)
    return new Archive(location, store, flags, environment)
  }

  get isRemote(): boolean {
    return isS3(this.location)
  }

  async createDirectory(): Promise<void> {
    if (!this.isRemote) await realFiles.makeDirectory(this.location)
  }

  async list(): Promise<Listing> {
    const paths = await this.store.list(this.location).catch((cause: unknown) => {
      const problem = errorCode(cause) === 'ENOENT' ? 'no such directory' : errorMessage(cause)
      throw new Error(`cannot list ${this.location}: ${problem}`, { cause })
    })
    const names = paths.map((path) => path.slice(this.location.length)).sort()
    const segments = new Map<number, number[]>()
    for (const name of names) {
      const { generation = 0, segment } = parseFileName(name) ?? {}
      if (segment === undefined) continue
      const numbers = segments.get(generation) ?? []
      segments.set(generation, numbers)
      numbers.push(segment)
    }
    const present = new Set(names)
    const generations = [...segments].map(([id, numbers]) => ({ id, segments: numbers }))
    return { generations: generations.filter(({ id }) => !present.has(deletionMarkerName(id))), names }
  }

  exists(name: string): Promise<boolean> {
    return this.store.exists(this.location + name)
  }

  async read(name: string): Promise<Buffer> {
    const file = await this.store.open(this.location + name)
    try {
      const bytes = Buffer.allocUnsafe(file.bytes)
      return bytes.subarray(0, await file.read(bytes, 0))
    } finally {
      await file.close()
    }
  }

  /** @throws ArchiveDamaged if the segment is missing or damaged; Error if the store fails */
  async readSegment(
    generation: Generation,
    number: number,
    read = (name: string) => this.read(name),
  ): Promise<Segment> {
    const name = segmentName(generation.id, number)
    if (generation.segments[number] !== number && !generation.segments.includes(number))
      throw this.damageError(name, 'is missing')
    const bytes = await read(name)
    let segment: Segment
    try {
      segment = decodeSegment(bytes)
    } catch (cause) {
      throw this.damageError(name, errorMessage(cause), cause)
    }
    const original = segmentName(segment.header.generation, segment.header.number)
    if (original !== name) throw this.damageError(name, `is a duplicate of ${original}`)
    return segment
  }

  /** Returns a base as a local file, downloading it if necessary. */
  fetchBase(name: string, signal?: AbortSignal): Promise<LocalCopy> {
    return openLocalCopy(this.location + name, this.#flags, this.#environment, signal)
  }

  damageError(name: string, problem: string, cause?: unknown): ArchiveDamaged {
    return new ArchiveDamaged(`${this.location}${name} ${problem}`, { cause })
  }
}
