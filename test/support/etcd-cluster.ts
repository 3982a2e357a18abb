/** A cluster of real etcd members of any supported release, on loopback. */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { defined } from '../../src/base/assert.ts'
import { type ClusterOptions, tlsFlags } from './cluster.ts'
import { EtcdProcess, etcdMissing } from './etcd-process.ts'
import { type EtcdRelease, releaseProgram } from './etcd-programs.ts'
import { freePorts } from './free-port.ts'
import { TcpProxy } from './peer/proxy.ts'
import { commandOutput } from './run-command.ts'
import { givenOrTemporaryDirectory } from './temporary-directory.ts'

/** Returns why this release cannot be used, or undefined if it can. */
export function releaseMissing(release: EtcdRelease): string | undefined {
  if (release === '3.7') return etcdMissing()
  if (existsSync(releaseProgram(release, 'etcd'))) return undefined
  return `etcd ${release} is missing: \`npm run tools -- older-etcd\` builds it`
}

export interface EtcdClusterOptions
  extends Pick<ClusterOptions, 'members' | 'args' | 'proxied' | 'tls' | 'env' | 'directory'> {
  /** Defaults to 3.7. */
  readonly release?: EtcdRelease
  /** The scheme of the client URLs without `tls`. For https, `args` must name the certificates. */
  readonly scheme?: 'http' | 'https'
}

/** Has the same names as `ClusterMember`, so that a benchmark can run either. */
export class EtcdMember {
  readonly name: string
  readonly dataDir: string
  readonly clientPort: number
  readonly endpoint: string
  readonly clientUrl: string
  readonly peerUrl: string
  readonly listenPeerUrl: string
  readonly proxy: TcpProxy | undefined
  /** The member's bootstrap flags and any other flags specific to it. */
  args: readonly string[]
  /** A command and arguments that wrap the member's command. */
  wrapper: readonly string[] = []
  process: EtcdProcess | undefined
  readonly #cluster: EtcdClusterOptions

  constructor(options: {
    name: string
    directory: string
    clientPort: number
    peerPort: number
    proxy: TcpProxy | undefined
    cluster: EtcdClusterOptions
  }) {
    const { name, directory, clientPort, peerPort, proxy, cluster } = options
    const scheme = cluster.tls === undefined ? 'http' : 'https'
    this.name = name
    this.dataDir = join(directory, name)
    this.clientPort = clientPort
    this.endpoint = `127.0.0.1:${clientPort}`
    this.clientUrl = `${cluster.scheme ?? scheme}://${this.endpoint}`
    this.peerUrl = `${scheme}://127.0.0.1:${proxy?.port ?? peerPort}`
    this.listenPeerUrl = `${scheme}://127.0.0.1:${peerPort}`
    this.proxy = proxy
    this.args = cluster.args ?? []
    this.#cluster = cluster
  }

  get running(): EtcdProcess {
    return defined(this.process, `${this.name} is running`)
  }

  /** The flags that both etcd and `etcdutl snapshot restore` take. */
  get identityFlags(): string[] {
    return [`--name=${this.name}`, `--data-dir=${this.dataDir}`, `--initial-advertise-peer-urls=${this.peerUrl}`]
  }

  /** Starts the process without waiting for it. */
  spawn(extra: readonly string[] = []): EtcdProcess {
    const { release = '3.7', tls, env } = this.#cluster
    const words = [
      ...this.wrapper,
      releaseProgram(release, 'etcd'),
      ...this.identityFlags,
      `--listen-peer-urls=${this.listenPeerUrl}`,
      `--listen-client-urls=${this.clientUrl}`,
      `--advertise-client-urls=${this.clientUrl}`,
      ...(tls === undefined ? [] : tlsFlags(tls)),
      ...this.args,
      ...extra,
    ]
    this.process = new EtcdProcess(words, env)
    return this.process
  }

  /** Starts the process and waits until it serves clients. */
  start(extra: readonly string[] = []): Promise<EtcdProcess> {
    return this.spawn(extra).waitUntilServing()
  }

  async stop(): Promise<void> {
    await this.running.stop()
    this.process = undefined
  }

  async kill(): Promise<void> {
    await this.process?.kill()
    this.process = undefined
  }
}

export class EtcdCluster implements AsyncDisposable {
  readonly members: EtcdMember[] = []
  readonly #options: EtcdClusterOptions
  readonly #directory: AsyncDisposable & { readonly path: string }

  private constructor(options: EtcdClusterOptions, directory: AsyncDisposable & { readonly path: string }) {
    this.#options = options
    this.#directory = directory
  }

  /** Chooses the addresses without starting the members. */
  static async create(options: EtcdClusterOptions = {}): Promise<EtcdCluster> {
    const cluster = new EtcdCluster(options, await givenOrTemporaryDirectory(options.directory))
    for (let i = 0; i < (options.members ?? 3); i++) await cluster.newMember()
    for (const member of cluster.members) member.args = [cluster.#initialClusterFlag(), ...member.args]
    return cluster
  }

  /** Creates a member that is not part of the cluster yet. */
  async newMember(): Promise<EtcdMember> {
    const [clientPort = 0, peerPort = 0] = await freePorts(2)
    const member = new EtcdMember({
      name: `etcd-${this.members.length + 1}`,
      directory: this.#directory.path,
      clientPort,
      peerPort,
      proxy: this.#options.proxied === true ? await TcpProxy.start({ host: '127.0.0.1', port: peerPort }) : undefined,
      cluster: this.#options,
    })
    this.members.push(member)
    return member
  }

  /** `host:port` of each member. */
  get endpoints(): string[] {
    return this.members.map(({ endpoint }) => endpoint)
  }

  get urls(): string[] {
    return this.members.map(({ clientUrl }) => clientUrl)
  }

  /** Of the running members, in the order of `members`. */
  get pids(): number[] {
    return this.members.flatMap(({ process }) => process?.pid ?? [])
  }

  /** Creates each member's data directory from a snapshot file, with the etcdutl of the same release. */
  async restore(snapshot: string): Promise<void> {
    const etcdutl = releaseProgram(this.#options.release ?? '3.7', 'etcdutl')
    const args = ['snapshot', 'restore', snapshot, this.#initialClusterFlag()]
    await Promise.all(this.members.map(({ identityFlags }) => commandOutput(etcdutl, [...args, ...identityFlags])))
  }

  /**
   * Starts all members and waits until they serve clients.
   * @param advertised the client URL that each member advertises, such as that of a proxy in front of it
   */
  async start(advertised?: readonly string[]): Promise<void> {
    const flags = (i: number) => (advertised === undefined ? [] : [`--advertise-client-urls=${advertised[i]}`])
    await Promise.all(this.members.map((member, i) => member.start(flags(i))))
  }

  /** Kills all members and deletes their data. */
  async wipe(): Promise<void> {
    await this.kill()
    for (const { dataDir } of this.members) await rm(dataDir, { recursive: true })
  }

  async kill(): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
    await Promise.all(this.members.map(({ proxy }) => proxy?.close()))
    await this.#directory[Symbol.asyncDispose]()
  }

  #initialClusterFlag(): string {
    return `--initial-cluster=${this.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',')}`
  }
}

export async function startEtcdCluster(options: EtcdClusterOptions = {}): Promise<EtcdCluster> {
  const cluster = await EtcdCluster.create(options)
  try {
    await cluster.start()
  } catch (error) {
    await cluster[Symbol.asyncDispose]()
    throw error
  }
  return cluster
}
