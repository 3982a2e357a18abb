/**
 * Splits a stream of concatenated JSON objects, with optional whitespace between them. This is how a gateway client
 * sends several messages in one request body. As in etcd, anything else that follows an object ends the input.
 */

import { decodeUtf8 } from '../../base/decode-text.ts'
import { errorMessage } from '../../base/error-message.ts'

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

export class JsonSplitter {
  readonly #objectBytesMax: number
  #buffered: Buffer[] = []
  #bufferedBytes = 0
  #depth = 0
  #inString = false
  #escaped = false
  /** The number of BOM bytes matched at the start of the input. */
  #bomBytes = 0
  #phase: 'beforeFirstObject' | 'afterFirstObject' | 'trailingData' = 'beforeFirstObject'

  constructor(objectBytesMax: number) {
    this.#objectBytesMax = objectBytesMax
  }

  /** True once the rest of the input is ignored. */
  get hasTrailingData(): boolean {
    return this.#phase === 'trailingData'
  }

  /**
   * Yields the objects that a chunk completes. Iterate to the end before passing the next chunk.
   * @throws JsonStreamError, JsonTooLongError
   */
  *split(chunk: Buffer): Generator<string, void> {
    let start = 0
    for (let at = 0; at < chunk.length && !this.hasTrailingData; at++) {
      if (!this.#step(chunk[at] ?? 0)) continue
      yield this.#take(chunk.subarray(start, at + 1))
      start = at + 1
    }
    if (!this.hasTrailingData) this.#keep(chunk.subarray(start))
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
   * @throws JsonStreamError if the first object is incomplete
   */
  end(): void {
    if (this.#depth > 0 && this.#phase === 'beforeFirstObject')
      throw new JsonStreamError('unexpected end of JSON input')
  }

  /** Returns true for the last byte of an object. */
  #step(byte: number): boolean {
    if (this.#inString) {
      if (this.#escaped) this.#escaped = false
      else if (byte === backslash) this.#escaped = true
      else if (byte === quote) this.#inString = false
      return false
    }
    if (byte === open) this.#depth++
    else if (this.#depth === 0) this.#stepOutsideObject(byte)
    else if (byte === close) return --this.#depth === 0
    else if (byte === quote) this.#inString = true
    return false
  }

  #stepOutsideObject(byte: number): void {
    if (isWhitespace(byte)) return
    if (this.#phase === 'afterFirstObject') this.#phase = 'trailingData'
    else if (byte === utf8Bom[this.#bomBytes]) this.#bomBytes++
    else if (byte > 0x7f)
      throw new JsonStreamError(`invalid byte 0x${byte.toString(16)} looking for an object: send JSON in UTF-8`)
    else
      throw new JsonStreamError(`invalid character ${JSON.stringify(String.fromCharCode(byte))} looking for an object`)
  }

  #take(last: Buffer): string {
    this.#keep(last)
    this.#phase = 'afterFirstObject'
    const bytes = Buffer.concat(this.#buffered)
    this.#buffered = []
    this.#bufferedBytes = 0
    try {
      return decodeUtf8(bytes)
    } catch (cause) {
      throw new JsonStreamError(`invalid UTF-8 in the JSON: ${errorMessage(cause)}`, { cause })
    }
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
  return bytes.every(isWhitespace)
}

function isWhitespace(byte: number): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09
}
