/**
 * Discovers endpoints from DNS SRV records. `_etcd-client-ssl._tcp.<domain>` lists members with TLS, and
 * `_etcd-client._tcp.<domain>` those without. A `-<name>` suffix on the service distinguishes clusters in the same
 * domain. `etcd-server` in place of `etcd-client` lists the peer addresses.
 */

import type { SrvRecord } from 'node:dns'
import { resolveSrv } from 'node:dns/promises'
import { ExitCode, Failure } from './failure.ts'

export interface Discovery {
  /** Empty disables discovery. */
  readonly domain: string
  readonly name: string
  /** True if members without TLS may be used. */
  readonly insecure: boolean
}

/** A member as described by its SRV record. */
export interface DiscoveredMember {
  readonly scheme: 'https' | 'http'
  readonly host: string
  readonly port: number
  readonly priority: number
  readonly weight: number
}

type Resolve = (service: string) => Promise<readonly SrvRecord[]>

/** Returns client endpoints in the order of `discoverMembers`. Unless `insecure` is set, only those with TLS. */
export async function discoverEndpoints(
  { domain, name, insecure }: Discovery,
  warn: (line: string) => void,
  resolve: Resolve = resolveSrv,
): Promise<readonly string[]> {
  const found = await discoverMembers({ domain, name, service: 'etcd-client' }, resolve)
  const used = found.filter(({ scheme }) => insecure || scheme === 'https')
  for (const member of found) {
    if (!used.includes(member)) warn(`ignoring discovered insecure endpoint "${endpointOf(member)}"`)
  }
  return used.map(endpointOf)
}

export function endpointOf({ scheme, host, port }: DiscoveredMember): string {
  return `${scheme}://${host}:${port}`
}

/**
 * Returns all members in priority order, those with TLS first. Returns none if there is no domain.
 * @throws Failure if both lookups fail
 */
export async function discoverMembers(
  { domain, name, service }: Pick<Discovery, 'domain' | 'name'> & { readonly service: 'etcd-client' | 'etcd-server' },
  resolve: Resolve = resolveSrv,
): Promise<readonly DiscoveredMember[]> {
  if (domain === '') return []
  const services = [
    { scheme: 'https', records: `${service}-ssl` },
    { scheme: 'http', records: service },
  ] as const
  const failures: Error[] = []
  const found: DiscoveredMember[] = []
  for (const { scheme, records: kind } of services) {
    const srvName = `_${kind}${name === '' ? '' : `-${name}`}._tcp.${domain}`
    try {
      const records = await resolve(srvName)
      const ordered = records.toSorted((a, b) => a.priority - b.priority || b.weight - a.weight)
      for (const { name: host, port, priority, weight } of ordered) {
        found.push({ scheme, host: host.replace(/\.$/, ''), port, priority, weight })
      }
    } catch (error) {
      if (!(error instanceof Error)) throw error
      failures.push(error)
    }
  }
  if (failures.length === services.length) {
    throw new Failure(ExitCode.Error, `dns lookup errors: ${failures.map(({ message }) => message).join(' and ')}`)
  }
  return found
}
