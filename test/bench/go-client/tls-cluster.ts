/** A cluster of Keelson or etcd with mutual TLS, both to clients and between members. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { TestCa } from '../../support/certificates.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { serverEnvironment } from '../subjects.ts'
import { type Run, serverCommand } from './run.ts'

export interface TlsCluster extends AsyncDisposable {
  readonly endpoints: readonly string[]
  /** `host:port`, without TLS. */
  readonly metricsEndpoints: readonly string[]
  readonly members: readonly ChildProcess[]
}

export async function writeCertificates(directory: string): Promise<void> {
  const ca = new TestCa('ca')
  await writeFile(join(directory, 'ca.crt'), ca.cert)
  for (const cn of ['member', 'quiet', 'noisy']) {
    const { cert, key } = ca.issue({ cn, hosts: ['127.0.0.1'] })
    await writeFile(join(directory, `${cn}.crt`), cert)
    await writeFile(join(directory, `${cn}.key`), key)
  }
}

/** Starts the members without waiting for them. */
export async function startTlsCluster(
  run: Run,
  name: string,
  count: number,
  wrapper: readonly string[] = [],
): Promise<TlsCluster> {
  const { directory, server } = run
  const addresses = (await freePorts(3 * count)).map((port) => `127.0.0.1:${port}`)
  const metricsEndpoints = addresses.splice(0, count)
  const urls = addresses.map((address) => `https://${address}`)
  const [endpoints, peers] = [urls.slice(0, count), urls.slice(count)]
  const tls = ['', 'peer-'].flatMap((side) => [
    `--${side}cert-file=${directory}/member.crt`,
    `--${side}key-file=${directory}/member.key`,
    `--${side}trusted-ca-file=${directory}/ca.crt`,
    `--${side}client-cert-auth`,
  ])
  const program = serverCommand(server.build)
  const members = endpoints.map((endpoint, i) => {
    const [command = '', ...args] = [
      ...[...wrapper, ...program, ...tls, `--name=m${i}`, `--data-dir=${directory}/${name}-${i}`, '--log-level=error'],
      ...[
        `--listen-client-urls=${endpoint}`,
        `--advertise-client-urls=${endpoint}`,
        `--listen-metrics-urls=http://${metricsEndpoints[i]}`,
        '--quota-backend-bytes=32000000000',
      ],
      ...[`--listen-peer-urls=${peers[i]}`, `--initial-advertise-peer-urls=${peers[i]}`],
      `--initial-cluster=${peers.map((url, n) => `m${n}=${url}`).join(',')}`,
    ]
    return spawn(command, args, {
      env: { ...process.env, ...serverEnvironment },
      stdio: ['ignore', 'ignore', 'inherit'],
    })
  })
  const exits = members.map((member) => once(member, 'exit'))
  return {
    endpoints,
    metricsEndpoints,
    members,
    [Symbol.asyncDispose]: async () => {
      for (const member of members) member.kill('SIGKILL')
      await Promise.all(exits)
    },
  }
}

export async function waitUntilHealthy({ metricsEndpoints }: TlsCluster): Promise<void> {
  for (const endpoint of metricsEndpoints) {
    await eventually(`${endpoint} is healthy`, async () => (await fetch(`http://${endpoint}/health`)).ok || undefined)
  }
}
