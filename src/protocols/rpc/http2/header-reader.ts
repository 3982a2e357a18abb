/** Assembles header blocks from one HEADERS frame and any CONTINUATION frames (RFC 9113 6.2, 6.10). */
import { assert } from '../../../base/assert.ts'
import { BlockCache } from './block-cache.ts'
import type { HeaderField } from './header-field.ts'
import { HpackDecoder } from './hpack-decoder.ts'
import { RequestHead } from './request-head.ts'

/** Fields of the HEADERS frame that started a block. */
export interface BlockStart {
  readonly id: number
  readonly endStream: boolean
  /** True if the stream depends on itself. This is a stream error, reported after the block is decoded. */
  readonly dependsOnItself: boolean
}

/** No real client reaches this limit, because clients put 16 KiB in each fragment. */
const fragmentsMax = 64

/** Receives the fields of each header block in order, including invalid ones. */
export type FieldsListener = (fields: readonly HeaderField[]) => void

export class HeaderReader {
  readonly #decoder = new HpackDecoder()
  readonly #cache = new BlockCache()
  readonly #listBytesMax: number
  readonly #onHeaderFields: FieldsListener | undefined
  #start: BlockStart | undefined
  #fragments: Buffer[] = []
  #bytes = 0
  /** When the incomplete block started. */
  sinceMs = 0

  /** @param listBytesMax limits both the decoded fields, as HPACK counts them, and the encoded block */
  constructor(listBytesMax: number, onHeaderFields?: FieldsListener) {
    this.#listBytesMax = listBytesMax
    this.#onHeaderFields = onHeaderFields
  }

  /** The start of the incomplete block, if any. Only CONTINUATION frames for that stream may follow. */
  get incompleteBlock(): BlockStart | undefined {
    return this.#start
  }

  /** Starts a block from a HEADERS frame without END_HEADERS. Returns false if it is already too large. */
  begin(start: BlockStart, buffer: Buffer, from: number, to: number, nowMs: number): boolean {
    this.#start = start
    this.#fragments = []
    this.#bytes = 0
    this.sinceMs = nowMs
    return this.append(buffer, from, to)
  }

  /** Appends a fragment. Returns false if the block is too large or has too many fragments. */
  append(buffer: Buffer, from: number, to: number): boolean {
    this.#fragments.push(Buffer.from(buffer.subarray(from, to)))
    this.#bytes += to - from
    return this.#bytes <= this.#listBytesMax && this.#fragments.length <= fragmentsMax
  }

  /** Returns the completed block. */
  finish(): { readonly start: BlockStart; readonly block: Buffer } {
    const start = this.#start
    assert(start !== undefined, 'a header block is in progress')
    const block = Buffer.concat(this.#fragments)
    this.#start = undefined
    this.#fragments = []
    return { start, block }
  }

  /**
   * Decodes a request's header block.
   * @returns undefined if the fields exceed the size limit
   * @throws HpackError
   */
  readHead(buffer: Buffer, from: number, to: number): RequestHead | undefined {
    const { version } = this.#decoder
    const cached = this.#cache.find(buffer, from, to, version)
    if (cached !== undefined) {
      this.#onHeaderFields?.(cached.fields)
      return cached
    }
    const fields = this.readFields(buffer, from, to)
    if (fields === undefined) return undefined
    const head = new RequestHead(fields)
    if (this.#decoder.version === version) this.#cache.add(buffer, from, to, head)
    return head
  }

  /**
   * Decodes any other block, such as trailers. Every block must be decoded to keep the dynamic table in sync.
   * @returns undefined if the fields exceed the size limit
   * @throws HpackError
   */
  readFields(buffer: Buffer, from: number, to: number): readonly HeaderField[] | undefined {
    const fields: HeaderField[] = []
    const isWithinLimit = this.#decoder.decode(buffer, from, to, fields, this.#listBytesMax)
    this.#onHeaderFields?.(fields)
    return isWithinLimit ? fields : undefined
  }
}
