/** URL lists in flags: where a member listens, what it advertises, and which members it contacts. */
import {
  completeUrl,
  everyInterface,
  localhost,
  parseAddress,
  type Scheme,
  splitAddresses,
} from '../../base/address.ts'

export interface Url {
  readonly scheme: Scheme
  /** Without IPv6 brackets. Empty for a Unix socket. */
  readonly host: string
  /** 0 selects any free port. Always 0 for a Unix socket. */
  readonly port: number
  /** The Unix socket path. Empty for http and https. */
  readonly path: string
  /** With scheme and host filled in. This text is advertised, logged and hashed into member ids. */
  readonly text: string
}

/** How a URL is used. A missing host means all interfaces for `listen`, and otherwise this machine. */
export type UrlUse = 'listen' | 'advertise' | 'dial'

/** @throws Error with etcd's text */
export function parseUrl(given: string, use: UrlUse = 'dial'): Url {
  const { scheme, host, port, path } = parseAddress(given)
  // `http://$IP:2379` becomes `http://:2379` when the variable is unset. Advertising localhost instead would hide that
  // mistake, so the host stays empty and `checkValues` rejects it, as etcd does.
  const keepsEmptyHost = use === 'advertise' && scheme !== undefined
  const defaultHost = path !== '' || keepsEmptyHost ? '' : use === 'listen' ? everyInterface : localhost
  return { scheme: scheme ?? 'http', host: host || defaultHost, port, path, text: completeUrl(given, defaultHost) }
}

/** Parses a comma-separated list. The result has no duplicates and is sorted by text, as in etcd. */
export function parseUrls(list: string, use: UrlUse = 'dial'): readonly Url[] {
  if (list.trim() === '') return []
  const urls = new Map<string, Url>()
  for (const text of splitAddresses(list)) {
    const url = parseUrl(text, use)
    urls.set(url.text, url)
  }
  return [...urls.values()].toSorted((a, b) => (a.text < b.text ? -1 : 1))
}

/** Formats the list in flag syntax. */
export function formatUrlList(urls: readonly Url[]): string {
  return urlStrings(urls).join(',')
}

export function urlStrings(urls: readonly Url[]): string[] {
  return urls.map(({ text }) => text)
}

/** True if `host` is an IP address rather than a name. */
export function isIpAddress(host: string): boolean {
  if (host.includes(':')) return /^[0-9a-f:.]+(%\w+)?$/i.test(host)
  const parts = host.split('.')
  return parts.length === 4 && parts.every((part) => /^\d{1,3}$/.test(part) && Number(part) <= 255)
}
