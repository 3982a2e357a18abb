/**
 * A checkpoint file next to an engine's rows. It holds data derived from the rows, so that startup need not read them
 * all to rebuild it. The rows remain authoritative: a checkpoint that is missing, corrupt or from another engine only
 * costs time.
 *
 *   "keelson kept copy 1\n"
 *   block | length u32le | bytes | crc32c u32le |
 *   end   | 0 u32le              | crc32c u32le |
 *
 * Each checksum covers the file up to that point, so a lost, duplicated or reordered block is detected just like a
 * flipped bit. The first block identifies the engine, so a file copied from another engine is ignored.
 */
import { join } from 'node:path'
import { crc32c } from '../../base/crc32c.ts'
import { errorMessage, toError } from '../../base/error-message.ts'
import { errorCode, type Files, type OpenFile } from '../../platform/io/files.ts'

const fileHeader = Buffer.from('keelson kept copy 1\n')
const lengthBytes = 4
const crcBytes = 4
/** The size of one read. The event loop runs between reads, which lets concurrent work advance. */
const readBytes = 1 << 20
/**
 * The file is synced after this many bytes. Blocks are then produced at disk speed, and no sync has to wait for the
 * whole file.
 */
const bytesPerSync = 8 << 20
/**
 * The file is also synced after this many pauses. Steps are small while the member serves requests, and short syncs
 * delay the WAL's syncs less.
 */
const pausesPerSync = 32

export const checkpointFileName = 'kept.copy'
const unfinishedName = 'kept.copy.unfinished'

/** The result of reading a checkpoint: `whole`, `missing`, or the reason why it is unusable. */
export type CheckpointReadResult = 'whole' | 'missing' | { readonly unusable: string }

/** Stores a checkpoint of derived data, such as the in-memory key index. */
export interface CheckpointStorage {
  /**
   * Replaces the checkpoint, and resolves once the new one is durable. The rows that it derives from must already be
   * durable, so that the engine never restarts older than its checkpoint.
   * @param blocks each is written before the next is requested, so they may share memory. An empty block is not stored,
   * and marks a pause of the producer.
   */
  write(blocks: Blocks): Promise<void>

  /**
   * Passes the blocks to `take` in order. They must be discarded unless the result is `whole`.
   * @param take receives each block, which is valid only during the call; returning a reason stops the read and marks
   * the checkpoint unusable
   */
  read(take: (block: Buffer) => string | undefined): Promise<CheckpointReadResult>

  /**
   * Makes this engine the owner of a checkpoint that arrived with a copy of another engine's files. A damaged checkpoint
   * is removed.
   */
  adopt(): Promise<CheckpointReadResult>

  /** Resolves once the removal is durable. */
  remove(): Promise<void>
}

export type Blocks = Iterable<Buffer> | AsyncIterable<Buffer>

export interface CheckpointFileOptions {
  /** Uniquely identifies the engine in the directory. */
  readonly owner: Buffer
  /** The engine shares the directory and the disk, so it must be notified of a failed sync. */
  readonly onSyncFailed: (error: Error) => void
}

export class CheckpointFile implements CheckpointStorage {
  readonly #files: Files
  readonly #directory: string
  readonly #options: CheckpointFileOptions

  constructor(files: Files, directory: string, options: CheckpointFileOptions) {
    this.#files = files
    this.#directory = directory
    this.#options = options
  }

  async write(blocks: Blocks): Promise<void> {
    await this.#unlink(unfinishedName)
    const file = await this.#files.open(join(this.#directory, unfinishedName), { mode: 'create' })
    let isComplete = false
    try {
      await writeAll(file, { owner: this.#options.owner, blocks, sync: () => this.#synced(file.sync()) })
      isComplete = true
    } finally {
      await file.close()
      if (!isComplete) await this.#unlink(unfinishedName)
    }
    await this.#files.rename(join(this.#directory, unfinishedName), join(this.#directory, checkpointFileName))
    await this.#synced(this.#files.syncDirectory(this.#directory))
  }

  read(take: (block: Buffer) => string | undefined): Promise<CheckpointReadResult> {
    return this.#read({ owner: this.#options.owner, action: 'read' }, async (blocks) => {
      for await (const block of blocks) {
        const unusable = take(block)
        if (unusable !== undefined) throw new UnusableCheckpoint(unusable)
      }
    })
  }

  async adopt(): Promise<CheckpointReadResult> {
    // The checksums are chained, so a new owner changes all of them.
    const result = await this.#read({ owner: undefined, action: 'rewritten' }, (blocks) => this.write(blocks))
    if (typeof result !== 'string') await this.remove()
    return result
  }

  /** An undefined `owner` accepts any owner. `action` describes `consume` in the message for an I/O error. */
  async #read(
    { owner, action }: { readonly owner: Buffer | undefined; readonly action: 'read' | 'rewritten' },
    consume: (blocks: AsyncIterable<Buffer>) => Promise<void>,
  ): Promise<CheckpointReadResult> {
    const path = join(this.#directory, checkpointFileName)
    const found = await this.#files.stat(path)
    if (found === undefined) return 'missing'
    const file = await this.#files.open(path, { mode: 'read' })
    const reader = new ReadAheadFile(file, found.bytes)
    try {
      await consume(readBlocks(reader, owner))
      return 'whole'
    } catch (error) {
      if (error instanceof UnusableCheckpoint) return { unusable: error.message }
      if (errorCode(error) === undefined) throw error
      return { unusable: `it cannot be ${action}: ${errorMessage(error)}` }
    } finally {
      await reader.end()
      await file.close()
    }
  }

  async remove(): Promise<void> {
    await this.#unlink(checkpointFileName)
    await this.#synced(this.#files.syncDirectory(this.#directory))
  }

  async #synced(sync: Promise<void>): Promise<void> {
    try {
      await sync
    } catch (error) {
      this.#options.onSyncFailed(toError(error))
      throw error
    }
  }

  async #unlink(name: string): Promise<void> {
    const path = join(this.#directory, name)
    if ((await this.#files.stat(path)) !== undefined) await this.#files.unlink(path)
  }
}

async function writeAll(
  file: OpenFile,
  { owner, blocks, sync }: { owner: Buffer; blocks: Blocks; sync: () => Promise<void> },
): Promise<void> {
  await file.write([fileHeader], 0)
  let crc = crc32c(fileHeader)
  let position = fileHeader.length
  let synced = 0
  let pauses = 0
  /** One sync runs while the next blocks are produced. */
  let syncing = Promise.resolve()
  const write = async (block: Buffer): Promise<void> => {
    const length = Buffer.allocUnsafe(lengthBytes)
    length.writeUInt32LE(block.length)
    const trailer = Buffer.allocUnsafe(crcBytes)
    crc = crc32c(block, crc32c(length, crc))
    trailer.writeUInt32LE(crc)
    await file.write([length, block, trailer], position)
    position += lengthBytes + block.length + crcBytes
  }
  try {
    await write(owner)
    for await (const block of blocks) {
      if (block.length > 0) await write(block)
      else pauses++
      if (position - synced < (pauses < pausesPerSync ? bytesPerSync : 1)) continue
      await syncing
      syncing = sync()
      syncing.catch(() => undefined) // rethrown before the next sync
      pauses = 0
      synced = position
    }
    await write(Buffer.alloc(0))
  } finally {
    await syncing
  }
  await sync()
}

/** The message is the reason why the file is unusable. */
class UnusableCheckpoint extends Error {}

/** Each block is valid until the next is requested. */
async function* readBlocks(reader: ReadAheadFile, owner: Buffer | undefined): AsyncGenerator<Buffer> {
  const first = await reader.take(fileHeader.length)
  if (!first?.equals(fileHeader)) throw new UnusableCheckpoint('its header is invalid')
  let crc = crc32c(fileHeader)
  for (let blocks = 0; ; blocks++) {
    const begin = await reader.take(lengthBytes)
    if (begin === undefined) throw new UnusableCheckpoint('it is truncated')
    crc = crc32c(begin, crc)
    const length = begin.readUInt32LE()
    const rest = await reader.take(length + crcBytes)
    if (rest === undefined) throw new UnusableCheckpoint('it is truncated')
    crc = crc32c(rest, crc, 0, length)
    if (rest.readUInt32LE(length) !== crc) throw new UnusableCheckpoint('wrong checksum')
    const block = rest.subarray(0, length)
    if (blocks === 0) {
      if (owner?.equals(block) === false) throw new UnusableCheckpoint('it belongs to another database')
      continue
    }
    if (length === 0) return
    yield block
  }
}

/** Reads a file sequentially, prefetching one chunk. It reuses its buffers, because fresh memory costs more than the read. */
class ReadAheadFile {
  readonly #file: OpenFile
  /** Bytes not yet returned, whether or not they have been read. */
  #left: number
  /** The first buffer holds `#chunk`, and the second receives the next. */
  readonly #buffers: [Buffer, Buffer]
  /** What remains of the current chunk. */
  #chunk: Buffer = Buffer.alloc(0)
  /** Holds a result that spans chunks. */
  #joined: Buffer = Buffer.alloc(0)
  #position = 0
  #next: Promise<Buffer>

  constructor(file: OpenFile, fileBytes: number) {
    this.#file = file
    this.#left = fileBytes
    const bytes = Math.min(fileBytes, readBytes)
    this.#buffers = [Buffer.allocUnsafeSlow(bytes), Buffer.allocUnsafeSlow(bytes)]
    this.#next = this.#read()
  }

  /** Returns the next `length` bytes, valid until the next call, or undefined if fewer remain. */
  async take(length: number): Promise<Buffer | undefined> {
    if (length > this.#left) return undefined
    this.#left -= length
    if (length <= this.#chunk.length) return this.#takeFromChunk(length)
    if (length > this.#joined.length) this.#joined = Buffer.allocUnsafeSlow(Math.max(length, 2 * this.#joined.length))
    for (let filled = 0; ;) {
      filled += this.#takeFromChunk(length - filled).copy(this.#joined, filled)
      if (filled === length) return this.#joined.subarray(0, length)
      this.#chunk = await this.#next
      if (this.#chunk.length === 0) return undefined
      this.#buffers.reverse()
      this.#next = this.#read()
    }
  }

  /** Resolves when no read is in flight. */
  async end(): Promise<void> {
    await this.#next.catch(() => undefined) // thrown by `take`, or irrelevant if the caller stopped early
  }

  #takeFromChunk(lengthMax: number): Buffer {
    const taken = this.#chunk.subarray(0, lengthMax)
    this.#chunk = this.#chunk.subarray(taken.length)
    return taken
  }

  #read(): Promise<Buffer> {
    const [, chunk] = this.#buffers
    const next = this.#file.read(chunk, this.#position).then((bytes) => chunk.subarray(0, bytes))
    next.catch(() => undefined) // rethrown when `take` reaches this chunk
    this.#position += chunk.length
    return next
  }
}
