/** The URIs in a certificate. Go rejects the whole certificate unless `url.Parse` accepts each of them. */
import { isIPv6 } from 'node:net'

const partsPattern = /^(?:([a-z][a-z\d+.-]*):)?([^?#]*)[^#]*(?:#(.*))?$/i
const userInfoPattern = /^[\w.~!$&'()*+,;=:%@-]*$/
/** Go unescapes only `%25` and non-ASCII bytes in a host, and a certificate's host must be ASCII. */
const hostPattern = /^(?:[\w.~!$&'()*+,;=:<>"\]-]|%25)*$/
const ipLiteralPattern = /^\[([^%\]]*)(?:%25[\w.~-]+)?\](?::\d*)?$/
const badEscapePattern = /%(?![\da-f]{2})/i

/** Returns the host with its port, which is empty if the URI has none. Returns undefined for an invalid URI. */
export function parseUriHost(uri: string): string | undefined {
  if (/[^ -~]/.test(uri)) return undefined
  const [, scheme, rest = '', fragment = ''] = partsPattern.exec(uri) ?? []
  if (badEscapePattern.test(fragment)) return undefined
  const isOpaque = scheme !== undefined && !rest.startsWith('/')
  if (isOpaque) return ''
  if (badEscapePattern.test(rest) || /^[^/]*:/.test(rest)) return undefined
  const authority = /^\/\/([^/]*)/.exec(rest)?.[1] ?? ''
  const hostAt = authority.lastIndexOf('@') + 1
  const host = authority.slice(hostAt)
  const isValid = userInfoPattern.test(authority.slice(0, hostAt)) && isValidHost(host, /^https?$/i.test(scheme ?? ''))
  return isValid ? host.replaceAll('%25', '%') : undefined
}

/** Other schemes than HTTP may list several hosts, each with a port. */
function isValidHost(host: string, isHttp: boolean): boolean {
  if (host.startsWith('[')) return isIPv6(ipLiteralPattern.exec(host)?.[1] ?? '')
  const colonAt = isHttp ? host.indexOf(':') : host.lastIndexOf(':')
  return hostPattern.test(host) && (colonAt === -1 || /^\d*$/.test(host.slice(colonAt + 1)))
}
