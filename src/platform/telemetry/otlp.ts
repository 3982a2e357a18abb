/**
 * Encodes spans as OTLP protobuf. Each span is encoded when it ends, and the accumulated bytes are sent to the
 * collector unchanged.
 *
 * The SDK creates, retains, copies and then encodes an object per span, which takes about 15 us compared with 1 or 2 us
 * here. With 1 % of puts sampled, that is 8 % of the member's work instead of 1 %.
 *
 * Message layouts and field numbers come from opentelemetry/proto/trace/v1/trace.proto and common/v1/common.proto.
 */
import { sizeUint32, writeNumber, writeUint32 } from '../../generated/runtime/writer.ts'
import type { Attributes, SpanKind } from './tracing.ts'

/** Times are monotonic milliseconds, and IDs are in hex. */
export interface EndedSpan {
  readonly name: string
  readonly kind: SpanKind
  readonly traceId: string
  readonly spanId: string
  /** '' for a root span. */
  readonly parentId: string
  readonly startMs: number
  readonly endMs: number
  readonly attributes: Attributes
  /**
   * Attributes set after the span started. They are kept separately because `attributes` is often shared between spans,
   * and copying it would add 10% to a span's cost.
   */
  readonly laterAttributes: Attributes | undefined
  readonly events: readonly SpanEvent[] | undefined
  /** The `traceparent` of each linked span. */
  readonly links: readonly string[] | undefined
  /** The error message, or undefined on success. */
  readonly error: string | undefined
}

export interface SpanEvent {
  readonly name: string
  readonly atMs: number
  readonly attributes: Attributes
}

const kinds: { readonly [K in SpanKind]: number } = { internal: 1, server: 2, client: 3, producer: 4, consumer: 5 }
const statusError = 2

const none: readonly never[] = []

/** Protobuf wire types. A field's tag holds its number and, in the low three bits, its wire type. */
const varint = 0
const fixed64 = 1
const lengthDelimited = 2

/** A buffer of encoded spans waiting to be sent. */
export class SpanBuffer {
  readonly #resource: readonly Buffer[]
  #buffer = Buffer.allocUnsafeSlow(16 * 1024)
  #length = 0

  /** @param resource attributes common to all spans of this process */
  constructor(resource: Attributes) {
    this.#resource = field(1, [encodeToBuffer((buffer, at) => writeAttributes(buffer, at, 1, resource))])
  }

  get length(): number {
    return this.#length
  }

  /** @param originMs the offset that converts the span's times to Unix milliseconds */
  add(span: EndedSpan, originMs: number): void {
    let end = writeSpan(this.#buffer, this.#length, span, originMs)
    // Writes past the end of a buffer are silently dropped. In that case, encode the span again into a larger buffer.
    while (end > this.#buffer.length) {
      this.#buffer = Buffer.concat([this.#buffer.subarray(0, this.#length)], end * 2)
      end = writeSpan(this.#buffer, this.#length, span, originMs)
    }
    this.#length = end
  }

  /** Returns an `ExportTraceServiceRequest` with all buffered spans, and empties the buffer. */
  take(): Buffer {
    const spans = this.#buffer.subarray(0, this.#length)
    this.#length = 0
    return Buffer.concat(field(1, [...this.#resource, ...field(2, [...scope, spans])]))
  }
}

/** Writes at `at` and returns the end offset, which is past the end of the buffer if the data did not fit. */
type Write = (buffer: Buffer, at: number) => number

function encodeToBuffer(write: Write): Buffer {
  const bytes = write(Buffer.alloc(0), 0)
  const buffer = Buffer.alloc(bytes)
  write(buffer, 0)
  return buffer
}

/** Prepends the header of a length-delimited field. The parts stay separate, so that they are copied only once. */
function field(number: number, parts: readonly Buffer[]): readonly Buffer[] {
  const bytes = parts.reduce((sum, { length }) => sum + length, 0)
  const head = Buffer.alloc(1 + sizeUint32(bytes))
  writeUint32(head, writeTag(head, 0, number, lengthDelimited), bytes)
  return [head, ...parts]
}

/** An `InstrumentationScope` with only a name. */
const scope = field(1, [encodeToBuffer((buffer, at) => writeText(buffer, at, 1, 'keelson'))])

/** Writes a `Span` as an element of `ScopeSpans.spans`. */
function writeSpan(buffer: Buffer, from: number, span: EndedSpan, originMs: number): number {
  const start = from + 2
  let at = writeId(buffer, start, 1, span.traceId, 0, 32)
  at = writeId(buffer, at, 2, span.spanId, 0, 16)
  if (span.parentId !== '') at = writeId(buffer, at, 4, span.parentId, 0, 16)
  at = writeName(buffer, at, 5, span.name)
  at = writeUint32(buffer, writeTag(buffer, at, 6, varint), kinds[span.kind])
  at = writeTime(buffer, at, 7, originMs + span.startMs)
  at = writeTime(buffer, at, 8, originMs + span.endMs)
  at = writeAttributes(buffer, at, 9, span.attributes, span.laterAttributes)
  if (span.laterAttributes !== undefined) at = writeAttributes(buffer, at, 9, span.laterAttributes)
  for (const event of span.events ?? none) at = writeEvent(buffer, at, event, originMs)
  for (const link of span.links ?? none) at = writeLink(buffer, at, link)
  if (span.error !== undefined) at = writeStatus(buffer, at, span.error)
  return writeFieldHeader(buffer, from, 2, start, at)
}

function writeEvent(buffer: Buffer, from: number, { name, atMs, attributes }: SpanEvent, originMs: number): number {
  const start = from + 2
  let at = writeTime(buffer, start, 1, originMs + atMs)
  at = writeName(buffer, at, 2, name)
  at = writeAttributes(buffer, at, 3, attributes)
  return writeFieldHeader(buffer, from, 11, start, at)
}

/** `traceparent` has the form `00-<trace>-<span>-01`. */
function writeLink(buffer: Buffer, from: number, traceparent: string): number {
  const start = from + 2
  const at = writeId(buffer, start, 1, traceparent, 3, 35)
  return writeFieldHeader(buffer, from, 13, start, writeId(buffer, at, 2, traceparent, 36, 52))
}

function writeStatus(buffer: Buffer, from: number, message: string): number {
  const start = from + 2
  const at = writeText(buffer, start, 2, message)
  return writeFieldHeader(buffer, from, 15, start, writeUint32(buffer, writeTag(buffer, at, 3, varint), statusError))
}

/**
 * Writes each attribute as a `KeyValue`: a key and an `AnyValue`.
 * @param except attributes to skip because they were overridden, since keys must be unique
 */
function writeAttributes(
  buffer: Buffer,
  from: number,
  number: number,
  attributes: Attributes,
  except?: Attributes,
): number {
  let at = from
  for (const key in attributes) {
    const value = attributes[key]
    if (value === undefined || except?.[key] !== undefined) continue
    const start = at + 2
    const valueFrom = writeName(buffer, start, 1, key)
    const valueStart = valueFrom + 2
    const valueEnd = writeValue(buffer, valueStart, value)
    at = writeFieldHeader(buffer, at, number, start, writeFieldHeader(buffer, valueFrom, 2, valueStart, valueEnd))
  }
  return at
}

function writeValue(buffer: Buffer, at: number, value: string | number | boolean): number {
  if (typeof value === 'string') return writeText(buffer, at, 1, value)
  if (typeof value === 'boolean') return writeUint32(buffer, writeTag(buffer, at, 2, varint), value ? 1 : 0)
  if (Number.isSafeInteger(value)) return writeNumber(buffer, writeTag(buffer, at, 3, varint), value)
  double[0] = value
  return writeFixed64(buffer, writeTag(buffer, at, 4, fixed64), doubleHalves[lowHalf] ?? 0, doubleHalves[highHalf] ?? 0)
}

/**
 * Writes the tag and length in the two bytes reserved before the message at [`start`, `end`). If the length needs more
 * than one byte, the message is shifted. Returns the new end offset.
 */
function writeFieldHeader(buffer: Buffer, at: number, number: number, start: number, end: number): number {
  const bytes = end - start
  const moved = sizeUint32(bytes) - 1
  if (moved > 0) buffer.copyWithin(start + moved, start, end)
  writeUint32(buffer, writeTag(buffer, at, number, lengthDelimited), bytes)
  return end + moved
}

/** All field numbers here are below 16, so a tag takes one byte. */
function writeTag(buffer: Buffer, at: number, number: number, type: number): number {
  buffer[at] = (number << 3) | type
  return at + 1
}

/** Writes part of a hex string as bytes. */
function writeId(buffer: Buffer, from: number, number: number, hex: string, start: number, end: number): number {
  let at = writeTag(buffer, from, number, lengthDelimited)
  buffer[at++] = (end - start) / 2
  for (let i = start; i < end; i += 2) buffer[at++] = (hexDigit(hex, i) << 4) | hexDigit(hex, i + 1)
  return at
}

/** Decodes `0-9` or `a-f`. Only the letters have the 0x40 bit set, and their low four bits count from 1. */
function hexDigit(hex: string, at: number): number {
  const code = hex.charCodeAt(at)
  return (code & 0xf) + 9 * (code >> 6)
}

/** Writes Unix nanoseconds. A double represents them to within a quarter of a microsecond. */
function writeTime(buffer: Buffer, at: number, number: number, ms: number): number {
  const nanoseconds = ms * 1e6
  const high = Math.floor(nanoseconds / 2 ** 32)
  return writeFixed64(buffer, writeTag(buffer, at, number, fixed64), nanoseconds - high * 2 ** 32, high)
}

function writeFixed64(buffer: Buffer, at: number, low: number, high: number): number {
  for (let i = 0; i < 4; i++) {
    buffer[at + i] = low >>> (8 * i)
    buffer[at + 4 + i] = high >>> (8 * i)
  }
  return at + 8
}

const double = new Float64Array(1)
const doubleHalves = new Uint32Array(double.buffer)
const lowHalf = new Uint8Array(Uint32Array.of(1).buffer)[0] === 1 ? 0 : 1
const highHalf = 1 - lowHalf

/**
 * Caches length-prefixed span, event and attribute names. The names are constants in our code, so there are few.
 * Encoding them character by character would double the cost of a span.
 */
const encodedNames = new Map<string, Buffer>()

function writeName(buffer: Buffer, from: number, number: number, name: string): number {
  let known = encodedNames.get(name)
  if (known === undefined) {
    known = encodeToBuffer((into, at) => writeText(into, at, number, name)).subarray(1)
    encodedNames.set(name, known)
  }
  const at = writeTag(buffer, from, number, lengthDelimited)
  const end = at + known.length
  if (end <= buffer.length) buffer.set(known, at)
  return end
}

function writeText(buffer: Buffer, from: number, number: number, text: string): number {
  const { length } = text
  let at = writeUint32(buffer, writeTag(buffer, from, number, lengthDelimited), length)
  for (let i = 0; i < length; i++) {
    const code = text.charCodeAt(i)
    if (code > 0x7f) return writeUtf8(buffer, from, number, text)
    buffer[at++] = code
  }
  return at
}

function writeUtf8(buffer: Buffer, from: number, number: number, text: string): number {
  const bytes = Buffer.from(text)
  const at = writeUint32(buffer, writeTag(buffer, from, number, lengthDelimited), bytes.length)
  bytes.copy(buffer, at)
  return at + bytes.length
}
