/** A cluster of Keelson or etcd with mutual TLS, both to clients and between members. */

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { lowestClusterVersion } from '../../../src/state/cluster/versions.ts'
import { TestCa } from '../../support/certificates.ts'
import { TestCluster } from '../../support/cluster.ts'
import { EtcdCluster } from '../../support/etcd-cluster.ts'
import { eventually, eventuallyWhileRunning } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { Generator } from '../../support/load-generators.ts'
import { type LoggedProcess, shortLogLines } from '../../support/logged-process.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'
import { serverEnvironment } from '../subjects.ts'
import type { Run } from './run.ts'

export interface TlsCluster extends AsyncDisposable {
  /** The client URLs. */
  readonly endpoints: readonly string[]
  /** `host:port`, without TLS. */
  readonly metricsEndpoints: readonly string[]
  readonly members: readonly LoggedProcess[]
  /** Waits until exactly one running member is the leader. */
  leaderIndex(): Promise<number>
}

interface TlsClusterOptions {
  /** Returns a command and arguments that wrap a member's command. */
  readonly wrapper?: (memberIndex: number) => readonly string[]
  readonly args?: readonly string[]
  /** The latency in each direction between members. */
  readonly delayMs?: number
}

/** Writes `ca.crt`, and `NAME.crt` and `NAME.key` for `member` and for each client. */
export async function writeCertificates(
  directory: string,
  clientNames: readonly string[] = ['quiet', 'noisy'],
): Promise<void> {
  const ca = new TestCa('ca')
  await writeFile(join(directory, 'ca.crt'), ca.cert)
  for (const cn of ['member', ...clientNames]) {
    const { cert, key } = ca.issue({ cn, hosts: ['127.0.0.1'] })
    await writeFile(join(directory, `${cn}.crt`), cert)
    await writeFile(join(directory, `${cn}.key`), key)
  }
}

/**
 * Starts the members, and waits until they serve clients and have agreed on the cluster version. They log only errors,
 * so that logging each slow request is not part of a measurement.
 */
export async function startTlsCluster(
  { directory, server: { build }, signal, pauses }: Run,
  name: string,
  count: number,
  { wrapper = () => [], args = [], delayMs = 0 }: TlsClusterOptions = {},
): Promise<TlsCluster> {
  const tls = { ca: join(directory, 'ca.crt'), cert: join(directory, 'member.crt'), key: join(directory, 'member.key') }
  const options = {
    members: count,
    directory: join(directory, name),
    tls,
    env: { ...process.env, ...serverEnvironment },
    args: [
      `--trusted-ca-file=${tls.ca}`,
      '--client-cert-auth',
      '--log-level=error',
      '--quota-backend-bytes=32000000000',
      ...args,
    ],
  }
  const metricsEndpoints = (await freePorts(count)).map((port) => `127.0.0.1:${port}`)
  const cluster = await (build === undefined
    ? EtcdCluster.create(options)
    : TestCluster.create({ ...options, ...build, sizesV8Pool: true, logLinesMax: shortLogLines }))
  let links: Generator | undefined
  const dispose = async (): Promise<void> => {
    await cluster[Symbol.asyncDispose]()
    await links?.[Symbol.asyncDispose]()
  }
  try {
    signal.throwIfAborted()
    // With a delay, a relay takes each member's advertised port.
    const peerPorts = delayMs > 0 ? await freePorts(count) : undefined
    if (peerPorts !== undefined) {
      const ports = cluster.members.map(({ peerUrl }, i) => `${new URL(peerUrl).port}:${peerPorts[i]}`)
      links = new Generator('zonelink', { delay: `${delayMs}ms` }, ports, signal)
      await links.nextResult()
    }
    const members = cluster.members.map((member, i) => {
      member.wrapper = wrapper(i)
      const listenFlags = peerPorts === undefined ? [] : [`--listen-peer-urls=https://127.0.0.1:${peerPorts[i]}`]
      return member.spawn([`--listen-metrics-urls=http://${metricsEndpoints[i]}`, ...listenFlags])
    })
    for (const endpoint of metricsEndpoints) {
      await eventuallyWhileRunning(members, `${endpoint} is ready`, async () => (await isReady(endpoint)) || undefined)
    }
    pauses.watch(metricsEndpoints)
    return {
      endpoints: cluster.members.map(({ clientUrl }) => clientUrl),
      metricsEndpoints,
      members,
      leaderIndex: () => findLeaderIndex(members, metricsEndpoints),
      [Symbol.asyncDispose]: async () => {
        await pauses.collect()
        await dispose()
      },
    }
  } catch (error) {
    await dispose()
    throw error
  }
}

/** `TestCluster.waitForClusterVersion` explains the lowest version. That method needs the log at level info. */
async function isReady(metricsEndpoint: string): Promise<boolean> {
  if (!(await fetch(`http://${metricsEndpoint}/health`)).ok) return false
  const version = /^etcd_cluster_version\{cluster_version="(\d+\.\d+).*"\} 1$/m.exec(await scrape(metricsEndpoint))?.[1]
  return version !== undefined && !lowestClusterVersion.startsWith(version)
}

function findLeaderIndex(members: readonly LoggedProcess[], metricsEndpoints: readonly string[]): Promise<number> {
  const isLeader = async (endpoint: string, i: number): Promise<boolean> =>
    members[i]?.exit === undefined && parseMetricSamples(await scrape(endpoint)).get('etcd_server_is_leader') === 1
  return eventually('one member is the leader', async () => {
    const leads = await Promise.all(metricsEndpoints.map(isLeader))
    return leads.filter(Boolean).length === 1 ? leads.indexOf(true) : undefined
  })
}
