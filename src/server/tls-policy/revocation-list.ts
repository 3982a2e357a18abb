/**
 * Certificate revocation lists (RFC 5280, 5), in DER as in etcd, or in PEM.
 *
 * As in etcd, only the serial number is compared. The list's signature and `nextUpdate` are not checked, so a list that
 * was not renewed in time does not lock out every client.
 *
 * A skipped list would admit the clients that it revokes. Every part of a file is therefore either read as a list, or searched for
 * traces of one. The search looks at the content, because labels can be wrong, and a line of notes can resemble base64.
 */

import { type Certificate, parseCertificate } from '../../platform/tls/certificate.ts'
import { CertificateError, DerReader, malformed, Tag } from '../../platform/tls/der.ts'
import { decodeBase64, describeFormat, type PemPart, readPem, removeComments } from '../../platform/tls/pem.ts'

export const revocationFileBytesMax = 64 << 20

export type RevokedSerials = ReadonlySet<string>

const sequence = String.raw`\x30(?:[\x00-\x7f]|\x81.|\x82.{2}|\x83.{3}|\x84.{4})`
/** The first bytes of a list in DER: two sequences, an optional version, and the signature algorithm. */
const listStart = new RegExp(String.raw`${sequence}${sequence}(?:\x02\x01[\x00\x01])?\x30.\x06`, 's')
const separators = Buffer.from('\0\t\n\r ')

/** What may be a list in the text outside blocks, and how to confirm it. */
const traces: readonly (readonly [RegExp, (found: string, revoked: RevokedSerials) => boolean])[] = [
  // The start of a list in base64 or hex.
  [/(?=(M[A-Za-z0-9+/\s]{23,40}))/g, (found) => findList(Buffer.from(found, 'base64')) === 0],
  [/(?=(30[\da-f:\s]{30,70}))/gi, (found) => findList(Buffer.from(found.replace(/\W/g, ''), 'hex')) === 0],
  // Two full lines from the middle of a block, unless they are fingerprints.
  [/^((?:[A-Za-z0-9+/]{64}\n){2})/gm, (found) => /[g-z]/i.test(found)],
  // The rest of a list on one line, whose start has completed a truncated list in DER. No checksum is this long.
  [/^([A-Za-z0-9+/]{140})/g, () => true],
  // PEM in base64, as in a Secret.
  [/(LS0tLS1CRUdJT)/g, () => true],
  // An entry that `openssl crl -text` has printed, without the list itself.
  [/Serial Number: (\w+)\s+Revocation Date/g, (found, revoked) => !revoked.has(normalizeSerial(found.toLowerCase()))],
]

/** @throws Error if `file` has no list, or with the place of a list that cannot be read */
export function parseRevocationList(file: Buffer): RevokedSerials {
  const { lists, end } = readLists(file, (offset) => `byte ${offset}`)
  const atLine = (line: number): string => (lists.length === 0 ? `line ${line}` : `line ${line} after byte ${end}`)
  const texts: PemPart[] = []
  const encoded = readPem(lists.length === 0 ? file : file.subarray(end)).flatMap((part) => {
    const bytes = decodeLists(part)
    if (bytes === undefined) {
      if (part.bytes === undefined) texts.push(part)
      return []
    }
    const read = readLists(bytes, () => atLine(part.line))
    if (read.lists.length === 0 || read.end < bytes.length) throw unreadableAt(atLine(part.line))
    return read.lists
  })
  const revoked = new Set([...lists, ...encoded].flat())
  const lost = [...texts.flatMap((part) => findTraces(part, revoked)), ...findUnpairedMarker(texts)]
  if (lost.length > 0) throw unreadableAt(atLine(lost.reduce((a, b) => Math.min(a, b))))
  // In a file in UTF-16, appended DER has been decoded as text, and has left no trace.
  const appended = findList(file.subarray(end))
  if (appended !== -1) throw unreadableAt(`byte ${end + appended}`)
  if (lists.length + encoded.length > 0) return revoked
  throw new Error(
    texts.length > 1
      ? 'no X509 CRL in it'
      : `it ${describeFormat(file)}, where a revocation list in DER or PEM belongs`,
  )
}

function unreadableAt(place: string, cause?: unknown): Error {
  const remedy = "replace it with the output of 'openssl crl -in LIST'"
  return new Error(`the list at ${place} is damaged, or is in an unsupported format: ${remedy}`, { cause })
}

/** Returns the content of a part that must consist of lists, and undefined for any other part. */
function decodeLists({ label, bytes, text }: PemPart): Buffer | undefined {
  if (label?.includes('CRL')) return bytes ?? Buffer.alloc(0)
  if (bytes !== undefined) return findList(bytes) === -1 || isCertificate(bytes) ? undefined : bytes
  // A list that was copied from a Secret or an API may be in base64 or hex, without markers.
  const compact = removeComments(text).replace(/\s+/g, '')
  const bare = /[^\da-f]/i.test(compact) ? decodeBase64(compact) : Buffer.from(compact, 'hex')
  return bare !== undefined && findList(bare) === 0 ? bare : undefined
}

/** Returns the offset of the first list, or -1. */
function findList(bytes: Buffer): number {
  return bytes.toString('latin1').search(listStart)
}

/** A certificate of version 1 can start with the same bytes as a list. */
function isCertificate(bytes: Buffer): boolean {
  try {
    return parseCertificate(bytes).encoded.length === bytes.length
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error
    return false
  }
}

/** Returns the first line with each kind of trace. Binary data, such as DER or an archive, counts even in a comment. */
function findTraces({ text, line }: PemPart, revoked: RevokedSerials): number[] {
  const lineOf = ({ input, index }: RegExpExecArray): number => line + input.slice(0, index).split('\n').length - 1
  // biome-ignore lint/suspicious/noControlCharactersInRegex: no text has these characters, and all DER does
  const binary = /[\x01-\x06]/.exec(text)
  if (binary !== null) return [lineOf(binary)]
  const uncommented = removeComments(text)
  return traces.flatMap(([pattern, isList]) => {
    for (const found of uncommented.matchAll(pattern)) if (isList(found[1] ?? '', revoked)) return [lineOf(found)]
    return []
  })
}

/** A marker may be all that remains of a list. An extra pair of markers, as a template adds it around a block, is harmless. */
function findUnpairedMarker(texts: readonly PemPart[]): number[] {
  const open: number[] = []
  for (const { text, line } of texts) {
    for (const [index, content] of text.split('\n').entries()) {
      if (/^\s*-----(BEGIN|BE?G?I?$)/.test(content)) open.push(line + index)
      if (/^\s*-----END/.test(content) && open.pop() === undefined) return [line + index]
    }
  }
  return open.slice(0, 1)
}

/** Reads the lists in DER at the start of `bytes`, and the white space around them. Returns the serial numbers of each. */
function readLists(bytes: Buffer, describePlace: (offset: number) => string): { lists: string[][]; end: number } {
  const lists: string[][] = []
  for (let end = 0; ;) {
    while (end < bytes.length && separators.includes(bytes.readUInt8(end))) end++
    const rest = bytes.subarray(end)
    // The tag of a sequence is also the digit 0, with which a note may start.
    const isDer = rest[0] === Tag.sequence && ((rest[1] ?? 0x80) >= 0x80 || findList(rest.subarray(0, 32)) === 0)
    if (!isDer) return { lists, end }
    try {
      const { encoded } = new DerReader(rest).element()
      lists.push(readSerials(new DerReader(encoded)))
      end += encoded.length
    } catch (error) {
      throw error instanceof CertificateError ? unreadableAt(describePlace(end), error) : error
    }
  }
}

function readSerials(reader: DerReader): string[] {
  const list = reader.enter()
  const fields = list.enter()
  list.element(Tag.sequence) // signatureAlgorithm
  // A list that is cut off in its signature takes the start of the next list for the rest.
  if (findList(list.element(Tag.bitString).content) !== -1 || !list.isEmpty) throw malformed('signature')
  if (fields.isNext(Tag.integer)) fields.integer() // version
  fields.element(Tag.sequence) // signature
  fields.element(Tag.sequence) // issuer
  if (!skipTime(fields)) throw malformed('thisUpdate')
  skipTime(fields) // nextUpdate
  const entries = fields.enterIfNext(Tag.sequence)
  fields.enterIfNext(Tag.contextConstructed) // crlExtensions
  if (!fields.isEmpty) throw malformed('crl')
  return entries?.all((rest) => normalizeSerial(rest.enter().element(Tag.integer).content.toString('hex'))) ?? []
}

function skipTime(fields: DerReader): boolean {
  const isTime = fields.isNext(Tag.utcTime) || fields.isNext(Tag.generalizedTime)
  if (isTime) fields.element()
  return isTime
}

/** Returns etcd's error message if any certificate that the peer presented is revoked. */
export function checkRevocation(
  presented: readonly Pick<Certificate, 'serial'>[],
  revoked: RevokedSerials,
): string | undefined {
  const found = presented.map(({ serial }) => serial.toString(16)).find((serial) => revoked.has(serial))
  return found === undefined ? undefined : `transport: certificate serial ${found} revoked`
}

function normalizeSerial(serial: string): string {
  return serial.replace(/^0+(?=.)/, '')
}
