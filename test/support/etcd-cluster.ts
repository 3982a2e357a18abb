/** A cluster of real etcd members of any supported release, on loopback. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { EtcdProcess, etcdMissing } from './etcd-process.ts'
import { type EtcdRelease, releaseProgram } from './etcd-programs.ts'
import { freePorts } from './free-port.ts'
import { TcpProxy } from './peer/proxy.ts'
import { temporaryDirectory } from './temporary-directory.ts'

const run = promisify(execFile)

/** Returns why this release cannot be used, or undefined if it can. */
export function releaseMissing(release: EtcdRelease): string | undefined {
  if (release === '3.7') return etcdMissing()
  if (existsSync(releaseProgram(release, 'etcd'))) return undefined
  return `etcd ${release} is missing: \`npm run tools -- older-etcd\` builds it`
}

export interface EtcdClusterOptions {
  /** Defaults to 3.7. */
  readonly release?: EtcdRelease
  /** Defaults to 3. */
  readonly members?: number
  /** The scheme of the client URLs. For https, `args` must name the certificates. */
  readonly scheme?: 'http' | 'https'
  /** Flags for every member. */
  readonly args?: readonly string[]
  /** Each member advertises a proxy in front of it as its peer URL. */
  readonly proxied?: boolean
}

interface EtcdMember {
  readonly name: string
  readonly clientPort: number
  readonly peerUrl: string
  readonly listenPeerUrl: string
  readonly proxy: TcpProxy | undefined
}

export class EtcdCluster implements AsyncDisposable {
  readonly members: readonly EtcdMember[]
  readonly #options: Required<EtcdClusterOptions>
  readonly #directory: AsyncDisposable & { readonly path: string }
  readonly #processes: EtcdProcess[] = []

  private constructor(
    options: Required<EtcdClusterOptions>,
    members: readonly EtcdMember[],
    directory: AsyncDisposable & { readonly path: string },
  ) {
    this.#options = options
    this.members = members
    this.#directory = directory
  }

  /** Chooses the addresses without starting the members. */
  static async create(options: EtcdClusterOptions = {}): Promise<EtcdCluster> {
    const { release = '3.7', members: count = 3, scheme = 'http', args = [], proxied = false } = options
    const members: EtcdMember[] = []
    for (let i = 1; i <= count; i++) {
      const [clientPort = 0, peerPort = 0] = await freePorts(2)
      const proxy = proxied ? await TcpProxy.start({ host: '127.0.0.1', port: peerPort }) : undefined
      const [peerUrl, listenPeerUrl] = [`http://127.0.0.1:${proxy?.port ?? peerPort}`, `http://127.0.0.1:${peerPort}`]
      members.push({ name: `etcd-${i}`, clientPort, peerUrl, listenPeerUrl, proxy })
    }
    return new EtcdCluster({ release, members: count, scheme, args, proxied }, members, await temporaryDirectory())
  }

  /** `host:port` of each member. */
  get endpoints(): string[] {
    return this.members.map(({ clientPort }) => `127.0.0.1:${clientPort}`)
  }

  get urls(): string[] {
    return this.endpoints.map((endpoint) => `${this.#options.scheme}://${endpoint}`)
  }

  /** In the order of `members`. */
  get pids(): number[] {
    return this.#processes.map(({ pid }) => pid)
  }

  /** Creates each member's data directory from a snapshot file, with the etcdutl of the same release. */
  async restore(snapshot: string): Promise<void> {
    const etcdutl = releaseProgram(this.#options.release, 'etcdutl')
    await Promise.all(
      this.members.map((member) => run(etcdutl, ['snapshot', 'restore', snapshot, ...this.#identityFlags(member)])),
    )
  }

  /**
   * Starts all members and waits until they serve clients.
   * @param advertised the client URL that each member advertises, such as that of a proxy in front of it
   */
  async start(advertised: readonly string[] = this.urls): Promise<void> {
    const { release, args } = this.#options
    const startMember = async (member: EtcdMember, i: number): Promise<void> => {
      const flags = [
        ...this.#identityFlags(member),
        `--listen-peer-urls=${member.listenPeerUrl}`,
        `--listen-client-urls=${this.urls[i]}`,
        `--advertise-client-urls=${advertised[i]}`,
        ...args,
      ]
      this.#processes[i] = await EtcdProcess.start(this.#directory.path, flags, releaseProgram(release, 'etcd'))
    }
    await Promise.all(this.members.map(startMember))
  }

  /** Kills all members and deletes their data. */
  async wipe(): Promise<void> {
    await this.kill()
    for (const { name } of this.members) await rm(join(this.#directory.path, name), { recursive: true })
  }

  async kill(): Promise<void> {
    await Promise.all(this.#processes.splice(0).map((process) => process[Symbol.asyncDispose]()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
    await Promise.all(this.members.map(({ proxy }) => proxy?.close()))
    await this.#directory[Symbol.asyncDispose]()
  }

  #identityFlags({ name, peerUrl }: EtcdMember): string[] {
    return [
      `--name=${name}`,
      `--data-dir=${join(this.#directory.path, name)}`,
      `--initial-cluster=${this.members.map((member) => `${member.name}=${member.peerUrl}`).join(',')}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
    ]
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
