/** Keeps downloaded segments in one temporary file, because a restore reads them three times. */
import { type FileHandle, open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { assert } from '../../base/assert.ts'
import { createTemporaryFile, type TemporaryFile } from '../backup/temporary-file.ts'
import type { Archive } from './archive.ts'

export class SegmentCache implements AsyncDisposable {
  readonly #archive: Archive
  readonly #temporary: TemporaryFile
  readonly #file: FileHandle
  readonly #ranges = new Map<string, { readonly at: number; readonly bytes: number }>()
  #end = 0

  private constructor(archive: Archive, temporary: TemporaryFile, file: FileHandle) {
    this.#archive = archive
    this.#temporary = temporary
    this.#file = file
  }

  static async open(archive: Archive): Promise<SegmentCache> {
    const temporary = await createTemporaryFile(tmpdir())
    try {
      return new SegmentCache(archive, temporary, await open(temporary.path, 'r+'))
    } catch (error) {
      await temporary[Symbol.asyncDispose]()
      throw error
    }
  }

  /** Like `Archive.read`. Calls may overlap. */
  async read(name: string): Promise<Buffer> {
    const range = this.#ranges.get(name)
    if (range === undefined) return this.#download(name)
    const { buffer, bytesRead } = await this.#file.read(Buffer.allocUnsafe(range.bytes), 0, range.bytes, range.at)
    assert(bytesRead === range.bytes, 'a cached segment is complete', name)
    return buffer
  }

  async #download(name: string): Promise<Buffer> {
    const content = await this.#archive.read(name)
    const at = this.#end
    const bytes = content.length
    this.#end += bytes
    for (let done = 0; done < bytes;)
      done += (await this.#file.write(content, done, bytes - done, at + done)).bytesWritten
    this.#ranges.set(name, { at, bytes })
    return content
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file.close()
    await this.#temporary[Symbol.asyncDispose]()
  }
}
