/** The cluster under test: three members with mutual TLS and authentication, whose addresses never change. */
import { join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { replaceFile } from '../../support/certificates.ts'
import { type ClusterMember, type ClusterOptions, TestCluster } from '../../support/cluster.ts'
import { LongLink } from '../../support/long-link.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { agedClockEnv, agedClockUrl, createAgedMembers } from './age.ts'
import { countKeys } from './bulk-data.ts'
import { Credentials, enableAuthentication, renewalMs } from './credentials.ts'
import type { Processes } from './processes.ts'
import type { Scope } from './scope.ts'
import type { Settings } from './settings.ts'

export const roundTripMs = 60
const preload = new URL('../../support/preload/hardship-from-file.mjs', import.meta.url)

export interface Site {
  readonly scope: Scope
  readonly processes: Processes
  /** For files other than the members' data. */
  readonly directory: string
  readonly credentials: Credentials
  readonly cluster: TestCluster
  /** The client URLs of the three permanent members. */
  readonly urls: readonly string[]
  /** The standby's route to those members. */
  readonly link: LongLink
  /** A client with the root role. */
  readonly admin: Client
  readonly isAged: boolean
}

/** The options that the cluster and its standby share. */
export function memberOptions(credentials: Credentials): Required<Pick<ClusterOptions, 'tls' | 'args'>> {
  return {
    tls: { ca: credentials.ca, ...credentials.files('member'), client: credentials.files('root') },
    args: [
      '--client-cert-auth',
      `--trusted-ca-file=${credentials.ca}`,
      `--quota-backend-bytes=${2 ** 34}`,
      '--watch-progress-notify-interval=5s',
    ],
  }
}

export function memberEnv(isAged: boolean, ...preloads: URL[]): Record<string, string> {
  const imports = [...(isAged ? [agedClockUrl] : []), ...preloads].map((url) => `--import=${url}`)
  return { NODE_OPTIONS: imports.join(' '), ...(isAged && agedClockEnv) }
}

export const linkUrls = ({ proxies }: LongLink): string[] => proxies.map(({ port }) => `https://127.0.0.1:${port}`)

export async function startSite(scope: Scope, processes: Processes, { isAged, dataMb }: Settings): Promise<Site> {
  const directory = scope.use(await temporaryDirectory()).path
  const credentials = await Credentials.create(directory)
  scope.repeat(renewalMs, () => credentials.renew())
  const { tls, args } = memberOptions(credentials)
  const cluster = scope.use(
    await TestCluster.create({
      tls,
      args,
      proxied: true,
      env: { ...memberEnv(isAged, preload), KEELSON_TEST_HARDSHIP: directory },
      supervisor: processes.supervisor(),
    }),
  )
  const ports = cluster.members.map(({ clientPort }) => clientPort)
  const link = scope.use(await LongLink.start(ports, { roundTripMs }))
  // A standby also connects to the advertised URLs, which must not bypass the link.
  for (const [i, member] of cluster.members.entries()) {
    member.args = [...member.args, `--advertise-client-urls=${linkUrls(link)[i]}`]
  }
  if (isAged) await createAgedMembers(cluster, countKeys(dataMb))
  await cluster.startAll()
  await cluster.waitForClusterVersion()
  const urls = cluster.members.map(({ clientUrl }) => clientUrl)
  const admin = credentials.connect('root', { endpoints: urls, dialTimeoutMs: 30_000, requestTimeoutMs: 30_000 })
  scope.use(admin)
  await enableAuthentication(admin)
  return { scope, processes, directory, credentials, cluster, urls, link, admin, isAged }
}

/** Delays every write and sync of the member's current process. */
export async function delayDisk({ directory }: Site, member: ClusterMember, diskDelayMs: number): Promise<void> {
  await replaceFile(join(directory, `${member.running.pid}.json`), JSON.stringify({ diskDelayMs }))
}

/** Returns a revision that includes every acknowledged write. */
export function currentRevision({ scope, admin }: Site): Promise<number> {
  return scope.until('the cluster serves a read', async () => (await admin.kv.get('none')).header.revision)
}
