/** A strict reader for DER (X.690), limited to the types that certificates and revocation lists use. */

export const Tag = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  oid: 0x06,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
  /** The base of context-specific tags: `[n]` is `Tag.context + n`. */
  context: 0x80,
  contextConstructed: 0xa0,
} as const

/** A certificate that is malformed or not acceptable. The message is modelled on Go's. */
export class CertificateError extends Error {}

export interface Element {
  readonly tag: number
  readonly content: Buffer
  /** The whole element, including tag and length. */
  readonly encoded: Buffer
}

/**
 * Reads consecutive elements. Every method throws `CertificateError` on malformed input. Returned buffers share memory
 * with the input.
 */
export class DerReader {
  readonly #bytes: Buffer
  #offset = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get isEmpty(): boolean {
    return this.#offset === this.#bytes.length
  }

  isNext(tag: number): boolean {
    return this.#bytes[this.#offset] === tag
  }

  /** The next element, which must have `wantedTag` if that is given. */
  element(wantedTag?: number): Element {
    const rest = this.#bytes.subarray(this.#offset)
    const [tag, first] = rest
    if (tag === undefined || first === undefined || (tag & 0x1f) === 0x1f) throw malformed('element')
    if (wantedTag !== undefined && tag !== wantedTag) throw malformed('element')
    const lengthBytes = first < 0x80 ? 0 : first & 0x7f
    const start = 2 + lengthBytes
    if (first === 0x80 || lengthBytes > 4 || start > rest.length) throw malformed('length')
    const length = lengthBytes === 0 ? first : rest.readUIntBE(2, lengthBytes)
    const isPadded = lengthBytes > 0 && (length < 0x80 || rest[2] === 0)
    if (isPadded || start + length > rest.length) throw malformed('length')
    this.#offset += start + length
    return { tag, content: rest.subarray(start, start + length), encoded: rest.subarray(0, start + length) }
  }

  /** A reader for the content of the next element. */
  enter(tag: number = Tag.sequence): DerReader {
    return new DerReader(this.element(tag).content)
  }

  enterIfNext(tag: number): DerReader | undefined {
    return this.isNext(tag) ? this.enter(tag) : undefined
  }

  /** Calls `read`, which must consume at least one element, until nothing is left. */
  all<T>(read: (reader: DerReader) => T): T[] {
    const items: T[] = []
    while (!this.isEmpty) items.push(read(this))
    return items
  }

  /** Reads a boolean. If the next element has another type, returns false and consumes nothing. */
  optionalBoolean(): boolean {
    if (!this.isNext(Tag.boolean)) return false
    const { content } = this.element()
    if (content.length !== 1 || (content[0] !== 0 && content[0] !== 0xff)) throw malformed('boolean')
    return content[0] !== 0
  }

  integer(tag: number = Tag.integer): bigint {
    const { content } = this.element(tag)
    const [first, second] = content
    const isPadded = second !== undefined && first === (second < 0x80 ? 0 : 0xff)
    if (first === undefined || isPadded) throw malformed('integer')
    return BigInt.asIntN(8 * content.length, BigInt(`0x${content.toString('hex')}`))
  }

  /** Reads an integer that Go stores in an `int`. A value beyond 53 bits loses precision. */
  int64(tag: number = Tag.integer): number {
    const value = this.integer(tag)
    if (BigInt.asIntN(64, value) !== value) throw malformed('integer')
    return Number(value)
  }

  /** Reads the integer in an explicitly tagged field, or returns undefined if the next element has another tag. */
  optionalExplicitInt64(tag: number): number | undefined {
    const field = this.enterIfNext(tag)
    const value = field?.int64()
    if (field?.isEmpty === false) throw malformed('integer')
    return value
  }

  /** Unused bits at the end are zero. */
  bitString(): { readonly bytes: Buffer; readonly isWholeBytes: boolean } {
    const { content } = this.element(Tag.bitString)
    const unused = content[0] ?? 8
    const last = content.length > 1 ? (content.at(-1) ?? 0) : 0xff
    if (unused > 7 || (last & ((1 << unused) - 1)) !== 0) throw malformed('bit string')
    return { bytes: content.subarray(1), isWholeBytes: unused === 0 }
  }

  /** Reads an OID in dotted form. An arc may have at most `arcBitsMax` bits: Go allows 31, except in policies. */
  oid(arcBitsMax = 31): string {
    const { content } = this.element(Tag.oid)
    const arcs: bigint[] = []
    let arc = 0n
    for (const byte of content) {
      if (arc === 0n && byte === 0x80) throw malformed('object identifier')
      arc = (arc << 7n) | BigInt(byte & 0x7f)
      if (arc >> BigInt(arcBitsMax) !== 0n) throw malformed('object identifier')
      if (byte >= 0x80) continue
      arcs.push(arc)
      arc = 0n
    }
    const [first, ...rest] = arcs
    if (first === undefined || arc !== 0n) throw malformed('object identifier')
    const top = first < 80n ? first / 40n : 2n
    return [top, first - 40n * top, ...rest].join('.')
  }

  /** Reads a time as Unix milliseconds. */
  time(): number {
    const { tag, content } = this.element()
    const text = content.toString('latin1')
    const century = Number(text.slice(0, 2)) < 50 ? '20' : '19'
    const full = tag === Tag.utcTime ? century + text.replace(/^(\d{10})(?=\D)/, (head) => `${head}00`) : text
    const [, year, month, day, hour, minute, second, zone] =
      /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(Z|[+-](?!0000)\d{4})$/.exec(full) ?? []
    const local = `${year}-${month}-${day}T${hour}:${minute}:${second}`
    const ms = Date.parse(local + zone?.replace(/\d\d$/, ':$&'))
    const isTime = tag === Tag.utcTime || tag === Tag.generalizedTime
    // Date.parse turns February 30 into March 2.
    if (!isTime || Number.isNaN(ms) || !new Date(`${local}Z`).toISOString().startsWith(local)) throw malformed('time')
    return ms
  }
}

export function malformed(what: string): CertificateError {
  return new CertificateError(`x509: malformed ${what}`)
}
