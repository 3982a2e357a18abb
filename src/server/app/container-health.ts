/**
 * Decides what the image's health check requires of a member.
 *
 * Compose starts an application once the member is healthy, so the check is normally `/health`: a leader, and a client port that serves.
 * Docker Swarm gives the check two more meanings. It publishes a container's name only once the container is healthy, and it kills
 * a container that becomes unhealthy. A member needs published names to get a leader, and a kill restores no quorum, clears no
 * alarm and restarts a snapshot transfer. A member under Swarm therefore passes whenever it responds.
 *
 * Swarm sets no variable in a container, so the member recognizes it by the name that Docker's DNS server withholds. The hosts file
 * cannot show that, because it lists the container's `hostname` from the start.
 */
import type { RequestListener } from 'node:http'
import { isIP } from 'node:net'
import { throwToProcess } from '../../base/assert.ts'
import { isPeerUrl, parsePeerUrl } from '../../consensus/peer/peer-url.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import { resolver, systemConfig } from '../../platform/io/dns/lookup.ts'
import { libcNameService, type NameService } from '../../platform/io/dns/name-service.ts'
import { StubResolver } from '../../platform/io/dns/stub-resolver.ts'
import { healthPath } from '../../platform/process/health-address.ts'
import type { Config } from '../config/config.ts'
import { urlStrings } from '../config/urls.ts'
import type { Host } from '../member/host.ts'

const dockerDnsServer = '127.0.0.11'
/** Docker's server forwards a name that it does not know, and may never respond. The whole check has five seconds. */
const lookupTimeoutMs = 1_500
const lookupTimeoutSlices = 3

export interface NameLookups {
  readonly resolves: (host: string) => Promise<boolean>
  /** Ignores the hosts file. Undefined if the container does not use Docker's DNS server. */
  readonly isPublished: ((host: string) => Promise<boolean>) | undefined
}

export interface MemberFacts {
  /** The hosts of this member's peer URLs, and those of the other members. */
  readonly ownHosts: readonly string[]
  readonly peerHosts: readonly string[]
  /** False while the member opens or imports its data. */
  readonly isPrepared: boolean
  readonly hasLeader: boolean
}

/** Finds the reasons for which a member passes the check although it may not serve. */
export class HealthExemptions {
  readonly #lookups: NameLookups
  /** Whether Docker's DNS server lacked this member's name at the first check. Compose publishes a name from the start. */
  #wasUnpublished: boolean | undefined

  constructor(lookups: NameLookups) {
    this.#lookups = lookups
  }

  /** Returns the reason, or undefined if `/health` decides. */
  async find({ ownHosts, peerHosts, isPrepared, hasLeader }: MemberFacts): Promise<string | undefined> {
    const own = ownHosts.filter(isName)
    const peers = peerHosts.filter(isName)
    // A single member needs no name, and its peer URL often has one that never resolves.
    const needed = isPrepared && !hasLeader && peerHosts.length > 0 ? [...own, ...peers] : []
    const [swarmReason, resolved] = await Promise.all([
      this.#findSwarmReason(own, peers),
      Promise.all(needed.map(this.#lookups.resolves)),
    ])
    const unresolved = needed.filter((_, i) => !resolved[i])
    return swarmReason ?? (unresolved.length > 0 ? `no leader, and no address for ${unresolved.join(', ')}` : undefined)
  }

  async #findSwarmReason(own: readonly string[], peers: readonly string[]): Promise<string | undefined> {
    const { isPublished, resolves } = this.#lookups
    if (isPublished === undefined || own.length === 0) return undefined
    const isAny = async (results: readonly Promise<boolean>[]) => (await Promise.all(results)).includes(true)
    const [hasName, usesDockerNames] = await Promise.all([
      isAny(own.map(isPublished)),
      // False if only the hosts file knows the peers, as with `extra_hosts`. Docker will then never publish this name.
      isAny(peers.flatMap((name) => [isPublished(name), resolves(name).then((found) => !found)])),
    ])
    this.#wasUnpublished ??= !hasName
    if (!hasName) return usesDockerNames ? `waiting for Docker to publish the name ${own.join(', ')}` : undefined
    return this.#wasUnpublished ? 'running under Swarm, which would kill an unhealthy member' : undefined
  }
}

/** The member once it is about to contact its cluster, with the handler of its `/health`. */
export interface PreparedMember {
  readonly host: Host
  readonly health: RequestListener
}

/** Returns the handler of the image's health check. */
export function createContainerHealth(
  config: Config,
  clock: Clock,
  findPrepared: () => PreparedMember | undefined,
): RequestListener {
  const exemptions = new HealthExemptions(createLookups(clock))
  const respond = async (...[request, response]: Parameters<RequestListener>): Promise<void> => {
    const reason = await exemptions.find(describeMember(config, findPrepared()?.host))
    const prepared = findPrepared()
    if (reason !== undefined) response.end(reason)
    else if (prepared === undefined) response.writeHead(503).end('the server is starting')
    else {
      // A full member still serves the reads, deletions and compaction that clear the alarm.
      request.url = `${healthPath}?exclude=NOSPACE`
      prepared.health(request, response)
    }
  }
  return (request, response) => void respond(request, response).catch(throwToProcess)
}

function describeMember(config: Config, host: Host | undefined): MemberFacts {
  const others = host?.running?.machine.membership.members().filter(({ id }) => id !== host.memberId) ?? [
    ...config.initialCluster.filter(({ name }) => name !== config.name),
    { peerUrls: urlStrings(config.join) },
  ]
  return {
    ownHosts: hostsOf(urlStrings(config.advertisePeerUrls)),
    peerHosts: hostsOf(others.flatMap(({ peerUrls }) => peerUrls)),
    isPrepared: host !== undefined,
    hasLeader: host?.hasLeader() === true,
  }
}

function hostsOf(urls: readonly string[]): string[] {
  const addresses = urls.filter(isPeerUrl).map((url) => parsePeerUrl(url).address)
  return [...new Set(addresses.flatMap((address) => ('host' in address ? address.host : [])))]
}

function isName(host: string): boolean {
  return isIP(host) === 0
}

/** Every failure of the lookup counts as false, because a peer could not connect to that name either. */
export function succeedsInTime(clock: Clock, lookup: Promise<unknown>): Promise<boolean> {
  // After a stall of the event loop, a single timer would expire before the waiting response is read.
  const expire = async (): Promise<false> => {
    for (let slice = 0; slice < lookupTimeoutSlices; slice++) await sleep(clock, lookupTimeoutMs / lookupTimeoutSlices)
    return false
  }
  return Promise.race([Promise.allSettled([lookup]).then(([{ status }]) => status === 'fulfilled'), expire()])
}

function createLookups(clock: Clock): NameLookups {
  const knows = (service: NameService) => (host: string) => succeedsInTime(clock, service.addressesOf(host))
  const noHosts = { addresses: new Map(), names: new Map() }
  const dnsOnly = new StubResolver(
    { ...systemConfig, hosts: () => noHosts, hasOtherSources: () => false },
    libcNameService,
  )
  return {
    resolves: knows(resolver),
    get isPublished() {
      return systemConfig.resolvConf().servers.includes(dockerDnsServer) ? knows(dnsOnly) : undefined
    },
  }
}
