/**
 * Discovers the initial members of a new cluster when `--initial-cluster` is not given. Runs once, on the first start.
 *
 * **Through another cluster** (`--discovery-endpoints`, etcd's v3 discovery). Under `/_etcd/registry/<token>/`,
 * `_config/size` holds the cluster size, and each member registers at `members/<id>`. The first members to register
 * form the cluster. Later members get a "cluster is full" error.
 *
 * **From DNS** (`--discovery-srv`): the SRV records `_etcd-server-ssl._tcp.<domain>` and `_etcd-server._tcp.<domain>`.
 */
import type { SrvRecord } from 'node:dns'
import { resolveSrv } from 'node:dns/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { backOffMs } from '../../base/back-off.ts'
import { Client } from '../../client/client.ts'
import { readTlsFiles } from '../../client/endpoint.ts'
import { discoverMembers, endpointOf } from '../../platform/command-line/discovery.ts'
import { canonicalUrl } from '../../platform/io/canonical-url.ts'
import { resolveUrlHosts, type UrlResolveOptions } from '../../platform/io/resolved-urls.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { bootstrapMembers } from '../../state/cluster/membership.ts'
import { checkBootstrapConfig } from '../config/check-bootstrap.ts'
import type { Config, Discovery } from '../config/config.ts'
import { formatInitialCluster, type InitialMember, parseInitialCluster } from '../config/initial-cluster.ts'
import type { BootstrapMembership } from '../member/start/prepare-start.ts'

type Registry = Extract<Discovery, { readonly by: 'registry' }>
type DiscoveryMemberConfig = Pick<Config, 'name' | 'advertisePeerUrls' | 'initialClusterToken'>

const maxBackoffMs = 256_000

/** @throws Error if the cluster does not exist, is full, or does not include this member */
export async function discoverCluster(
  config: DiscoveryMemberConfig,
  discovery: Discovery,
  logger: Logger,
): Promise<BootstrapMembership> {
  const initialMembers =
    discovery.by === 'registry'
      ? { initialCluster: await discoverViaRegistry(config, discovery, logger), token: discovery.token }
      : { initialCluster: await discoverViaDns(config, discovery), token: config.initialClusterToken }
  const { initialCluster } = initialMembers
  logger.info('found the members of the new cluster', { 'initial-cluster': formatInitialCluster(initialCluster) })
  const problem = await checkBootstrapConfig({ ...config, initialCluster })
  if (problem !== undefined) throw new Error(problem)
  return initialMembers
}

/** SRV records carry no member names. As in etcd, this member is found by its URL and the others are numbered. */
export async function discoverViaDns(
  { name, advertisePeerUrls }: DiscoveryMemberConfig,
  { domain, serviceName }: { readonly domain: string; readonly serviceName: string },
  resolve: (service: string) => Promise<readonly SrvRecord[]> = resolveSrv,
  resolving?: UrlResolveOptions,
): Promise<readonly InitialMember[]> {
  const urls = (await discoverMembers({ domain, name: serviceName, service: 'etcd-server' }, resolve)).map(endpointOf)
  const findOwn = (normalize: (url: string) => string): string | undefined =>
    urls.find((url) => advertisePeerUrls.some(({ text }) => normalize(text) === normalize(url)))
  const advertisedUrls = advertisePeerUrls.map(({ text }) => text)
  const own = findOwn(canonicalUrl) ?? findOwn(await resolveUrlHosts([...urls, ...advertisedUrls], resolving))
  if (own === undefined) {
    throw new Error(
      `cannot find local etcd member ${JSON.stringify(name)} in SRV records: ${domain} has ${urls.join()}, ` +
        `and --initial-advertise-peer-urls is ${advertisedUrls.join()}`,
    )
  }
  const others = urls.filter((url) => url !== own).map((url, i) => ({ name: String(i), peerUrls: [url] }))
  return [{ name, peerUrls: [own] }, ...others]
}

async function discoverViaRegistry(
  config: DiscoveryMemberConfig,
  registry: Registry,
  logger: Logger,
): Promise<readonly InitialMember[]> {
  const { token } = registry
  const self = { name: config.name, peerUrls: config.advertisePeerUrls.map(({ text }) => text).toSorted() }
  const [member] = bootstrapMembers([self], token).members
  const directory = `/_etcd/registry/${token}`
  const membersPrefix = `${directory}/members/`
  const ownKey = `${membersPrefix}${member?.id.toString(16)}`
  await using client = createRegistryClient(registry)

  /** Reads the first `size` registered members, and the revision of the read. */
  const readRegistry = async () => {
    const sizeText = (await client.kv.get(`${directory}/_config/size`)).kvs[0]?.value.toString()
    if (sizeText === undefined) throw new RegistryError(`discovery: size key not found: ${directory}/_config/size`)
    const size = Number(sizeText)
    if (!Number.isInteger(size) || size < 1) throw new RegistryError(`discovery: size key is bad: ${sizeText}`)
    const { kvs, header } = await client.kv.get(membersPrefix, { prefix: true })
    const first = kvs.toSorted((a, b) => a.createRevision - b.createRevision).slice(0, size)
    const isIn = first.some(({ key }) => key.toString() === ownKey)
    return { members: first.map(({ value }) => value.toString()), isIn, size, revision: header.revision }
  }

  // Must be awaited, because the client is closed when this function returns.
  return await retryWithBackoff(logger, async () => {
    let { members, isIn, size, revision } = await readRegistry()
    if (!isIn && members.length < size) {
      await client.kv.put(ownKey, formatInitialCluster([self]))
      ;({ members, isIn, size, revision } = await readRegistry())
    }
    if (!isIn) throw new RegistryError(`discovery: cluster is full: ${size} members are registered for ${token}`)
    if (members.length < size) {
      logger.info('waiting for other members of the new cluster', { found: members.length, size })
      for await (const _ of client.watch(membersPrefix, { prefix: true, startRevision: revision + 1 })) {
        ;({ members } = await readRegistry())
        if (members.length === size) break
      }
    }
    return parseInitialCluster(members.join())
  })
}

/** A permanent error, which is not retried. */
class RegistryError extends Error {
  override readonly name = 'RegistryError'
}

/** Retries with exponential backoff until the discovery cluster responds. */
async function retryWithBackoff<T>(logger: Logger, run: () => Promise<T>): Promise<T> {
  for (let retries = 0; ; retries++) {
    try {
      return await run()
    } catch (error) {
      if (error instanceof RegistryError) throw error
      const waitMs = backOffMs(retries, 2_000, maxBackoffMs)
      logger.warn('retry connecting to discovery service', { error, backoff: `${waitMs / 1000}s` })
      await pause(waitMs)
    }
  }
}

function createRegistryClient(registry: Registry): Client {
  const { endpoints, tls, credentials, dialTimeoutMs, requestTimeoutMs, keepAliveMs, keepAliveTimeoutMs } = registry
  return new Client({
    endpoints,
    credentials,
    dialTimeoutMs,
    requestTimeoutMs,
    keepAliveMs,
    keepAliveTimeoutMs,
    tls: tls === undefined ? undefined : readTlsFiles(tls),
  })
}
