/**
 * The Huffman code for header strings (RFC 7541 5.2 and appendix B).
 *
 * The code is canonical: shorter codes come first, and symbols are in order within each length, so only the lengths
 * need to be listed. Decoding walks a table four bits at a time. No code is shorter than five bits, so each step emits
 * at most one symbol.
 */
import { assert } from '../../../base/assert.ts'
import type { RawBuffer } from '../../../generated/runtime/codec.ts'

/** Code lengths in bits for bytes 0 to 255 and for EOS. */
// biome-ignore format: sixteen a line
const codeBits: readonly number[] = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28,
  28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
  6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6,
  5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
  13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
  7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
  15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5,
  6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28,
  20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23,
  24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,
  22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23,
  21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
  26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25,
  19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,
  20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23,
  26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,
  30,
]
const eosSymbol = 256
const bitsMax = 30

/** The code of each symbol, in the low bits. */
const codes = canonicalCodes()

function canonicalCodes(): readonly number[] {
  const assigned = new Array<number>(codeBits.length).fill(0)
  let code = 0
  for (let bits = 1; bits <= bitsMax; bits++) {
    for (const [symbol, symbolBits] of codeBits.entries()) {
      if (symbolBits === bits) assigned[symbol] = code++
    }
    if (bits < bitsMax) code *= 2
  }
  assert(code === 2 ** bitsMax, 'the lengths make a complete code', code)
  return assigned
}

/** The decoder state for an invalid code. */
const failedState = 0xffff
/**
 * `table` holds `next << 16 | (has a symbol) << 8 | symbol` for each state and nibble. `mayEnd` marks the states in
 * which a string may end, because the pending bits are fewer than eight and all ones.
 */
const { table, mayEnd } = buildDecodingTable()

function buildDecodingTable(): { readonly table: Uint32Array; readonly mayEnd: Uint8Array } {
  // A binary tree with two children per node. A leaf is the bitwise complement of its symbol.
  const children: number[] = [0, 0]
  for (const [symbol, code] of codes.entries()) {
    let node = 0
    for (let bit = (codeBits[symbol] as number) - 1; bit >= 0; bit--) {
      const place = node * 2 + ((code >>> bit) & 1)
      if (bit === 0) children[place] = ~symbol
      else {
        if (children[place] === 0) {
          children[place] = children.length / 2
          children.push(0, 0)
        }
        node = children[place] as number
      }
    }
  }
  const states = children.length / 2
  const table = new Uint32Array(states * 16)
  for (let state = 0; state < states; state++) {
    for (let nibble = 0; nibble < 16; nibble++) table[state * 16 + nibble] = step(children, state, nibble)
  }
  const mayEnd = new Uint8Array(states)
  for (let node = 0, ones = 0; ones < 8; ones++) {
    mayEnd[node] = 1
    node = children[node * 2 + 1] as number
  }
  return { table, mayEnd }
}

function step(children: readonly number[], state: number, nibble: number): number {
  let node = state
  let emitted = 0
  for (let bit = 3; bit >= 0; bit--) {
    const child = children[node * 2 + ((nibble >>> bit) & 1)] as number
    if (child >= 0) {
      node = child
      continue
    }
    const symbol = ~child
    // EOS must not appear in a string (RFC 7541 5.2).
    if (symbol === eosSymbol) return failedState * 0x10000
    emitted = 0x100 | symbol
    node = 0
  }
  return (node << 16) | emitted
}

/** Safe to reuse, because decoding is synchronous and returns a string. */
let scratch = Buffer.allocUnsafeSlow(4_096) as RawBuffer

/**
 * Decodes the bytes in [`from`, `to`) to a Latin-1 string.
 * @returns undefined for an invalid code, or for padding other than up to seven one bits
 */
export function huffmanDecode(buffer: Buffer, from: number, to: number): string | undefined {
  // No code is shorter than five bits.
  const bytesMax = Math.ceil(((to - from) * 8) / 5)
  if (scratch.length < bytesMax) scratch = Buffer.allocUnsafeSlow(bytesMax * 2) as RawBuffer
  let state = 0
  let length = 0
  for (let at = from; at < to; at++) {
    const byte = buffer[at] as number
    const high = table[state * 16 + (byte >>> 4)] as number
    if (high & 0x100) scratch[length++] = high & 0xff
    state = high >>> 16
    if (state === failedState) return undefined
    const low = table[state * 16 + (byte & 0xf)] as number
    if (low & 0x100) scratch[length++] = low & 0xff
    state = low >>> 16
    if (state === failedState) return undefined
  }
  return mayEnd[state] === 1 ? scratch.latin1Slice(0, length) : undefined
}

/** The number of bytes that {@link huffmanEncode} writes for a Latin-1 string. */
export function huffmanSize(text: string): number {
  let bits = 0
  for (let i = 0; i < text.length; i++) bits += codeBits[text.charCodeAt(i) & 0xff] as number
  return Math.ceil(bits / 8)
}

/** Encodes a Latin-1 string and returns the end offset. The buffer must be large enough. */
export function huffmanEncode(text: string, buffer: Buffer, start: number): number {
  let at = start
  let pending = 0
  let pendingBits = 0
  for (let i = 0; i < text.length; i++) {
    const symbol = text.charCodeAt(i) & 0xff
    let bits = codeBits[symbol] as number
    const code = codes[symbol] as number
    while (bits > 0) {
      const taken = Math.min(bits, 8 - pendingBits)
      bits -= taken
      pending = (pending << taken) | ((code >>> bits) & ((1 << taken) - 1))
      pendingBits += taken
      if (pendingBits === 8) {
        buffer[at++] = pending
        pending = 0
        pendingBits = 0
      }
    }
  }
  if (pendingBits > 0) buffer[at++] = (pending << (8 - pendingBits)) | ((1 << (8 - pendingBits)) - 1)
  return at
}
