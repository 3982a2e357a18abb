/**
 * A file written by `snapshot save` in Keelson or etcd: a database followed by its SHA-256.
 *
 * The database size is a multiple of 512 bytes, so a file with a digest is 32 bytes longer than such a multiple. A file
 * of any other length is either truncated or a stopped member's database, which has no digest.
 */
import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'

/** The snapshot file failed verification. */
export class SnapshotDamaged extends Error {
  override readonly name = 'SnapshotDamaged'
}

const digestBytes = 32
const blockBytes = 512

export class SnapshotFile {
  readonly path: string
  /** The size of the whole file. */
  readonly bytes: number
  readonly hasDigest: boolean
  readonly onRead: (bytes: number) => void

  private constructor(path: string, bytes: number, onRead: (bytes: number) => void) {
    this.path = path
    this.bytes = bytes
    this.onRead = onRead
    this.hasDigest = bytes % blockBytes === digestBytes
  }

  /**
   * @param onRead called with the size of each read. `verify` and the database each read the whole file.
   * @throws the file system's error
   */
  static async open(path: string, onRead: (bytes: number) => void = () => {}): Promise<SnapshotFile> {
    return new SnapshotFile(path, (await stat(path)).size, onRead)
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
    const hash = createHash('sha256')
    const chunks = createReadStream(this.path, { end: this.databaseBytes - 1, highWaterMark: 1 << 20 })
    for await (const chunk of chunks) {
      hash.update(chunk)
      this.onRead(chunk.length)
    }
    const expected = (await this.#digest()).toString('hex')
    const digest = hash.digest('hex')
    if (digest !== expected) {
      throw new SnapshotDamaged(`expected sha256 ${expected}, got ${digest}: the snapshot file is damaged`)
    }
  }

  async #digest(): Promise<Buffer> {
    const chunks: Buffer[] = []
    for await (const chunk of createReadStream(this.path, { start: this.databaseBytes })) chunks.push(chunk)
    return Buffer.concat(chunks)
  }
}
