/**
 * Reads only as much of a branch as its caller asks for.
 *
 * S3 lists 1,000 names for each request, and an archive gains 8,640 a day. An inventory of a bucket therefore starts with the IDs
 * of the generations, and lists a generation's files on demand. A directory can only be read whole, so it is listed once.
 */
import {
  type Archive,
  ArchiveDamaged,
  deletionMarkerName,
  type Generation,
  type GenerationFiles,
  generationPrefix,
  toListing,
} from './archive.ts'
import { type Extents, readExtent, readExtents, readHeader } from './chain.ts'
import type { SegmentHeader } from './segment.ts'

export class Inventory {
  readonly archive: Archive
  /** In ascending order. Includes the generations that are uncommitted or are being deleted. */
  readonly ids: readonly number[]
  readonly #whole: ReadonlyMap<number, GenerationFiles> | undefined
  readonly #otherNames = new Map<number, readonly string[]>()
  readonly #draw = Math.random()
  #headers = { first: new Map<number, SegmentHeader>(), last: new Map<number, SegmentHeader>() }
  #hasEarlierHeaders = false

  private constructor(archive: Archive, ids: readonly number[], whole?: ReadonlyMap<number, GenerationFiles>) {
    this.archive = archive
    this.ids = ids.filter((id) => id > 0).sort((a, b) => a - b)
    this.#whole = whole
  }

  static async take(archive: Archive): Promise<Inventory> {
    return archive.isRemote ? new Inventory(archive, await archive.listIds()) : Inventory.takeWhole(archive)
  }

  /** Lists every file at once. */
  static async takeWhole(archive: Archive): Promise<Inventory> {
    const whole = new Map((await archive.listFiles()).map((files) => [files.id, files]))
    return new Inventory(archive, [...whole.keys()], whole)
  }

  /** Lists the branch again. The headers that were read stay known until a generation is added or deleted. */
  async refresh(): Promise<Inventory> {
    const next = await Inventory.take(this.archive)
    next.#hasEarlierHeaders = String(next.ids) === String(this.ids)
    if (next.#hasEarlierHeaders) next.#headers = this.#headers
    return next
  }

  /** Discards the headers that `refresh` has carried over. Returns false if it has carried none. */
  forgetEarlierHeaders(): boolean {
    if (!this.#hasEarlierHeaders) return false
    this.#hasEarlierHeaders = false
    this.#headers = { first: new Map(), last: new Map() }
    return true
  }

  /**
   * The generations to search for leftovers. Deletions are interrupted at the old end, and bases at the new end. One more
   * is drawn at random, so that every generation has its turn, however often the archiver restarts.
   */
  get idsToSweep(): readonly number[] {
    const { ids } = this
    if (this.#whole !== undefined) return ids
    const drawn = Math.floor(this.#draw * ids.length)
    return ids.filter((_, index) => index === 0 || index >= ids.length - 2 || index === drawn)
  }

  async listFiles(id: number): Promise<GenerationFiles> {
    const [files] = this.#whole ? [this.#whole.get(id)] : await this.archive.listFiles(generationPrefix(id))
    return files ?? { id, segments: [], otherNames: [] }
  }

  /** Omits the generations that are uncommitted or are being deleted. */
  async *listNewestFirst(oldestId = 0): AsyncGenerator<Generation, undefined> {
    for (const id of this.ids.toReversed()) if (id >= oldestId) yield* toListing([await this.listFiles(id)]).generations
  }

  async findNewestGeneration(): Promise<Generation | undefined> {
    return (await this.listNewestFirst().next()).value
  }

  /** Lists the bases and the markers of a generation with one request. Their names sort after those of the segments. */
  async listOtherNames(id: number): Promise<readonly string[]> {
    const known = this.#whole?.get(id)?.otherNames ?? this.#otherNames.get(id)
    if (known !== undefined) return known
    const prefix = generationPrefix(id)
    const names = (await this.archive.listFiles(prefix, `${prefix}a`)).flatMap(({ otherNames }) => otherNames)
    this.#otherNames.set(id, names)
    return names
  }

  async isBeingDeleted(id: number): Promise<boolean> {
    return (await this.listOtherNames(id)).includes(deletionMarkerName(id))
  }

  /** Finds the interrupted deletions among `idsToSweep` and the generations that have been read. */
  async findInterruptedDeletions(): Promise<number[]> {
    const ids: number[] = []
    for (const id of new Set([...this.idsToSweep, ...this.#otherNames.keys()]))
      if (await this.isBeingDeleted(id)) ids.push(id)
    return ids
  }

  /** Returns the header of segment 0, or the reason why the generation has no usable one. */
  async readFirst(id: number): Promise<SegmentHeader | ArchiveDamaged> {
    const known = this.#headers.first.get(id)
    if (known !== undefined) return known
    if (await this.isBeingDeleted(id)) return this.archive.damageError(deletionMarkerName(id), 'marks a deletion')
    const first = await readHeader(this.archive, { id, segments: [0] }, 0)
    if (!(first instanceof ArchiveDamaged)) this.#headers.first.set(id, first)
    return first
  }

  /** Yields the header of each usable segment 0. */
  async *readFirsts(order: 'oldest first' | 'newest first'): AsyncGenerator<SegmentHeader, undefined> {
    for (const id of order === 'oldest first' ? this.ids : this.ids.toReversed()) {
      const first = await this.readFirst(id)
      if (!(first instanceof ArchiveDamaged)) yield first
    }
  }

  /** Returns the last readable header of the generation that begins with `first`. This lists its segments. */
  async readLast(first: SegmentHeader): Promise<SegmentHeader> {
    const known = this.#headers.last.get(first.generation)
    if (known !== undefined) return known
    const files = await this.listFiles(first.generation)
    const { last } = files.segments.length === 0 ? { last: first } : await readExtent(this.archive, files, first)
    if (last.sealed) this.#headers.last.set(first.generation, last)
    return last
  }

  /** Like `readExtents`, but omits the generations before the newest one whose first segment is intact. */
  async readNewestExtents(): Promise<Extents> {
    const { value: newest } = await this.readFirsts('newest first').next()
    return this.readExtents(this.ids.filter((id) => id >= (newest?.generation ?? 0)))
  }

  async readExtents(ids: readonly number[]): Promise<Extents> {
    const files: GenerationFiles[] = []
    for (const id of ids) files.push(await this.listFiles(id))
    return readExtents(this.archive, toListing(files))
  }
}

/** Carries the inventory of each branch from one round of retention to the next. */
export class Inventories {
  readonly #byLocation = new Map<string, Inventory>()

  async refresh(archive: Archive): Promise<Inventory> {
    const inventory = await (this.#byLocation.get(archive.location)?.refresh() ?? Inventory.take(archive))
    this.#byLocation.set(archive.location, inventory)
    return inventory
  }
}
