/** Helpers for the tests of Buffers that are freed by hand. */
import { Socket } from 'node:net'
import { freeBuffer } from '../../src/base/free-buffer.ts'

/** A view whose owner has freed the memory. */
export function forgottenView(): Buffer {
  const owned = Buffer.alloc(20_000, 'v')
  const view = owned.subarray(100)
  freeBuffer(owned)
  return view
}

/** A socket whose writes stay in flight until the test finishes them. Like the kernel, it reads their bytes only then. */
export class ManualSocket extends Socket {
  readonly written: Buffer[] = []
  /** The memory of each chunk that was given to this socket. */
  readonly memories = new Set<ArrayBufferLike>()
  #inFlight: { chunks: Buffer[]; done: (error?: Error) => void } | undefined

  override _read(): void {
    // The test pushes the input.
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error) => void): void {
    this._writev([{ chunk }], done)
  }

  override _writev(writes: { chunk: Buffer }[], done: (error?: Error) => void): void {
    this.#inFlight = { chunks: writes.map(({ chunk }) => chunk), done }
    for (const { chunk } of writes) this.memories.add(chunk.buffer)
  }

  /** Returns false if no write was in flight. */
  finishWrite(error?: Error): boolean {
    const write = this.#inFlight
    if (write === undefined) return false
    this.#inFlight = undefined
    if (error === undefined) this.written.push(Buffer.concat(write.chunks))
    write.done(error)
    return true
  }
}
