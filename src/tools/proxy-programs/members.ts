/** Selects the members behind a proxy, from DNS discovery or from `--endpoints`. */

import { errorMessage } from '../../base/error-message.ts'
import { type DiscoveredMember, discoverMembers, endpointOf } from '../../platform/command-line/discovery.ts'
import { ExitCode, Failure } from '../../platform/command-line/failure.ts'
import { addressList, bool, type FlagValues, text } from '../../platform/command-line/flags.ts'
import { lookup } from '../../platform/io/dns/lookup.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { connectTls, dialTlsOptions } from '../../platform/tls/connect.ts'

export const memberFlags = {
  endpoints: addressList('comma-separated member addresses', ['127.0.0.1:2379']),
  'discovery-srv': text('domain to query for SRV records of the members, instead of --endpoints'),
  'discovery-srv-name': text('suffix of the etcd-client service name in SRV discovery'),
  'insecure-discovery': bool('accept SRV records for members without TLS, and do not verify the others'),
} as const

export type MemberFlags = FlagValues<typeof memberFlags>

/**
 * Discovers members through DNS. Unless discovery is insecure, returns only those with a valid certificate for the
 * domain.
 * @param ca the CA bundle in PEM format, or undefined for the system's CAs
 * @returns undefined if no domain is configured
 * @throws Failure if no discovered member is usable, because the default endpoint could belong to another cluster
 */
export async function membersFromDns(
  flags: MemberFlags,
  ca: Buffer | undefined,
  logger: Logger,
): Promise<readonly DiscoveredMember[] | undefined> {
  const domain = flags['discovery-srv']
  if (domain === '') return undefined
  const found = await discoverMembers({ domain, name: flags['discovery-srv-name'], service: 'etcd-client' })
  logger.info('discovered cluster from SRV', { 'srv-server': domain, endpoints: found.map(endpointOf) })
  if (flags['insecure-discovery']) return found
  const problems = await Promise.all(found.map((member) => tlsProblem(member, domain, ca)))
  for (const [i, member] of found.entries()) {
    const error = problems[i]
    if (error !== undefined) logger.warn('ignoring a discovered endpoint', { endpoint: endpointOf(member), error })
  }
  const usable = found.filter((_, i) => problems[i] === undefined)
  if (usable.length > 0) return usable
  throw new Failure(ExitCode.Error, `none of the endpoints discovered for ${domain} can be used: see the log`)
}

/** Returns the reason why a member cannot be trusted, or undefined if it can. */
async function tlsProblem(
  member: DiscoveredMember,
  domain: string,
  ca: Buffer | undefined,
): Promise<string | undefined> {
  if (member.scheme !== 'https') return 'it has no TLS, and --insecure-discovery was not given'
  const { host, port } = member
  try {
    const socket = await connectTls({ ...dialTlsOptions({ ca }), host, port, lookup, servername: domain })
    socket.destroy()
    return undefined
  } catch (error) {
    return errorMessage(error)
  }
}
