/**
 * Discovers the other pods of the StatefulSet through the headless Service, whose name is this pod's host name without
 * the first label.
 *
 *   keelson-2 . keelson-peers.db.svc        SRV _peer._tcp.keelson-peers.db.svc -> keelson-0.keelson-peers.db.svc... : 2380
 *
 * DNS is used to find peers, never to count them: an empty response implies nothing about the cluster. Queries use
 * c-ares, which unlike `getaddrinfo` does not block a thread. c-ares applies no search path, so this module tries the
 * suffixes from resolv.conf.
 */
import { Resolver } from 'node:dns/promises'
import { systemConfig } from '../../platform/io/dns/lookup.ts'

interface Dns extends Pick<Resolver, 'resolveSrv'> {
  resolve4(name: string): Promise<string[]>
  resolve6(name: string): Promise<string[]>
}

const srvPrefix = '_peer._tcp.'
const timeoutMs = 1_000

/** Peer URLs of the pods found in DNS. The list may be empty and may include this pod. */
export async function findPeers(advertised: readonly string[]): Promise<string[]> {
  const resolver = new Resolver({ timeout: timeoutMs, tries: 1 })
  const suffixes = systemConfig.resolvConf().searchDomains
  const found = await Promise.all(advertised.map((url) => resolvePeerUrls(url, resolver, suffixes)))
  return [...new Set(found.flat())]
}

export async function resolvePeerUrls(url: string, resolver: Dns, suffixes: readonly string[]): Promise<string[]> {
  const [, scheme, host, port] = /^(https?):\/\/([^:/[\]]+):(\d+)$/.exec(url) ?? []
  const domain = host?.slice(host.indexOf('.') + 1)
  if (scheme === undefined || host === undefined || domain === undefined || !host.includes('.')) return []
  for (const name of [domain, ...suffixes.map((suffix) => `${domain}.${suffix}`)]) {
    const records = await resolveOrEmpty(() => resolver.resolveSrv(`${srvPrefix}${name}`))
    if (records.length > 0)
      return records.map((record) => `${scheme}://${toAdvertisedHost(record.name, domain)}:${record.port}`)
    // Without a named port there are no SRV records. Fall back to addresses, unless a certificate has to match a name.
    const addresses = scheme === 'http' ? await resolveAddresses(name, resolver) : []
    if (addresses.length > 0) return addresses.map((address) => `${scheme}://${address}:${port}`)
  }
  return []
}

/** Resolves IPv4 and IPv6 addresses, formatted for use in a URL. */
async function resolveAddresses(name: string, resolver: Dns): Promise<string[]> {
  const [ipv4, ipv6] = await Promise.all([
    resolveOrEmpty(() => resolver.resolve4(name)),
    resolveOrEmpty(() => resolver.resolve6(name)),
  ])
  return [...ipv4, ...ipv6.map((address) => `[${address}]`)]
}

/**
 * Converts an SRV target to the host name that the pod advertises by removing the Kubernetes cluster domain, which
 * member certificates need not include.
 */
export function toAdvertisedHost(target: string, domain: string): string {
  const host = `${target.slice(0, target.indexOf('.'))}.${domain}`
  return `${target}.`.startsWith(`${host}.`) ? host : target.replace(/\.$/, '')
}

/** Treats a missing name or an unresponsive DNS server as an empty result. Callers that need a peer retry. */
async function resolveOrEmpty<T>(query: () => Promise<T[]>): Promise<T[]> {
  return query().catch(() => [])
}
