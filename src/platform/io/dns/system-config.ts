/** Reads the files that configure name resolution on Linux: hosts(5), resolv.conf(5) and nsswitch.conf(5). */
import { readFileSync, statSync } from 'node:fs'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { errorCode } from '../files.ts'

export interface ResolvConf {
  readonly servers: readonly string[]
  readonly searchDomains: readonly string[]
  /** A name with at least this many dots is tried without a search domain first. */
  readonly ndots: number
  /** How long one query may take, retransmissions included. */
  readonly deadlineMs: number
}

export interface Hosts {
  /** Keyed by lower-case name. */
  readonly addresses: ReadonlyMap<string, readonly string[]>
  readonly names: ReadonlyMap<string, readonly string[]>
}

export interface SystemConfig {
  hosts(): Hosts
  resolvConf(): ResolvConf
  /** True if nsswitch.conf lists a source that only the C library can query, such as mDNS or `myhostname`. */
  hasOtherSources(): boolean
}

/** Each file is parsed again when it changes. A missing file counts as empty. */
export function readSystemConfig(directory = '/etc'): SystemConfig {
  return {
    hosts: cachedFileParser(join(directory, 'hosts'), parseHosts),
    resolvConf: cachedFileParser(join(directory, 'resolv.conf'), (text) => parseResolvConf(text, hostname())),
    hasOtherSources: cachedFileParser(join(directory, 'nsswitch.conf'), listsOtherSources),
  }
}

/** The names to query for `host`, in order. */
export function searchNames(host: string, { searchDomains, ndots }: ResolvConf): string[] {
  if (host.endsWith('.')) return [host]
  const qualified = searchDomains.map((domain) => `${host}.${domain}`)
  return host.split('.').length > ndots ? [host, ...qualified] : [...qualified, host]
}

export function parseHosts(text: string): Hosts {
  const addresses = new Map<string, string[]>()
  const names = new Map<string, string[]>()
  for (const [address = '', ...aliases] of fieldsByLine(text)) {
    if (isIP(address) === 0) continue
    for (const alias of aliases) {
      append(addresses, alias.toLowerCase().replace(/\.$/, ''), address)
      append(names, address, alias)
    }
  }
  return { addresses, names }
}

/** Defaults and upper limits are those of glibc. */
export function parseResolvConf(text: string, ownHostname: string): ResolvConf {
  const servers: string[] = []
  let domains = [ownHostname.split('.').slice(1).join('.')]
  const options = new Map<string, number>()
  for (const [keyword, ...values] of fieldsByLine(text)) {
    if (keyword === 'nameserver') servers.push(...values.slice(0, 1))
    else if (keyword === 'search' || keyword === 'domain') domains = values
    else if (keyword === 'options') {
      for (const [, name = '', value] of values.join(' ').matchAll(/(\w+):(\d+)/g)) options.set(name, Number(value))
    }
  }
  const option = (name: string, fallback: number, min: number, max: number): number =>
    Math.max(min, Math.min(max, options.get(name) ?? fallback))
  return {
    servers: servers.length > 0 ? servers.slice(0, 3) : ['127.0.0.1'],
    searchDomains: domains.map((domain) => domain.replace(/\.$/, '')).filter((domain) => domain !== ''),
    ndots: option('ndots', 1, 0, 15),
    deadlineMs: 1000 * option('timeout', 5, 1, 30) * option('attempts', 2, 1, 5),
  }
}

function listsOtherSources(text: string): boolean {
  const sources = fieldsByLine(text.replace(/\[.*?\]/g, ' ')).find(([database]) => database === 'hosts:')
  return sources?.slice(1).some((source) => source !== 'files' && source !== 'dns') ?? false
}

function fieldsByLine(text: string): string[][] {
  return text.split('\n').map((line) =>
    line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/),
  )
}

function append(lists: Map<string, string[]>, key: string, value: string): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else list.push(value)
}

/** Reads synchronously: the files are small and local, and an asynchronous read would wait behind disk writes. */
function cachedFileParser<T>(path: string, parse: (text: string) => T): () => T {
  let cached: { readonly version: string; readonly value: T } | undefined
  return () => {
    try {
      const { ino, size, mtimeMs } = statSync(path)
      const version = `${ino} ${size} ${mtimeMs}`
      if (cached?.version !== version) cached = { version, value: parse(readFileSync(path, 'utf8')) }
      return cached.value
    } catch (error) {
      if (errorCode(error) === 'ENOENT' || errorCode(error) === 'EACCES') return parse('')
      throw error
    }
  }
}
