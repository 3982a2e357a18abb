/**
 * A cluster of real members on loopback. Each is a process with its own data directory and ports, and can be stopped,
 * killed, paused and, with `proxied`, partitioned.
 *
 * With `proxied`, a member advertises a proxy in front of it as its peer URL. Every peer connection starts with a
 * request that names the caller, and A's messages to B travel on connections that A opened. One proxy per member is
 * therefore enough to cut any link in one direction.
 */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { StatusResponse } from '../../src/generated/etcdserverpb/maintenance.ts'
import { lowestClusterVersion } from '../../src/state/cluster/versions.ts'
import type { PairFiles } from './certificates.ts'
import { connectPlain, connectWithTls, methods, type TestClient } from './client.ts'
import { eventually } from './eventually.ts'
import { freePorts } from './free-port.ts'
import { type Exit, KeelsonProcess, type LogLine, type StartOptions } from './keelson-process.ts'
import { parseCallerId } from './peer/caller.ts'
import { TcpProxy } from './peer/proxy.ts'
import { givenOrTemporaryDirectory } from './temporary-directory.ts'

/** The paths of a CA certificate and of a pair that it issued for 127.0.0.1 and localhost. */
export interface TlsFiles {
  readonly ca: string
  readonly cert: string
  readonly key: string
  /** The certificate that the test presents to members that require one. */
  readonly client?: PairFiles
}

/** The flags with which Keelson or etcd serves clients over TLS and peers over mutual TLS. */
export function tlsFlags({ ca, cert, key }: TlsFiles): string[] {
  return [
    `--cert-file=${cert}`,
    `--key-file=${key}`,
    `--peer-cert-file=${cert}`,
    `--peer-key-file=${key}`,
    `--peer-trusted-ca-file=${ca}`,
    '--peer-client-cert-auth',
  ]
}

/** Takes part in every start of a member. */
export interface Supervisor {
  /** A command and arguments that wrap the member's command. */
  wrapper(member: ClusterMember): readonly string[]
  onSpawn(member: ClusterMember, process: KeelsonProcess): void
}

export interface ClusterOptions extends Pick<StartOptions, 'env' | 'logLinesMax' | 'sizesV8Pool' | 'told'> {
  /** Holds the data directories, and belongs to the caller. Defaults to a temporary directory. */
  readonly directory?: string
  /** Defaults to 3. */
  readonly members?: number
  readonly proxied?: boolean
  /** Serves clients over TLS and peers over mutual TLS. Links cannot be cut. */
  readonly tls?: TlsFiles | undefined
  /** Flags for every member. */
  readonly args?: readonly string[]
  /** Node options for every member, such as a preloaded module that receives `tell` messages. */
  readonly nodeArgs?: readonly string[]
  /** The `keelson.js` of every member. Defaults to this checkout's build. */
  readonly program?: string | undefined
  readonly supervisor?: Supervisor
}

export class ClusterMember {
  readonly name: string
  readonly dataDir: string
  readonly clientPort: number
  readonly listenPeerUrl: string
  readonly proxy: TcpProxy | undefined
  /** The advertised peer URL. */
  readonly peerUrl: string
  /** The member's bootstrap flags and any other flags specific to it. */
  args: readonly string[]
  /** The `keelson.js` of the next start. Defaults to this checkout's build. */
  program: string | undefined
  /** A command and arguments that wrap the member's command, unless the cluster has a supervisor. */
  wrapper: readonly string[] = []
  process: KeelsonProcess | undefined
  readonly #tls: TlsFiles | undefined
  readonly #cluster: ClusterOptions
  #client: TestClient | undefined
  #id = 0n

  constructor(options: {
    name: string
    directory: string
    clientPort: number
    peerPort: number
    proxy: TcpProxy | undefined
    args: readonly string[]
    cluster: ClusterOptions
  }) {
    const { name, directory, clientPort, peerPort, proxy, args, cluster } = options
    this.#tls = cluster.tls
    this.name = name
    this.dataDir = join(directory, name)
    this.clientPort = clientPort
    this.listenPeerUrl = this.#url(peerPort)
    this.proxy = proxy
    this.peerUrl = this.#url(proxy?.port ?? peerPort)
    this.args = args
    this.program = cluster.program
    this.#cluster = cluster
  }

  get endpoint(): string {
    return `127.0.0.1:${this.clientPort}`
  }

  get clientUrl(): string {
    return this.#url(this.clientPort)
  }

  /** Available after the first start. */
  get id(): bigint {
    assert.ok(this.#id !== 0n, `${this.name} was never started`)
    return this.#id
  }

  get wasStarted(): boolean {
    return this.#id !== 0n
  }

  get idHex(): string {
    return this.id.toString(16)
  }

  get running(): KeelsonProcess {
    assert.ok(this.process !== undefined, `${this.name} does not run`)
    return this.process
  }

  get client(): TestClient {
    this.#client ??= this.connect()
    return this.#client
  }

  /** Opens a new connection, which the caller closes. */
  connect(): TestClient {
    return (this.#tls === undefined ? connectPlain : connectWithTls(this.#tls.ca, this.#tls.client))(this.endpoint)
  }

  /** Starts the process without waiting for it. */
  spawn(extra: readonly string[] = []): KeelsonProcess {
    assert.ok(this.process === undefined, `${this.name} runs already`)
    const {
      supervisor,
      env,
      logLinesMax,
      sizesV8Pool = false,
      nodeArgs = [],
      told = nodeArgs.length > 0,
    } = this.#cluster
    const started = KeelsonProcess.spawn({
      dataDir: this.dataDir,
      port: this.clientPort,
      program: this.program,
      wrapper: supervisor?.wrapper(this) ?? this.wrapper,
      nodeArgs,
      env,
      told,
      logLinesMax,
      sizesV8Pool,
      args: [
        `--name=${this.name}`,
        `--listen-peer-urls=${this.listenPeerUrl}`,
        `--initial-advertise-peer-urls=${this.peerUrl}`,
        ...this.#tlsArgs(),
        ...this.args,
        ...extra,
      ],
    })
    this.process = started
    supervisor?.onSpawn(this, started)
    return started
  }

  /** Starts the process and waits until it serves clients. */
  async start(extra: readonly string[] = [], readyLimitMs?: number): Promise<KeelsonProcess> {
    const started = this.spawn(extra)
    const line = await started.waitForLine(({ msg }) => msg === 'starting etcd server', readyLimitMs)
    this.#id = BigInt(`0x${String(line['local-member-id'])}`)
    await started.waitForLine(({ msg }) => msg === 'ready to serve client requests', readyLimitMs)
    started.endpoint = this.endpoint
    return started
  }

  /** Waits for the process to exit on its own. */
  async ended(): Promise<Exit> {
    const exit = await this.running.ended()
    this.#forget()
    return exit
  }

  async stop(): Promise<Exit> {
    this.running.signal('SIGTERM')
    return this.ended()
  }

  async kill(): Promise<Exit> {
    this.running.signal('SIGKILL')
    return this.ended()
  }

  pause(): void {
    this.running.signal('SIGSTOP')
  }

  resume(): void {
    this.running.signal('SIGCONT')
  }

  status(deadlineMs = 5_000, metadata: Record<string, string> = {}): Promise<StatusResponse> {
    return this.client.call(methods.status, {}, { deadlineMs, metadata })
  }

  async close(): Promise<void> {
    if (this.process !== undefined) await this.kill()
    await this.proxy?.close()
  }

  #url(port: number): string {
    return `${this.#tls === undefined ? 'http' : 'https'}://127.0.0.1:${port}`
  }

  #tlsArgs(): string[] {
    if (this.#tls === undefined) return []
    return [
      `--listen-client-urls=${this.clientUrl}`,
      `--advertise-client-urls=${this.clientUrl}`,
      ...tlsFlags(this.#tls),
    ]
  }

  #forget(): void {
    this.process = undefined
    this.#client?.[Symbol.dispose]()
    this.#client = undefined
  }
}

export class TestCluster implements AsyncDisposable {
  /** All members in creation order, including those that are not running. */
  readonly members: ClusterMember[] = []
  readonly #directory: AsyncDisposable & { readonly path: string }
  readonly #options: ClusterOptions
  #made = 0
  #latencyMs = 0
  /** Cut links, as `from>to` with member ids. */
  readonly #cut = new Set<string>()

  private constructor(directory: AsyncDisposable & { readonly path: string }, options: ClusterOptions) {
    this.#directory = directory
    this.#options = options
  }

  /** Configures a cluster without starting its members. */
  static async create(options: ClusterOptions = {}): Promise<TestCluster> {
    const cluster = new TestCluster(await givenOrTemporaryDirectory(options.directory), options)
    for (let i = 0; i < (options.members ?? 3); i++) await cluster.newMember()
    const initialCluster = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',')
    for (const member of cluster.members) member.args = [`--initial-cluster=${initialCluster}`, ...member.args]
    return cluster
  }

  /** Creates a member that is not part of the cluster yet. */
  async newMember(args: readonly string[] = []): Promise<ClusterMember> {
    const [clientPort = 0, peerPort = 0] = await freePorts(2)
    this.#made++
    const member = new ClusterMember({
      name: `m${this.#made}`,
      directory: this.#directory.path,
      clientPort,
      peerPort,
      proxy: this.#options.proxied === true ? await TcpProxy.start({ host: '127.0.0.1', port: peerPort }) : undefined,
      args: [...(this.#options.args ?? []), ...args],
      cluster: this.#options,
    })
    if (member.proxy !== undefined) member.proxy.latencyMs = this.#latencyMs
    this.members.push(member)
    return member
  }

  /** Drops a removed member from this object and closes it. */
  async forget(member: ClusterMember): Promise<void> {
    this.members.splice(this.members.indexOf(member), 1)
    await member.close()
  }

  member(at: number): ClusterMember {
    const member = this.members[at]
    assert.ok(member !== undefined, `no member ${at}`)
    return member
  }

  get running(): readonly ClusterMember[] {
    return this.members.filter(({ process }) => process !== undefined)
  }

  get endpoints(): string[] {
    return this.members.map(({ endpoint }) => endpoint)
  }

  /** Starts all members that are not running. */
  async startAll(): Promise<void> {
    await Promise.all(this.members.filter(({ process }) => process === undefined).map((member) => member.start()))
  }

  /**
   * Waits for a new cluster's version. A leader elected before the last member is listening sets version 3.0 and raises
   * it later. Until then downgrades are rejected, the storage has no version, and no protocol level of
   * `state/cluster/versions.ts` is active.
   */
  async waitForClusterVersion(): Promise<void> {
    const isKnown = (line: LogLine): boolean =>
      line.msg === 'updated cluster version' ||
      (line.msg === 'set initial cluster version' && line['cluster-version'] !== lowestClusterVersion)
    await Promise.all(this.running.map(({ running }) => running.waitForLine(isKnown)))
  }

  /** Returns the leader that all running members, or the given ones, agree on. */
  async leader(only?: readonly ClusterMember[]): Promise<ClusterMember> {
    return eventually('all members follow the same leader', async () => {
      // Re-evaluate on each attempt, because a member may be removed meanwhile.
      const among = only ?? this.running
      const [first, ...rest] = await Promise.all(among.map((member) => member.status(2_000)))
      if (first === undefined || first.leader === 0n) return undefined
      if (rest.some(({ leader, raftTerm }) => leader !== first.leader || raftTerm !== first.raftTerm)) return undefined
      return among.find(({ id }) => id === first.leader)
    })
  }

  async followers(): Promise<readonly ClusterMember[]> {
    const leader = await this.leader()
    return this.running.filter((member) => member !== leader)
  }

  /** Asserts that all running members have the same data up to the latest revision, and returns that revision. */
  async assertConsistent(): Promise<number> {
    // A member that is installing a snapshot responds only afterwards.
    const answers = await eventually('all members respond', () =>
      Promise.all(this.running.map(({ client }) => client.call(methods.range, { key: 'a', countOnly: true }))),
    )
    const revision = Math.max(...answers.map(({ header }) => header?.revision ?? 0))
    const hashes = await eventually('all members have the newest revision', async () => {
      const all = await Promise.all(this.running.map(({ client }) => client.call(methods.hashKv, { revision })))
      // If `revision` has been compacted, a member returns the hash from before the compaction, but only once it has
      // computed that hash in the background, and until it restarts. Revision 0 always hashes the current rows.
      if (all.every(({ compactRevision }) => compactRevision === all[0]?.compactRevision)) return all
      const current = await Promise.all(this.running.map(({ client }) => client.call(methods.hashKv, {})))
      return current.every(({ hashRevision }) => hashRevision === current[0]?.hashRevision) ? current : undefined
    })
    for (const { hash, compactRevision } of hashes) {
      assert.equal(compactRevision, hashes[0]?.compactRevision)
      assert.equal(hash, hashes[0]?.hash, `members differ at revision ${revision}`)
    }
    return revision
  }

  /** Drops all traffic from `from` to `to`. The other direction still works. */
  cut(from: ClusterMember, to: ClusterMember): void {
    this.#cut.add(`${from.idHex}>${to.idHex}`)
    this.#hold(to)
  }

  /** Partitions a member, in both directions, from all others that have ever been started. */
  isolate(member: ClusterMember): void {
    for (const other of this.members) {
      if (other === member || !other.wasStarted) continue
      this.cut(other, member)
      this.cut(member, other)
    }
  }

  /** Sets the one-way latency between members, including those that join later. */
  setLatency(latencyMs: number): void {
    this.#latencyMs = latencyMs
    for (const { proxy } of this.members) {
      assert.ok(proxy !== undefined, 'links can be delayed only with `proxied`')
      proxy.latencyMs = latencyMs
    }
  }

  heal(): void {
    this.#cut.clear()
    for (const { proxy } of this.members) proxy?.restore()
  }

  /** Heals all partitions and resumes all paused members. */
  clearFaults(): void {
    this.heal()
    for (const member of this.running) member.resume()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.members.map((member) => member.close()))
    await this.#directory[Symbol.asyncDispose]()
  }

  #hold(to: ClusterMember): void {
    assert.ok(to.proxy !== undefined, 'links can be cut only with `proxied`')
    to.proxy.hold('both', (head) => this.#cut.has(`${parseCallerId(head)}>${to.idHex}`))
  }
}

export interface StartClusterOptions extends ClusterOptions {
  /** Runs before any member starts, to set flags per member or to configure the links. */
  readonly prepare?: (cluster: TestCluster) => void | Promise<void>
}

/**
 * Starts a cluster and waits until it serves clients and has agreed on its version. If that fails, all members are stopped.
 * A test that starts members one by one uses `TestCluster.create` instead.
 */
export async function startCluster(options: StartClusterOptions = {}): Promise<TestCluster> {
  const cluster = await TestCluster.create(options)
  try {
    await options.prepare?.(cluster)
    await cluster.startAll()
    await cluster.waitForClusterVersion()
  } catch (error) {
    await cluster[Symbol.asyncDispose]()
    throw error
  }
  return cluster
}
