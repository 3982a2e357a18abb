/** Three Keelson members that a benchmark stops, restarts and replaces while they are under load. */
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../src/base/assert.ts'
import { methods, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { bootstrapFlags, findLeaderEndpoint, serverEnvironment } from '../subjects.ts'
import type { Run } from './run.ts'

export const stepTimeoutMs = 30 * 60_000
/** Long enough that the polling takes little CPU time from the members. */
const catchUpPollMs = 200

export interface OperatedMember {
  readonly name: string
  /** Stays the same across restarts. */
  readonly port: number
  readonly flags: readonly string[]
}

export const endpointOf = ({ port }: OperatedMember): string => `127.0.0.1:${port}`

export class OperatedCluster {
  readonly #run: Run
  readonly #args: readonly string[]
  readonly #running = new Map<OperatedMember, KeelsonProcess>()

  private constructor(run: Run, args: readonly string[]) {
    this.#run = run
    this.#args = args
  }

  static async start(run: Run, args: readonly string[]): Promise<OperatedCluster> {
    const cluster = new OperatedCluster(run, args)
    const [bootstrap, ports] = [await bootstrapFlags(3), await freePorts(3)]
    await Promise.all(bootstrap.map((flags, i) => cluster.start({ name: `m${i}`, port: ports[i] as number, flags })))
    return cluster
  }

  /** The running members. */
  get members(): OperatedMember[] {
    return [...this.#running.keys()]
  }

  get pids(): number[] {
    return [...this.#running.values()].map(({ pid }) => pid)
  }

  async leader(): Promise<OperatedMember> {
    const { members } = this
    const endpoint = await findLeaderEndpoint(members.map(endpointOf))
    return members.find((member) => endpointOf(member) === endpoint) as OperatedMember
  }

  async follower(): Promise<OperatedMember> {
    const leader = await this.leader()
    return this.members.find((member) => member !== leader) as OperatedMember
  }

  async connectToLeader(): Promise<TestClient> {
    return new TestClient(endpointOf(await this.leader()))
  }

  /** Returns when the member serves a linearizable read, for which it must have applied all committed entries. */
  async start(member: OperatedMember): Promise<void> {
    const { signal, server, directory } = this.#run
    signal.throwIfAborted()
    // `KeelsonProcess.start` would time out during the transfer of a large snapshot.
    const started = KeelsonProcess.spawn({
      ...server.build,
      dataDir: join(directory, member.name),
      port: member.port,
      env: serverEnvironment,
      args: [...member.flags, ...this.#args],
    })
    this.#running.set(member, started)
    let hasExited = false
    void started.exited.then(() => {
      hasExited = true
      this.#running.delete(member)
    })
    const read = async () => {
      await pause(catchUpPollMs)
      // A new client for each attempt avoids gRPC's reconnection back-off.
      using reader = new TestClient(endpointOf(member))
      return await reader.call(methods.range, { key: 'none' })
    }
    await eventually(`${member.name} catches up`, () => (hasExited ? null : read()), stepTimeoutMs)
    if (hasExited) throw new Error(`${member.name} exited:\n${started.transcript()}`)
  }

  async stop(member: OperatedMember): Promise<void> {
    await defined(this.#running.get(member), `${member.name} is running`).stop()
  }

  /** Removes a follower, and returns when a new, empty member has caught up. */
  async replace(follower: OperatedMember): Promise<void> {
    using client = await this.connectToLeader()
    // A cluster rejects membership changes until its members have been connected for a few seconds.
    // A change that timed out may still have been applied, so each attempt lists the members first.
    await eventually('the follower is removed', async () => {
      const { members } = await client.call(methods.memberList, {})
      const id = members.find(({ name }) => name === follower.name)?.id
      return id === undefined ? true : client.call(methods.memberRemove, { id })
    })
    // A removed member that has not heard of its removal would keep running.
    await this.#running.get(follower)?.kill()
    const name = 'replacement'
    const flags = await addMember(client, name, { isLearner: false })
    const [port = 0] = await freePorts(1)
    await this.start({ name, port, flags })
  }
}

/** Adds a member to the cluster, and returns the flags that start it. */
export async function addMember(
  client: TestClient,
  name: string,
  { isLearner }: { readonly isLearner: boolean },
): Promise<string[]> {
  const [peerPort] = await freePorts(1)
  const peerUrl = `http://127.0.0.1:${peerPort}`
  const { members } = await eventually('a member is added', async () => {
    const list = await client.call(methods.memberList, {})
    const isAdded = list.members.some(({ peerUrls }) => peerUrls.includes(peerUrl))
    return isAdded ? list : client.call(methods.memberAdd, { peerUrls: [peerUrl], isLearner })
  })
  return [
    `--name=${name}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=${members.map((member) => `${member.name || name}=${member.peerUrls[0]}`).join(',')}`,
    '--initial-cluster-state=existing',
  ]
}
