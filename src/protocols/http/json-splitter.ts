/**
 * Splits a stream of concatenated JSON objects, with optional whitespace between them. This is how a gateway client
 * sends several messages in one request body.
 */

import { isUtf8 } from 'node:buffer'

/** The input is not a sequence of objects, or is not UTF-8. */
export class JsonStreamError extends Error {
  override readonly name = 'JsonStreamError'
}

/** An object exceeds the size limit. */
export class JsonTooLongError extends Error {
  override readonly name = 'JsonTooLongError'
}

const quote = 0x22
const backslash = 0x5c
const open = 0x7b
const close = 0x7d
/** The UTF-8 byte order mark, which Windows editors prepend. */
const utf8Bom = Buffer.from('\ufeff')
/** The possible first bytes of a UTF-16 byte order mark. */
const utf16 = [0xff, 0xfe]

export class JsonSplitter {
  readonly #objectBytesMax: number
  #buffered: Buffer[] = []
  #bufferedBytes = 0
  #depth = 0
  #inString = false
  #escaped = false
  /** The number of BOM bytes matched at the start of the input. */
  #bomBytes = 0
  #begun = false

  constructor(objectBytesMax: number) {
    this.#objectBytesMax = objectBytesMax
  }

  /**
   * Consumes a chunk and returns the objects that it completes.
   * @throws JsonStreamError, JsonTooLongError
   */
  push(chunk: Buffer): string[] {
    const objects: string[] = []
    let start = 0
    for (let at = 0; at < chunk.length; at++) {
      if (!this.#step(chunk[at] ?? 0)) continue
      objects.push(this.#take(chunk.subarray(start, at + 1)))
      start = at + 1
    }
    this.#keep(chunk.subarray(start))
    return objects
  }

  /**
   * Consumes a chunk up to the end of the first object, and returns that object once it is complete.
   * @throws JsonStreamError, JsonTooLongError
   */
  pushUntilFirstObject(chunk: Buffer): string | undefined {
    for (let at = 0; at < chunk.length; at++) {
      if (this.#step(chunk[at] ?? 0)) return this.#take(chunk.subarray(0, at + 1))
    }
    this.#keep(chunk)
    return undefined
  }

  /**
   * Signals the end of the input.
   * @throws JsonStreamError if an object is incomplete
   */
  end(): void {
    if (this.#depth > 0) throw new JsonStreamError('unexpected end of JSON input')
  }

  /** Returns true for the last byte of an object. */
  #step(byte: number): boolean {
    if (this.#inString) {
      if (this.#escaped) this.#escaped = false
      else if (byte === backslash) this.#escaped = true
      else if (byte === quote) this.#inString = false
      return false
    }
    if (byte === open) {
      this.#depth++
      this.#begun = true
    } else if (byte === close && this.#depth > 0) return --this.#depth === 0
    else if (this.#depth === 0 && byte > 0x20) {
      if (!this.#begun && byte === utf8Bom[this.#bomBytes]) {
        this.#bomBytes++
        return false
      }
      if (!this.#begun && utf16.includes(byte)) throw new JsonStreamError('the JSON is UTF-16: send it as UTF-8')
      throw new JsonStreamError(`invalid character ${JSON.stringify(String.fromCharCode(byte))} looking for an object`)
    } else if (byte === quote) this.#inString = true
    return false
  }

  #take(last: Buffer): string {
    this.#keep(last)
    const bytes = Buffer.concat(this.#buffered)
    this.#buffered = []
    this.#bufferedBytes = 0
    // Decoding invalid UTF-8 would silently change a name or password.
    if (!isUtf8(bytes))
      throw new JsonStreamError('invalid UTF-8 in the JSON: send it as UTF-8, not as Latin-1 or a similar encoding')
    return bytes.toString().replace(/^\ufeff/, '')
  }

  #keep(bytes: Buffer): void {
    // Do not buffer whitespace between objects.
    if (bytes.length === 0 || (this.#depth === 0 && this.#bufferedBytes === 0 && isBlank(bytes))) return
    this.#buffered.push(bytes)
    this.#bufferedBytes += bytes.length
    if (this.#bufferedBytes > this.#objectBytesMax) {
      throw new JsonTooLongError(`an object is longer than ${this.#objectBytesMax} bytes`)
    }
  }
}

function isBlank(bytes: Buffer): boolean {
  return bytes.every((byte) => byte <= 0x20)
}
