/**
 * A file written by `snapshot save` in Keelson or etcd: a database followed by its SHA-256.
 *
 * The database size is a multiple of 512 bytes, so a file with a digest is 32 bytes longer than such a multiple. A file
 * of any other length is either truncated or a stopped member's database, which has no digest.
 */
import { createHash } from 'node:crypto'
import { stat } from 'node:fs/promises'
import type { ReadableFile, SizedFile } from '../../platform/io/files.ts'
import { realFiles } from '../../platform/io/real-files.ts'

/** The snapshot file failed verification. */
export class SnapshotDamaged extends Error {
  override readonly name = 'SnapshotDamaged'
}

const digestBytes = 32
const blockBytes = 512
const chunkBytes = 2 << 20

export interface SnapshotSource {
  readonly path: string
  /** Opens the snapshot, if the file at `path` holds it in another form. */
  readonly open?: () => Promise<SizedFile>
  /** True if a read through `open` detects any damage, so that the digest need not be computed. */
  readonly isAuthenticated?: boolean
}

export class SnapshotFile {
  /** The caller must close the result. */
  readonly openReader: () => Promise<ReadableFile>
  /** The size of the whole file. */
  readonly bytes: number
  readonly hasDigest: boolean
  readonly onRead: (bytes: number) => void
  readonly #isAuthenticated: boolean

  private constructor(
    openReader: () => Promise<ReadableFile>,
    bytes: number,
    onRead: (bytes: number) => void,
    isAuthenticated = false,
  ) {
    this.#isAuthenticated = isAuthenticated
    this.openReader = openReader
    this.bytes = bytes
    this.onRead = onRead
    this.hasDigest = bytes % blockBytes === digestBytes
  }

  /**
   * @param onRead called with the size of each read. `verify` and the database each read the whole file.
   * @throws the file system's error
   */
  static async open(
    source: string | SnapshotSource,
    onRead: (bytes: number) => void = () => {},
  ): Promise<SnapshotFile> {
    const { path, open, isAuthenticated }: SnapshotSource = typeof source === 'string' ? { path: source } : source
    if (open === undefined)
      return new SnapshotFile(() => realFiles.open(path, { mode: 'read' }), (await stat(path)).size, onRead)
    const file = await open()
    await file.close()
    return new SnapshotFile(open, file.bytes, onRead, isAuthenticated)
  }

  /** The file size without the digest. */
  get databaseBytes(): number {
    return this.hasDigest ? this.bytes - digestBytes : this.bytes
  }

  /**
   * Reads the file and checks its digest.
   * @throws SnapshotDamaged if the digest is missing or does not match
   */
  async verify(): Promise<void> {
    if (!this.hasDigest) {
      throw new SnapshotDamaged(
        `snapshot missing hash but --skip-hash-check=false: ${this.bytes} bytes is not the size of a complete 'snapshot save' file, ` +
          'so it may be truncated',
      )
    }
    if (this.#isAuthenticated) {
      for await (const chunk of this.chunks()) this.onRead(chunk.length)
      return
    }
    const hash = createHash('sha256')
    for await (const chunk of this.chunks(0, this.databaseBytes)) {
      hash.update(chunk)
      this.onRead(chunk.length)
    }
    let expected = ''
    for await (const chunk of this.chunks(this.databaseBytes)) expected += chunk.toString('hex')
    const digest = hash.digest('hex')
    if (digest !== expected) {
      throw new SnapshotDamaged(`expected sha256 ${expected}, got ${digest}: the snapshot file is damaged`)
    }
  }

  /** Yields a range of the file. Each chunk is valid until the next is requested. */
  async *chunks(from = 0, to = this.bytes): AsyncGenerator<Buffer> {
    const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, to - from))
    const file = await this.openReader()
    try {
      for (let at = from; at < to;) {
        const read = await file.read(buffer.subarray(0, to - at), at)
        if (read === 0) throw new SnapshotDamaged(`the snapshot ends after ${at} of ${this.bytes} bytes`)
        at += read
        yield buffer.subarray(0, read)
      }
    } finally {
      await file.close()
    }
  }
}
