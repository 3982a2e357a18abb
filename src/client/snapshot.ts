/**
 * Streams a member's snapshot and verifies its checksum.
 *
 * The last 32 bytes of the stream are the SHA-256 of the preceding bytes. They are withheld from the reader, verified,
 * and exposed as `digest`. A saved snapshot file ends with them.
 */
import { createHash } from 'node:crypto'
import { MaintenanceService } from '../generated/etcdserverpb/maintenance.ts'
import { SnapshotDamaged } from './errors.ts'
import type { CallOptions } from './options.ts'
import type { Transport } from './transport.ts'

export const digestBytes = 32

/** Can be iterated once with `for await`. Throws `SnapshotDamaged` at the end if the checksum does not match. */
export class Snapshot implements AsyncIterable<Buffer> {
  readonly #transport: Transport
  readonly #options: CallOptions
  #version = ''
  #bytes: number | undefined
  #digest: Buffer | undefined

  constructor(transport: Transport, options: CallOptions) {
    this.#transport = transport
    this.#options = options
  }

  /** The storage version reported by the server. Empty before the first chunk. */
  get version(): string {
    return this.#version
  }

  /** The total size reported by the server, including the SHA-256. Undefined before the first chunk. */
  get bytes(): number | undefined {
    return this.#bytes
  }

  /** The SHA-256, available once the whole stream has been read and verified. */
  get digest(): Buffer | undefined {
    return this.#digest
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer> {
    const responses = this.#transport.readStream(MaintenanceService.methods.snapshot, {}, this.#options)
    const hash = createHash('sha256')
    let tail: Buffer = Buffer.alloc(0)
    for await (const { blob, version, remainingBytes } of responses) {
      this.#bytes ??= blob.length + remainingBytes
      if (version !== '') this.#version = version
      const bytes = tail.length === 0 ? blob : Buffer.concat([tail, blob])
      const content = bytes.subarray(0, Math.max(0, bytes.length - digestBytes))
      tail = bytes.subarray(content.length)
      hash.update(content)
      if (content.length > 0) yield content
    }
    const digest = hash.digest()
    if (!digest.equals(tail)) {
      const details = `expected sha256 ${tail.toString('hex')}, got ${digest.toString('hex')}`
      throw new SnapshotDamaged(`the snapshot was damaged in transit: ${details}`)
    }
    this.#digest = digest
  }
}
