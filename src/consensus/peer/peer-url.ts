/** Parses peer URLs: `http://host:port`, `https://host:port`, `unix://path`, `unixs://path`. */
import { isIP } from 'node:net'
import { type Address, formatHostPort, isSecureScheme, parseAddress } from '../../base/address.ts'

export type PeerAddress = { readonly host: string; readonly port: number } | { readonly path: string }

export interface PeerUrl {
  readonly secure: boolean
  readonly address: PeerAddress
  readonly text: string
}

/** @throws Error if the URL is invalid, which is rare because flags and member lists are validated earlier */
export function parsePeerUrl(text: string): PeerUrl {
  const url = tryParse(text)
  if (url === undefined) throw new Error(`invalid peer URL: ${text}`)
  return url
}

/** True if `parsePeerUrl` accepts the string. */
export function isPeerUrl(text: string): boolean {
  return tryParse(text) !== undefined
}

/** True if the URL is valid, and has neither an IP address nor a socket path. */
export function hasHostName(text: string): boolean {
  const address = tryParse(text)?.address
  return address !== undefined && 'host' in address && isIP(address.host) === 0
}

/** Unlike a URL in a flag, a stored peer URL must have both a scheme and a host (or socket path). */
function tryParse(text: string): PeerUrl | undefined {
  let parsed: Address
  try {
    parsed = parseAddress(text, { ignorePath: true })
  } catch {
    return undefined
  }
  const { scheme, host, port, path } = parsed
  if (scheme === undefined || (host === '' && path === '')) return undefined
  return { secure: isSecureScheme(scheme), address: path === '' ? { host, port } : { path }, text }
}

/** Formats the URL of a bound listener, with the actual port in place of port 0. */
export function formatBoundUrl(url: PeerUrl, port: number): string {
  if ('path' in url.address) return url.text
  const { host } = url.address
  return `${url.secure ? 'https' : 'http'}://${formatHostPort({ host, port })}`
}
