/** The names that a certificate is for, and how Go matches a host against them. */
import { isIP, SocketAddress } from 'node:net'
import { stripBrackets } from '../../base/address.ts'
import { CertificateError, type DerReader, malformed, Tag } from './der.ts'
import { parseUriHost } from './uri.ts'

/** Subject alternative names, or the subtrees of a name constraint. */
export interface CertificateNames {
  readonly dns: readonly string[]
  readonly emails: readonly string[]
  readonly uris: readonly string[]
  /** 4 or 16 bytes. In a constraint, a mask of the same length follows. */
  readonly ips: readonly Buffer[]
  /** True if there are names of other types, such as directory names. */
  readonly hasOthers: boolean
}

export const noNames: CertificateNames = { dns: [], emails: [], uris: [], ips: [], hasOthers: false }

/** The tags of the supported types of GeneralName. */
export const nameTags = { emails: Tag.context + 1, dns: Tag.context + 2, uris: Tag.context + 6, ips: Tag.context + 7 }

/** Sorts GeneralName elements (RFC 5280, 4.2.1.6) by type. @throws CertificateError */
export function groupNames(elements: readonly { readonly tag: number; readonly content: Buffer }[]): CertificateNames {
  const withTag = (wanted: number): Buffer[] =>
    elements.flatMap(({ tag, content }) => (tag === wanted ? [content] : []))
  const texts = (tag: number): string[] =>
    withTag(tag).map((content) => {
      if (content.some((byte) => byte >= 0x80)) throw malformed('name: it is not ASCII')
      return content.toString('latin1')
    })
  return {
    dns: texts(nameTags.dns),
    emails: texts(nameTags.emails),
    uris: texts(nameTags.uris),
    ips: withTag(nameTags.ips),
    hasOthers: elements.some(({ tag }) => !Object.values(nameTags).includes(tag)),
  }
}

/** @throws CertificateError */
export function parseAlternativeNames(extension: DerReader): CertificateNames {
  const names = groupNames(extension.enter().all((list) => list.element()))
  if (names.ips.some(({ length }) => length !== 4 && length !== 16)) throw malformed('IP address')
  for (const uri of names.uris) {
    const host = parseUriHost(uri)
    if (host === undefined || !isDomain(host))
      throw new CertificateError(`x509: cannot parse URI ${JSON.stringify(uri)}`)
  }
  return names
}

/** True for the empty string, and for non-empty labels of printable ASCII. */
export function isDomain(name: string): boolean {
  return name === '' || name.split('.').every((label) => /^[!-~]+$/.test(label))
}

/** Whether the names cover a host name or IP address. The subject's common name never counts (RFC 9525). */
export function coversHost({ dns, ips }: CertificateNames, host: string): boolean {
  const address = stripBrackets(host)
  if (isIP(address) !== 0) return ips.some((ip) => formatIp(ip) === canonicalIp(address.replace(/%.*/, '')))
  const name = host.replace(/[A-Z]/g, (letter) => letter.toLowerCase())
  const relative = name.replace(/\.$/, '')
  return dns.some((given) => {
    const pattern = given.toLowerCase()
    const suffix = pattern.replace(/^\*\./, '')
    if (!isHostName(relative) || !isHostName(suffix)) return relative !== '' && pattern === name
    return suffix === pattern ? pattern === relative : relative.replace(/^[^.]+/, '*') === pattern
  })
}

function isHostName(name: string): boolean {
  return name.split('.').every((label) => /^\w[\w-]*$/.test(label))
}

/** The usual text form of 4 or 16 bytes. An IPv4-mapped address is shown as IPv4. */
export function formatIp(bytes: Buffer): string {
  return bytes.length === 4 ? bytes.join('.') : canonicalIp(bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:'))
}

function canonicalIp(address: string): string {
  if (isIP(address) === 4) return address
  return new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=\d+\.)/, '')
}
