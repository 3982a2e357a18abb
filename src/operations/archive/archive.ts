/**
 * The files of an archive, in a directory or under an S3 prefix.
 *
 * An archive is a series of generations. Each has a base, which is an ordinary snapshot, and a chain of segments with
 * the later changes. Segment 0 names the base and commits the generation.
 *
 * Invariants:
 *  1. A file never changes, and appears complete or not at all.
 *  2. A segment's name depends only on its position, and a segment is created only if it is absent. Of two archivers
 *     that append to one chain, only one succeeds. A store without conditional writes cannot guarantee this.
 *  3. A generation is sealed before the next is committed, so a lost last segment is detected in every generation
 *     except the newest.
 *  4. A generation is marked as being deleted before its files are removed, so an interrupted deletion is not mistaken
 *     for damage.
 */
import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import type { Decrypter } from 'age-encryption'
import { errorMessage } from '../../base/error-message.ts'
import { badArguments } from '../../platform/command-line/failure.ts'
import { errorCode } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { IdentityNeeded } from '../backup/age-file.ts'
import { readIdentities } from '../backup/age-keys.ts'
import { openSnapshotStore } from '../backup/open-store.ts'
import {
  findObjectFault,
  isS3,
  type ListedFile,
  readSnapshotChunks,
  type ScanHints,
  type SnapshotStore,
  type StoreFlags,
} from '../backup/snapshot-store.ts'
import { decrypt } from './encryption.ts'
import { decodeSegment, type Segment, type SegmentHeader } from './segment.ts'

export interface Generation {
  readonly id: number
  /** The numbers of the segments that are present, in ascending order. */
  readonly segments: readonly number[]
  /** The stored size of each of `segments`, if the store lists sizes. */
  readonly sizes?: readonly number[]
}

/** All files whose names begin with one ID. The ID 0 stands for the files that belong to no generation. */
export interface GenerationFiles extends Generation {
  /** The files that are not segments. */
  readonly otherNames: readonly string[]
}

export interface Listing {
  /** In ascending order. Omits generations that are uncommitted or are being deleted. */
  readonly generations: readonly Generation[]
  /** The names of the files that are not segments, without the archive's location. */
  readonly names: readonly string[]
}

/** A file of the archive is missing or has the wrong content. */
export class ArchiveDamaged extends Error {
  override readonly name: string = 'ArchiveDamaged'
  /** Without the archive's location. */
  readonly file: string

  constructor(file: string, message: string, options?: ErrorOptions) {
    super(message, options)
    this.file = file
  }

  /** 0 if the file belongs to no generation. */
  get generation(): number {
    return parseFileName(this.file)?.generation ?? 0
  }
}

/**
 * The store failed to return a file, possibly only for the moment. A reader treats the file as damaged, so that it does
 * not block other points. The archiver tries again later instead.
 */
export class StoreUnavailable extends ArchiveDamaged {
  override readonly name = 'StoreUnavailable'
}

const pad = (number: number): string => String(number).padStart(8, '0')

export const generationPrefix = (generation: number): string => `${pad(generation)}-`
export const segmentName = (generation: number, number: number): string => `${pad(generation)}-${pad(number)}.seg`
export const deletionMarkerName = (generation: number): string => `${pad(generation)}-deleting`
/** Asks the archiver to start that generation now. */
export const baseRequestName = (generation: number): string => `${pad(generation)}-requested`

/** The name is random, because a base is written before the archiver knows if it can commit that generation. */
export function newBaseName(generation: number, isEncrypted: boolean): string {
  return `${pad(generation)}-base-${randomBytes(6).toString('hex')}.snap${isEncrypted ? '.age' : ''}`
}

const fileNamePattern =
  /^(\d{8})-(?:(\d{8})\.seg|(?:\d{8}\.seg|base-[0-9a-f]+\.snap(?:\.age)?|deleting|requested)(?:(?:\.[0-9a-f]+)?\.part)?)$/

/** Classifies a file name. Returns undefined for a file that the archiver did not create. */
export function parseFileName(
  name: string,
): { readonly generation: number; readonly segment: number | undefined } | undefined {
  const match = fileNamePattern.exec(name)
  if (match === null) return undefined
  return { generation: Number(match[1]), segment: match[2] === undefined ? undefined : Number(match[2]) }
}

/** Returns the ID with which a name begins, or 0. */
function parseId(name: string): number {
  return Number(/^\d{8}(?=-)/.exec(name)?.[0] ?? 0)
}

export function toListing(files: readonly GenerationFiles[]): Listing {
  const generations = files.flatMap(({ otherNames, ...generation }) =>
    generation.segments.length === 0 || otherNames.includes(deletionMarkerName(generation.id)) ? [] : [generation],
  )
  return { generations, names: files.flatMap(({ otherNames }) => otherNames).sort() }
}

/** A store may list names in any order. Omits the sizes unless every segment has one. */
function sortFiles({ id, segments, sizes, otherNames }: Required<GenerationFiles>): GenerationFiles {
  const order = [...segments.keys()].sort((a, b) => (segments[a] ?? 0) - (segments[b] ?? 0))
  const reorder = (values: readonly number[]): number[] => order.map((index) => values[index] ?? 0)
  const sorted = { id, segments: reorder(segments), otherNames: otherNames.toSorted() }
  return sizes.length === segments.length ? { ...sorted, sizes: reorder(sizes) } : sorted
}

export class Archive {
  /** Ends with a slash. */
  readonly location: string
  readonly store: SnapshotStore
  /** False if `checkStore` has found that the store cannot create a file only if it is absent. */
  hasConditionalWrites = true
  readonly #identities: Decrypter | undefined

  private constructor(location: string, store: SnapshotStore, identities: Decrypter | undefined) {
    this.location = location
    this.store = store
    this.#identities = identities
  }

  /**
   * @param given `s3://BUCKET/PREFIX`, `file:DIRECTORY`, or a directory
   * @param identityFiles the files with the private keys of an encrypted archive
   */
  static async open(
    given: string,
    flags: StoreFlags,
    environment: NodeJS.ProcessEnv,
    identityFiles: readonly string[] = [],
  ): Promise<Archive> {
    const path = given.startsWith('file:///') ? fileURLToPath(given) : given.replace(/^file:(?!\/\/)/, '')
    if (path === '' || (/^[a-z][a-z0-9+.-]*:\/\//i.test(path) && !/^s3:\/\/[^/]/.test(path))) {
      throw badArguments(`${JSON.stringify(given)} is not an archive: write s3://BUCKET/PREFIX or file:DIRECTORY`)
    }
    const location = path.endsWith('/') ? path : `${path}/`
    const store = await openSnapshotStore(location + segmentName(0, 0), flags, environment)
    return new Archive(location, store, await readIdentities(identityFiles))
  }

  subdirectory(name: string): Archive {
    return new Archive(`${this.location}${name}/`, this.store, this.#identities)
  }

  get isRemote(): boolean {
    return isS3(this.location)
  }

  async createDirectory(): Promise<void> {
    if (!this.isRemote) await realFiles.makeDirectory(this.location)
  }

  /** Lists every file, which takes many requests in an old archive. An `Inventory` lists only what is needed. */
  async list(): Promise<Listing> {
    return toListing(await this.listFiles())
  }

  /**
   * Lists the files whose names start with `prefix`, in ascending order. Omits the contents of subdirectories.
   * @param after the store may omit the names up to this one
   */
  async listFiles(prefix = '', after?: string): Promise<GenerationFiles[]> {
    const groups = new Map<number, { id: number; segments: number[]; sizes: number[]; otherNames: string[] }>()
    const hints = { delimiter: '/', ...(after !== undefined && { after: this.location + after }) }
    for await (const page of this.#scan(prefix, hints)) {
      for (const { name, bytes } of page) {
        if (name.includes('/')) continue
        const { generation: id = parseId(name), segment } = parseFileName(name) ?? {}
        const group = groups.get(id) ?? { id, segments: [], sizes: [], otherNames: [] }
        groups.set(id, group)
        if (segment === undefined) group.otherNames.push(name)
        else {
          group.segments.push(segment)
          if (bytes !== undefined) group.sizes.push(bytes)
        }
      }
    }
    return [...groups.values()].map(sortFiles).sort((a, b) => a.id - b.id)
  }

  /**
   * Lists the IDs that have files, in any order.
   *
   * With the delimiter `-`, S3 returns one name for each generation. SeaweedFS ends such a listing after 1,000 files, and reports it
   * as complete. An ordinary listing must therefore confirm that no ID follows. If one does, that listing skips ahead again.
   */
  async listIds(): Promise<number[]> {
    const ids = new Set<number>()
    let highest = 0
    const add = (page: readonly ListedFile[]): void => {
      for (const id of page.map(({ name }) => parseId(name))) {
        if (id > 0) ids.add(id)
        highest = Math.max(highest, id)
      }
    }
    const confirmEnd = async (last: number): Promise<boolean> => {
      const after = `${generationPrefix(last)}z`
      let maySkip = true
      for await (const page of this.#scan('', { delimiter: '/', after: this.location + after })) {
        add(page)
        maySkip &&= page.every(({ name }) => name > after)
        if (maySkip && highest > last) return false
      }
      return true
    }
    for await (const page of this.#scan('', { delimiter: '-' })) add(page)
    while (!(await confirmEnd(highest)));
    return [...ids]
  }

  /** Lists the files and subdirectories whose names start with `prefix`, in ascending order. */
  async listEntries(prefix: string): Promise<string[]> {
    const found = new Set<string>()
    for await (const page of this.#scan(prefix, { delimiter: '/' }))
      for (const { name } of page) found.add(name.replace(/\/.*/, ''))
    return [...found].sort()
  }

  async *#scan(prefix: string, hints: ScanHints): AsyncGenerator<readonly ListedFile[]> {
    try {
      for await (const page of this.store.scan(this.location + prefix, hints))
        yield page.map(({ name, bytes }) => ({ name: name.slice(this.location.length), bytes }))
    } catch (cause) {
      const problem = errorCode(cause) === 'ENOENT' ? 'no such directory' : errorMessage(cause)
      throw new Error(`cannot list ${this.location}: ${problem}`, { cause })
    }
  }

  exists(name: string): Promise<boolean> {
    return this.store.exists(this.location + name)
  }

  /** Stores a small file, replacing any file of that name. */
  write(name: string, bytes: Buffer): Promise<void> {
    return this.store.write(this.location + name, Readable.from([bytes]))
  }

  /** Stores a file unless its name exists. Returns false in that case. */
  async create(name: string, bytes: Buffer): Promise<boolean> {
    if (this.hasConditionalWrites) return this.store.create(this.location + name, bytes)
    if (await this.exists(name)) return false
    await this.write(name, bytes)
    return true
  }

  /** Succeeds if the file does not exist, because the archiver and `archive prune` may delete the same files. */
  async remove(name: string): Promise<void> {
    await this.store.remove(this.location + name).catch((error: unknown) => {
      if (findObjectFault(error) !== 'missing') throw error
    })
  }

  /** @throws ArchiveDamaged if the file cannot be read */
  read(name: string): Promise<Buffer> {
    return this.store.read(this.location + name).catch((cause: unknown) => this.#failRead(name, cause))
  }

  /**
   * Yields a file's chunks with their offset and the file's size. Each chunk is valid until the next is requested.
   * @throws ArchiveDamaged if the file cannot be read
   */
  async *readChunks(name: string): AsyncGenerator<{ chunk: Buffer; at: number; bytes: number }> {
    try {
      const file = await this.store.open(this.location + name)
      try {
        let at = 0
        for await (const chunk of readSnapshotChunks(file)) {
          yield { chunk, at, bytes: file.bytes }
          at += chunk.length
        }
      } finally {
        await file.close()
      }
    } catch (cause) {
      this.#failRead(name, cause)
    }
  }

  #failRead(name: string, cause: unknown): never {
    const fault = findObjectFault(cause)
    const problem = fault === 'missing' ? 'is missing' : `cannot be read: ${errorMessage(cause)}`
    if (fault !== undefined) throw this.damageError(name, problem, cause)
    throw new StoreUnavailable(name, `${this.location}${name} ${problem}`, { cause })
  }

  /** @throws ArchiveDamaged if the segment is missing or damaged. Its `records` also throws IdentityNeeded. */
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
      segment = decodeSegment(bytes, (header) => this.#decrypt(header, bytes))
    } catch (cause) {
      throw this.damageError(name, errorMessage(cause), cause)
    }
    const original = segmentName(segment.header.generation, segment.header.number)
    if (original !== name) throw this.damageError(name, `is a duplicate of ${original}`)
    const rethrow = (cause: unknown): never => {
      if (cause instanceof IdentityNeeded) throw cause
      throw this.damageError(name, `cannot be decoded: ${errorMessage(cause)}`, cause)
    }
    return { ...segment, records: () => segment.records().catch(rethrow) }
  }

  get hasIdentities(): boolean {
    return this.#identities !== undefined
  }

  /** @throws IdentityNeeded if the archive was opened without identities */
  identitiesFor(header: SegmentHeader): Decrypter {
    if (this.#identities === undefined) throw this.#identityError(header, 'no identity was given')
    return this.#identities
  }

  async #decrypt(header: SegmentHeader, bytes: Buffer): Promise<Buffer> {
    const plain = await decrypt(this.identitiesFor(header), bytes)
    if (plain === undefined) throw this.#identityError(header, 'none of the given identities matches')
    return plain
  }

  #identityError({ generation, recipients = [] }: SegmentHeader, problem: string): IdentityNeeded {
    return new IdentityNeeded(
      `generation ${generation} of ${this.location} is encrypted, and ${problem}: ` +
        `give the file with the private key of ${recipients.join(' or ')} as --identity (on a member, --restore-identity-file)`,
    )
  }

  damageError(name: string, problem: string, cause?: unknown): ArchiveDamaged {
    return new ArchiveDamaged(name, `${this.location}${name} ${problem}`, { cause })
  }
}
