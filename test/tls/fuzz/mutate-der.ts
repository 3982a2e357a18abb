/**
 * Mutates DER. Changing random bytes almost always breaks an outer length, and the parser then never reaches the changed
 * field. Most mutations therefore change one element, and encode the lengths around it again.
 */
import { CertificateError, DerReader, type Element, Tag } from '../../../src/platform/tls/der.ts'
import { der } from '../../support/issue-certificate.ts'
import type { SeededEntropy } from '../../support/simulated/entropy.ts'

export function pick<T>(random: SeededEntropy, choices: readonly T[]): T {
  return choices[random.below(choices.length)] as T
}

const tags = [1, 2, 3, 4, 5, 6, 0x0c, 0x12, 0x13, 0x14, 0x16, 0x17, 0x18, 0x1e, 0x1f, 0x30, 0x31]
const contextTags = [0x80, 0x81, 0x82, 0x86, 0x87, 0x88, 0xa0, 0xa1, 0xa2, 0xa3, 0xa4, 0xa6]
/** Boundaries of booleans, integers and OID arcs. */
const numbers = [
  '',
  '00',
  '01',
  '02',
  '03',
  '7f',
  '80',
  'ff',
  '0001',
  '0080',
  'ff80',
  '7fffffff',
  '0080000000',
  '2a87ffffff7f',
  '2a8880808000',
  '7fffffffffffffff',
  '008000000000000000',
  'ff7fffffffffffffff',
  '010000000000000001',
]
/** Text with a meaning in host names, mailboxes, URIs and times. */
const tokens = [
  ...'.*@:/?#[]%\\" <>^_-+0aAZ\0\t\x7f\x80',
  '..',
  '//',
  '*.',
  '%25',
  '%2e',
  '%c3',
  '%zz',
  ':80',
  '[::1]',
  '+0000',
  '-0100',
  '+2400',
  '+0060',
  '60',
  '24',
]
/** Keeps a certificate within the two length bytes that `der` writes. */
const repeatedBytesMax = 16_000

/** Returns `encoded`, which is a series of elements, with one change. */
export function mutateDer(random: SeededEntropy, encoded: Buffer): Buffer {
  const elements = split(encoded)
  if (elements.length === 0 || random.chance(0.02)) return mutateBytes(random, encoded)
  // Prefer large elements, because they contain more fields.
  const weights = elements.map(({ content }) => 4 + Math.sqrt(content.length))
  let left = random.fraction() * weights.reduce((sum, weight) => sum + weight)
  const at = weights.findIndex((weight) => {
    left -= weight
    return left < 0
  })
  const parts = elements.map((each) => each.encoded)
  return Buffer.concat(parts.with(at, mutateElement(random, elements.at(at) as Element, pick(random, parts))))
}

function mutateElement(random: SeededEntropy, { tag, content, encoded }: Element, sibling: Buffer): Buffer {
  // A bit string starts with its count of unused bits. Keys and extension values are DER inside a string.
  const head = content.subarray(0, tag === Tag.bitString ? 1 : 0)
  const inner = content.subarray(head.length)
  if (split(inner).length > 0 && random.chance(0.85)) return der(tag, head, mutateDer(random, inner))
  const number = (): Buffer => Buffer.from(pick(random, numbers), 'hex')
  const anyTag = (): number => pick(random, random.chance(0.5) ? tags : contextTags)
  const editContent = (): Buffer => der(tag, mutateBytes(random, content))
  const repeat = (): Buffer => {
    const times = random.chance(0.95) ? 2 : 1 + Math.floor(repeatedBytesMax / encoded.length)
    return Buffer.concat(Array<Buffer>(times).fill(encoded))
  }
  return pick(random, [
    ...Array<() => Buffer>(6).fill(editContent),
    repeat,
    () => Buffer.alloc(0),
    () => sibling,
    () => Buffer.concat([sibling, encoded]),
    () => Buffer.concat([encoded, der(anyTag(), number())]),
    () => Buffer.concat([encoded, number()]),
    () => der(anyTag(), content),
    () => der(anyTag(), encoded),
    () => der(tag, number()),
    () => der(tag, content.subarray(0, random.below(content.length + 1))),
    () => Buffer.concat([Buffer.of(tag, 0x82, content.length >> 8, content.length), content]),
    () => Buffer.concat([Buffer.of(tag, 0x80), content, Buffer.alloc(2)]),
  ])()
}

function mutateBytes(random: SeededEntropy, bytes: Buffer): Buffer {
  const at = pick(random, [
    0,
    Math.max(0, bytes.length - 1),
    bytes.length,
    ...Array(3).fill(random.below(bytes.length + 1)),
  ])
  const token = Buffer.from(pick(random, tokens), 'latin1')
  const [removed, inserted] = pick<readonly [number, Buffer]>(random, [
    [1, Buffer.of((bytes[at] ?? 0) ^ (1 << random.below(8)))],
    [1, random.bytes(1)],
    [1, Buffer.alloc(0)],
    [0, token],
    [1, token],
    [token.length, token],
  ])
  return Buffer.concat([bytes.subarray(0, at), inserted, bytes.subarray(at + removed)])
}

/** Returns no elements if `bytes` is not DER. */
function split(bytes: Buffer): Element[] {
  try {
    return new DerReader(bytes).all((reader) => reader.element())
  } catch (error) {
    if (error instanceof CertificateError) return []
    throw error
  }
}
