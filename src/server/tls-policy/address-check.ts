/**
 * Checks, as etcd does, that a peer connects from an address that its certificate covers. The address must be listed in
 * the certificate, or resolve to one of its names, or one of its names must resolve to the address. A certificate
 * without names or addresses passes.
 */

import type { PeerCertificate } from 'node:tls'
import type { NameService } from '../../platform/io/dns/name-service.ts'
import { unmapIpv4 } from '../../platform/io/dual-stack.ts'
import { parseCertificate } from '../../platform/tls/certificate.ts'
import { coversHost } from '../../platform/tls/names.ts'

/** Returns Go's or etcd's error message if the address does not match. */
export async function checkCertificateAddress(
  certificate: PeerCertificate,
  remoteAddress: string,
  resolver: NameService,
): Promise<string | undefined> {
  const names = alternativeNames(certificate.subjectaltname ?? '')
  if (names.dns.length === 0 && names.ip.length === 0) return undefined
  const address = unmapIpv4(remoteAddress)
  // A client on a Unix socket is on this machine and has access to the socket file.
  if (address === '') return undefined
  if (names.ip.length > 0) {
    if (coversHost(parseCertificate(certificate.raw).names, address)) return undefined
    if (names.dns.length === 0) return `x509: certificate is valid for ${names.ip.join(', ')}, not ${address}`
  }
  const found = await resolves(address, names.dns, resolver)
  if (found === true) return undefined
  const listed = names.dns.map((name) => JSON.stringify(name)).join(' ')
  const why = found === false ? '' : ` (${found.message})`
  return `tls: ${JSON.stringify(address)} does not match any of DNSNames [${listed}]${why}`
}

/**
 * True if DNS links the address to one of `names`. Otherwise returns the error of a failed lookup, or false. All
 * lookups run concurrently and the first match decides, so a lookup that hangs does not delay the connection.
 */
async function resolves(address: string, names: readonly string[], resolver: NameService): Promise<boolean | Error> {
  const wildcards = names.filter((name) => name.startsWith('*.')).map((name) => name.slice(1))
  const exact = names.filter((name) => !name.startsWith('*.'))
  const isListed = (name: string): boolean => exact.includes(name) || wildcards.some((suffix) => name.endsWith(suffix))
  const checks = [
    resolver.namesOf(address).then((found) => found.some((name) => isListed(name.replace(/\.$/, '')))),
    ...exact.map((name) => resolver.addressesOf(name).then((found) => found.includes(address))),
  ]
  try {
    return await Promise.any(checks.map(async (check) => (await check) || Promise.reject(false)))
  } catch (error) {
    return (error as AggregateError).errors.findLast((each) => each instanceof Error) ?? false
  }
}

/** Parses Node's text form: `DNS:a.b, IP Address:10.0.0.1, DNS:"with, a comma"`. */
function alternativeNames(text: string): { readonly dns: readonly string[]; readonly ip: readonly string[] } {
  const dns: string[] = []
  const ip: string[] = []
  for (const [, kind, value = ''] of text.matchAll(/(?:^|, )([^:,]+):("(?:\\.|[^"\\])*"|[^,]*)/g)) {
    if (kind === 'DNS') dns.push(value)
    else if (kind === 'IP Address') ip.push(value)
  }
  return { dns, ip }
}
