/**
 * Certificate revocation lists (RFC 5280, 5), in DER as in etcd, or in PEM.
 *
 * As in etcd, only the serial number is compared. The list's signature and `nextUpdate` are not checked, so a list that
 * was not renewed in time does not lock out every client.
 */

import type { Certificate } from '../../platform/tls/certificate.ts'
import { DerReader, malformed, Tag } from '../../platform/tls/der.ts'
import { describeFormat, hasOpenBlock } from '../../platform/tls/pem.ts'

/** The body may have single dashes in its headers, but no other marker. */
const pemBlock = /-----BEGIN ([A-Z0-9 ]+)-----([^-]*(?:-(?!----)[^-]*)*)-----END \1-----/g
const pemHeader = /^.*:.*$/gm
const comment = /^(?:\xef\xbb\xbf)?[ \t]*#.*/gm
/** The start of the object identifier of an attribute in the issuer's name, in DER. */
const nameAttribute = '\x06\x03\x55'

export type RevokedSerials = ReadonlySet<string>

/** @throws Error if `bytes` is not a revocation list, or has a list that cannot be read */
export function parseRevocationList(bytes: Buffer): RevokedSerials {
  const text = bytes.toString('latin1')
  if (text.includes('-----BEGIN')) return new Set(readPem(text))
  const reader = new DerReader(decode(text))
  if (!reader.isNext(Tag.sequence))
    throw new Error(`it ${describeFormat(bytes)}, where a revocation list in DER or PEM belongs`)
  // Like Go, ignores any other bytes after the lists.
  return new Set(readLists(reader))
}

/** Skips text, comments and other kinds of block. Skipping a damaged list would accept the certificates that it revokes. */
function readPem(text: string): string[] {
  const lists: string[][] = []
  const outsideBlocks = text.replace(pemBlock, (block, label: string, body: string, offset: number) => {
    const base64 = body.replace(pemHeader, '')
    if (/[^\sA-Za-z0-9+/=]/.test(base64)) return block
    if (label === 'X509 CRL') {
      const reader = new DerReader(decodeBase64(base64))
      lists.push(readLists(reader))
      if (!reader.isEmpty) throw damagedAt(text.slice(0, offset).split('\n').length)
    }
    return block.replace(/[^\n]+/g, '')
  })
  const damaged = outsideBlocks.replace(comment, '').split('\n').findIndex(isEncodedData)
  if (damaged !== -1) throw damagedAt(damaged + 1)
  if (hasOpenBlock(Buffer.from(text.replace(comment, ''), 'latin1'))) throw damagedAt(text.trimEnd().split('\n').length)
  if (lists.length === 0) throw new Error('no X509 CRL in it')
  return lists.flat()
}

/** True for DER and for a full line of base64, also in UTF-16, but not for a fingerprint or the output of `openssl crl -text`. */
function isEncodedData(line: string): boolean {
  return line.includes(nameAttribute) || (/(?:[A-Za-z0-9+/]\0?){60}/.test(line) && !/:|[0-9a-f]{60}/i.test(line))
}

function damagedAt(line: number): Error {
  return new Error(`the list at line ${line} is damaged, or lacks its BEGIN or END line: copy that list again`)
}

/** A list that was copied from a Secret or an API may be in base64 or hex, without PEM's markers. */
function decode(text: string): Buffer {
  return text.startsWith('M') ? decodeBase64(text) : Buffer.from(text, text.startsWith('30') ? 'hex' : 'latin1')
}

/** Node.js stops decoding at the first padding, which concatenated lists have in the middle. */
function decodeBase64(text: string): Buffer {
  return Buffer.concat(text.split(/=+/).map((part) => Buffer.from(part, 'base64')))
}

/** Reads one list, and those that follow it directly. */
function readLists(reader: DerReader): string[] {
  const lists = [readSerials(reader)]
  while (reader.isNext(Tag.sequence)) lists.push(readSerials(reader))
  return lists.flat()
}

function readSerials(reader: DerReader): string[] {
  const fields = reader.enter().enter()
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
