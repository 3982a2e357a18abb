// Copied by `npm run generate -- proto` from scripts/proto/runtime: edit it there.
/**
 * The codec interface that every message type implements.
 *
 * This directory holds the hand-written part of the codecs. `npm run generate -- proto` copies it from
 * `scripts/proto/runtime` to `src/generated/runtime`, next to the generated code.
 */

/** A value that `JSON.parse` returns and `JSON.stringify` accepts. */
export type JsonValue = null | boolean | number | string | JsonValue[] | LazyList | JsonObject
export type JsonObject = { [name: string]: JsonValue }

/** Strategy for converting repeated message fields to JSON. */
export type ListsToJson = <T>(items: readonly T[], convert: (item: T) => JsonObject) => JsonObject[] | LazyList

/** Converts all items immediately. */
export const eagerLists: ListsToJson = (items, convert) => items.map(convert)

/**
 * Converts each item only when the writer reaches it, so only part of a large response is in memory as JSON at any
 * time.
 */
export const lazyLists: ListsToJson = (items, convert) =>
  new LazyList(function* () {
    for (const item of items) yield convert(item)
  })

/** A lazy list whose items are converted to JSON during iteration. */
export class LazyList {
  readonly walk: () => Iterable<JsonObject>

  constructor(walk: () => Iterable<JsonObject>) {
    this.walk = walk
  }
}

/**
 * Encodes and decodes one message type. `T` is the complete message that `decode` returns. `Init` is the same type with
 * every field optional; a missing field has its default value.
 */
export interface Codec<T, Init = T> {
  /** The fully qualified protobuf name, such as `etcdserverpb.PutRequest`. */
  readonly typeName: string

  /**
   * Encodes the message. The first `headroom` bytes of the result are reserved for a frame header and are
   * uninitialized.
   * @throws MessageTooLong
   */
  encode(message: Init, headroom?: number): Buffer

  /** Returns the number of bytes that `encode` writes. */
  size(message: Init): number

  /**
   * Writes the message to `buffer` at offset `at` and returns the end offset.
   * @throws RangeError if the message does not fit
   */
  encodeInto(message: Init, buffer: Buffer, at: number): number

  /**
   * Decodes one message from `start` (inclusive) to `end` (exclusive). `Buffer` fields are views of the input, so a
   * caller that retains one should copy it to avoid keeping the whole input alive. Unknown fields are skipped. Numbers
   * are clamped to plus or minus `Number.MAX_SAFE_INTEGER`.
   * @throws DecodeError if the bytes are not a valid message of this type
   */
  decode(buffer: Buffer, start?: number, end?: number): T

  /** Returns a complete message. Fields missing from `init` get their defaults, including in nested messages. */
  create(init?: Init): T

  /**
   * Converts the message to the JSON of etcd's gateway: proto field names, defaults omitted, 64-bit integers as
   * strings, bytes in base64, enums by name. `lists` determines when repeated message fields are converted.
   */
  toJson(message: Init, lists?: ListsToJson): JsonObject

  /**
   * Parses the JSON that the gateway accepts: proto or lowerCamelCase field names, integers as numbers or strings,
   * bytes in either base64 alphabet, enums by name or number. Unknown fields and unknown enum names are ignored.
   * `JSON.parse` preserves integers above 2^53 only as strings, so parse with `parseJson`.
   * @throws JsonError if a value does not match the type of its field
   */
  fromJson(json: unknown): T
}

/** The bytes are not a valid message. This is always the sender's error, not a bug in the receiver. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError'
}

/** Protobuf's limit on the size of a message. */
export const messageBytesMax = 2 ** 31 - 1

/** The message exceeds protobuf's size limit. Thrown before a buffer is allocated. */
export class MessageTooLong extends Error {
  override readonly name = 'MessageTooLong'
  readonly bytes: number

  constructor(bytes: number) {
    super(`a message of ${bytes} bytes exceeds the protobuf limit of ${messageBytesMax}`)
    this.bytes = bytes
  }
}

/** The JSON is not a valid message. The error message names the field and the value. */
export class JsonError extends Error {
  override readonly name = 'JsonError'
}

/**
 * Maximum nesting depth of messages, on the wire and in JSON. A transaction uses two levels. Requests have their own
 * lower limits with better error messages. Never lower this value: existing Raft logs contain whatever earlier releases
 * accepted.
 */
export const depthMax = 300

/** The default of a bytes field. */
export const noBytes = Buffer.alloc(0)

/** A Buffer of this size or more is allocated outside the shared pool, so that its owner can free it. */
export const ownMemoryBytesMin = 8 * 1024

/** True for a view of memory that its owner has freed. Such a view has the length 0. */
export function isFreed(bytes: Uint8Array): boolean {
  return bytes.length === 0 && bytes !== noBytes && (bytes.buffer as { detached?: boolean }).detached === true
}

/**
 * False for an empty value, whose field is omitted.
 * @throws TypeError for a view of freed memory, which would otherwise pass for an empty value
 */
export function hasBytes(bytes: Uint8Array): boolean {
  if (bytes.length > 0) return true
  if (isFreed(bytes))
    throw new TypeError(
      'the ArrayBuffer of a value is detached: it was transferred or freed before the value was encoded',
    )
  return false
}

/** Wraps the same memory in a Buffer. Returns an empty Buffer for undefined. */
export function toBuffer(bytes: Uint8Array | undefined): Buffer {
  if (bytes === undefined) return noBytes
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/**
 * Node's internal string methods, which its type definitions omit: `toString` and `write` without the dispatch on the
 * encoding.
 */
export type RawBuffer = Buffer & {
  latin1Slice(from: number, to: number): string
  utf8Slice(from: number, to: number): string
  latin1Write(text: string, at: number, bytes: number): number
  utf8Write(text: string, at: number, bytes: number): number
}
