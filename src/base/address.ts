/**
 * The one parser for network addresses in flags, variables, config files and client options.
 *
 * An address is `[scheme://][host]:port` or `unix[s]:[//]path`. A missing scheme means `http`. A missing host means
 * every interface for a listener and this machine for a client. Error messages are etcd's.
 */
import { redactValue } from './redact.ts'

export type Scheme = 'http' | 'https' | 'unix' | 'unixs'

export interface HostPort {
  /** Without the brackets of an IPv6 address. */
  readonly host: string
  readonly port: number
}

/** An address as it was written. A Unix socket has a `path`, an empty `host` and port 0. */
export interface Address extends HostPort {
  readonly scheme: Scheme | undefined
  /** Empty for TCP. */
  readonly path: string
}

/** What a missing host means for a listener. */
export const everyInterface = '0.0.0.0'
/** What a missing host means for a client. */
export const localhost = 'localhost'

export interface AddressOptions {
  /** Makes the port optional. */
  readonly defaultPort?: number
  /** Drops a path, query or fragment instead of rejecting it. */
  readonly ignorePath?: boolean
}

const socketPattern = /^(unixs?):(?:\/\/)?(.*)$/is
const urlPattern = /^(?:([a-z][a-z0-9+.-]*):\/\/)?([^/?#]*)(.*)$/is
const hostPortPattern = /^(?:\[([^\]\s]+)\]|([^:[\]\s@]*))(?::(\d{1,5}))?$/

/** @throws Error that quotes the address, without any login */
export function parseAddress(given: string, { defaultPort, ignorePath = false }: AddressOptions = {}): Address {
  const text = given.trim()
  const invalid = (problem: string): Error => new Error(`${problem}: ${redactValue(text)}`)
  const malformed = (): Error => invalid('URL address does not have the form "host:port"')
  const [, socketScheme, path = ''] = socketPattern.exec(text) ?? []
  if (socketScheme !== undefined) {
    if (path === '') throw invalid('URL must name a socket file')
    return { scheme: socketScheme.length === 4 ? 'unix' : 'unixs', host: '', port: 0, path }
  }
  const [, written, authority = '', rest = ''] = urlPattern.exec(text) ?? []
  const scheme = written?.toLowerCase()
  if (text === '' || (scheme !== undefined && scheme !== 'http' && scheme !== 'https')) {
    throw invalid('URL scheme must be http, https, unix, or unixs')
  }
  const match = hostPortPattern.exec(authority)
  if (match === null || authority === '') throw malformed()
  const port = match[3] === undefined ? defaultPort : Number(match[3])
  if (port === undefined || port > 65_535) throw malformed()
  if (rest !== '' && !ignorePath) throw invalid('URL must not contain a path')
  return { scheme, host: match[1] ?? match[2] ?? '', port, path: '' }
}

/**
 * Splits a comma-separated list of addresses.
 * @throws Error if the list contains a login. A password may contain commas, so no single item can be quoted safely.
 */
export function splitAddresses(list: string): string[] {
  const items = list.split(',')
  if (!items.some((item) => item.includes('@') && !/(?:^|=)\s*unixs?:/i.test(item))) return items
  throw new Error(`URL address does not have the form "host:port": ${redactValue(list)}`)
}

/** Parses an address that must be TCP. @throws Error that quotes the address */
export function parseTcpAddress(text: string, options?: AddressOptions): Address {
  const address = parseAddress(text, options)
  if (address.path !== '') throw new Error(`URL address does not have the form "host:port": ${text}`)
  return address
}

/**
 * Fills in the scheme and the host where they are missing, and lowercases the scheme. Everything else keeps its
 * spelling, because member ids are hashes of peer URLs. Does not validate: text that is not an address is returned as
 * it is.
 */
export function completeUrl(given: string, defaultHost: string, defaultScheme: 'http' | 'https' = 'http'): string {
  const text = given.trim()
  if (socketPattern.test(text)) return text.replace(/^[a-z]+/i, (scheme) => scheme.toLowerCase())
  const [, scheme, authority = '', rest = ''] = urlPattern.exec(text) ?? []
  if (authority === '' || (scheme === undefined && !hostPortPattern.test(authority))) return text
  const host = /^:\d+$/.test(authority) ? defaultHost : ''
  return `${scheme?.toLowerCase() ?? defaultScheme}://${host}${authority}${rest}`
}

/** An IPv6 address must have no brackets. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|::1|(?:::ffff:)?127(?:\.\d+){3})$/.test(host)
}

/** `host:port`, with brackets around an IPv6 address. */
export function formatHostPort({ host, port }: HostPort): string {
  return `${bracketHost(host)}:${port}`
}

/** Puts brackets around an IPv6 address. */
export function bracketHost(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}

/** Removes the brackets around an IPv6 address. */
export function stripBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1')
}

/** Removes the port from `host[:port]`. Does not validate, and keeps brackets. */
export function stripPort(authority: string): string {
  return authority.replace(/:\d*$/, '')
}

/** True for an empty host, `0.0.0.0` and `::`. */
export function isWildcardHost(host: string): boolean {
  return /^[0.:]*$/.test(host)
}

/** True if the scheme requires TLS. */
export function isSecureScheme(scheme: Scheme | undefined): boolean {
  return scheme === 'https' || scheme === 'unixs'
}
