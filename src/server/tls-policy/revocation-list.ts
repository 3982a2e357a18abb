/**
 * Certificate revocation lists (RFC 5280, 5), in DER as in etcd, or in PEM.
 *
 * As in etcd, only the serial number is compared. The list's signature and `nextUpdate` are not checked, so a list that
 * was not renewed in time does not lock out every client.
 */

import type { Certificate } from '../../platform/tls/certificate.ts'
import { DerReader, malformed, Tag } from '../../platform/tls/der.ts'

const pemBlock = /-----BEGIN X509 CRL-----(.*?)-----END X509 CRL-----/gs
const pemHeader = /^.*:.*$/gm

export type RevokedSerials = ReadonlySet<string>

/** @throws Error if `bytes` is not a revocation list */
export function parseRevocationList(bytes: Buffer): RevokedSerials {
  const text = bytes.toString('latin1')
  const lists = text.includes('-----BEGIN')
    ? Array.from(text.matchAll(pemBlock), ([, body = '']) => Buffer.from(body.replace(pemHeader, ''), 'base64'))
    : [Buffer.from(text, encodingOf(text))]
  if (lists.length === 0) throw new Error('no X509 CRL in it')
  return new Set(lists.flatMap(readSerials))
}

/** A list that was copied from a Secret or an API may be in base64 or hex, without PEM's markers. */
function encodingOf(text: string): BufferEncoding {
  return text.startsWith('M') ? 'base64' : text.startsWith('30') ? 'hex' : 'latin1'
}

/** Like Go, ignores any bytes after the list. */
function readSerials(der: Buffer): string[] {
  const fields = new DerReader(der).enter().enter()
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
