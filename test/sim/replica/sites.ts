/** The clusters of one run, and the network between them. Sources and targets are members without the replica module. */

import { defined } from '../../../src/base/assert.ts'
import {
  AlarmAction,
  AlarmActionName,
  type AlarmRequest,
  AlarmType,
} from '../../../src/generated/etcdserverpb/maintenance.ts'
import { ReplicaPhaseName, type ReplicaState } from '../../../src/generated/keelson/replica.ts'
import type { MethodDefinition } from '../../../src/generated/runtime/service.ts'
import type { Connection, Network } from '../../../src/operations/follower/connection.ts'
import { NotSent } from '../../../src/operations/follower/errors.ts'
import { silentLogger } from '../../../src/platform/telemetry/log.ts'
import type { Member } from '../../../src/server/member/member.ts'
import { openSourceSnapshot } from '../../../src/server/replica/follow/source-snapshot.ts'
import { Replica } from '../../../src/server/replica/replica.ts'
import { standaloneState } from '../../../src/state/cluster/replica-state.ts'
import { EtcdDatabase } from '../../../src/state/etcd-database/database.ts'
import type { BackupState } from '../../../src/state/etcd-database/open-snapshot.ts'
import type { Row } from '../../../src/storage/engine/engine.ts'
import { SimulatedDisk } from '../../support/simulated/disk.ts'
import { within } from '../cluster/checks/recovery.ts'
import { Client, kv, maintenance } from '../cluster/clients/client.ts'
import { type Machine, peerOf } from '../cluster/machine.ts'
import { drawSeed } from '../cluster/plan.ts'
import type { Process } from '../cluster/platform/scheduler.ts'
import { type Site, World } from '../cluster/world.ts'
import { type CallFault, SimulatedConnection } from './connection.ts'
import { drawProfile, type Step } from './plan.ts'

/** The limit for each step that must succeed eventually. It allows for several faults in sequence. */
export const patienceMs = 90_000
const connectTimeoutMs = 2_000
/** How long `link-monitor.ts` takes at most to give up a stalled member. */
const stallDetectionMs = 2_000
const siteNumbers = { source: 0, replica: 1, rival: 2, target: 3 } as const
const addressesPerSite = 50

export class Sites {
  /** The cluster that the replica follows at first. */
  source: World
  /** The cluster that the replica feeds. */
  target: World | undefined
  /** Called at each step of the replica. `remote` is the machine that is called. */
  onStep: (step: Step, remote?: Machine) => CallFault | undefined = () => undefined
  /** The bandwidth of each connection from a remote cluster to a replica. */
  bytesPerMs = Number.POSITIVE_INFINITY
  /** The remote machine that received the latest lease renewal. */
  renewsAt: Machine | undefined
  /** Every cluster of the run, including those that were replaced. */
  readonly worlds: World[] = []
  readonly #connections = new Map<SimulatedConnection, Machine>()
  #isDisconnected = false

  constructor(seed: number, verbose: boolean) {
    this.source = new World({ seed, profile: drawProfile(seed) }, verbose, { site: { number: siteNumbers.source } })
    this.worlds.push(this.source)
  }

  /** The cluster that the replica's calls go to. */
  get remote(): World {
    return this.target ?? this.source
  }

  get targetEndpoints(): string[] {
    const first = siteNumbers.target * addressesPerSite + 1
    return Array.from({ length: this.source.profile.members }, (_, i) => endpointOf(peerOf(first + i)))
  }

  /**
   * Starts a replica of the source. All its members start from one base, which is faster than joining. Only the steps of
   * the `replica` suffer faults.
   */
  async startReplica(name: 'replica' | 'rival'): Promise<World> {
    const { outside, machines } = this.source
    const options = { clock: outside, entropy: outside.entropy, logger: silentLogger, ownClusterId: 0n }
    const createNetwork = () => this.#networkOf(outside, () => undefined)
    const endpoints = machines.map(endpointOf)
    const base = await loadRows(await openSourceSnapshot({ ...options, createNetwork, endpoints }))
    // The rival has only one member, and would always win if its fence were not delayed.
    const delayFence = (step: Step): CallFault | undefined =>
      step.name === 'Alarm ACTIVATE' ? { name: 'slow-request', forMs: outside.entropy.below(150) } : undefined
    const onStep: Sites['onStep'] = name === 'rival' ? delayFence : (step, remote) => this.onStep(step, remote)
    const openReplica: Site['openReplica'] = (member, owner, callbacks) => {
      reportStateChanges(member, onStep)
      const network = this.#networkOf(owner, onStep)
      return new Replica(member, {
        ...callbacks,
        network,
        follow: undefined,
        hasAutoCompaction: false,
        certificatePolicy: { protectsCertificate: false, anonymousUrls: [] },
        clock: owner,
        entropy: owner.entropy,
      })
    }
    const world = this.#start(
      { number: siteNumbers[name], backup: async () => base, openReplica },
      name === 'replica' ? 3 : 1,
    )
    await awaitServing(world)
    return world
  }

  /** Breaks the replicas' connections, and refuses new ones until the returned function is called. */
  disconnect(): () => void {
    this.#isDisconnected = true
    for (const connection of this.#connections.keys()) connection.break()
    return () => {
      this.#isDisconnected = false
    }
  }

  /** Freezes a remote machine. The connections that can move to another member do so after the monitor's delay. */
  stall({ process }: Machine, forMs: number): void {
    const { outside } = this.source
    process?.pause()
    outside.after(forMs, () => process?.resume())
    outside.after(stallDetectionMs, () => {
      for (const [connection, machine] of this.#connections) {
        if (machine.process === process && connection.hasAlternative?.()) connection.break()
      }
    })
  }

  /**
   * Replaces a cluster with one that has the same ID and addresses. As in etcd, the revision is not bumped.
   * @param snapshot undefined for an empty cluster
   */
  async restore(name: 'source' | 'target', snapshot: BackupState | undefined): Promise<World> {
    for (const machine of this[name]?.machines ?? []) machine.scrap()
    const backup = snapshot && { backup: async () => ({ ...snapshot, replica: standaloneState }) }
    const world = this.#start({ number: siteNumbers[name], ...backup }, this.source.profile.members)
    this[name] = world
    await awaitServing(world)
    return world
  }

  #start(site: Site, members: number): World {
    const { source } = this
    const plan = { seed: drawSeed(source.newRandom()), profile: { ...source.profile, members } }
    const world = new World(plan, source.runLog.verbose, { site: { ...site, neighbor: source } })
    this.worlds.push(world)
    world.bootstrapCluster()
    return world
  }

  #networkOf(owner: Process, onStep: Sites['onStep']): Network {
    return {
      connect: (endpoint) => this.#connect(owner, endpoint, onStep),
      readMetrics: () => Promise.reject(new Error('the simulation has no metrics')),
    }
  }

  async #connect(owner: Process, endpoint: string, onStep: Sites['onStep']): Promise<Connection> {
    const { network } = this.source
    const world = this.targetEndpoints.includes(endpoint) ? this.target : this.source
    const machine = world?.machines.find((each) => endpointOf(each) === endpoint)
    if (world === undefined || machine === undefined) throw new NotSent(`${endpoint} refused the connection`)
    const link = network.link(owner.address, machine.address)
    await new Promise<void>((resolve, reject) => {
      owner.after(connectTimeoutMs, () => reject(new NotSent(`connecting to ${endpoint} timed out`)))
      link.pass(() => owner.after(network.delayMs(link), resolve))
    })
    const server = machine.process
    if (server?.methods === undefined || this.#isDisconnected) throw new NotSent(`${endpoint} refused the connection`)
    const connection = new SimulatedConnection({
      bytesPerMs: () => this.bytesPerMs,
      world,
      owner,
      server,
      onRequest: (method, request) => {
        const name = describeCall(method, request)
        world.runLog.trace(() => `${owner.address} calls ${machine.name}: ${name}`)
        if (name === 'LeaseKeepAlive') this.renewsAt = machine
        return onStep({ name, isCall: true }, machine)
      },
      readSnapshot: () => takeSnapshot(world),
    })
    this.#connections.set(connection, machine)
    return connection
  }
}

/** The replica state at the member that has applied the most. */
export function stateOf(world: World): ReplicaState | undefined {
  return world.newestMember?.machine.membership.replica
}

/** Returns a snapshot that can be read any number of times. */
export async function takeSnapshot(world: World): Promise<BackupState> {
  const client = new Client(world, 'backup')
  let chunks: Buffer[] = []
  await within(world, patienceMs, 'a snapshot can be taken', () => {
    chunks = []
    return client.stream(maintenance.snapshot, {}, { deadlineMs: 10_000 }, ({ blob }) => {
      chunks.push(blob)
      return 'more'
    })
  })
  // The last chunk is the digest.
  const file = Buffer.concat(chunks.slice(0, -1))
  const disk = new SimulatedDisk(0)
  disk.poke('/backup', file)
  return loadRows(await EtcdDatabase.open(disk.start(), '/backup', { bytes: file.length }))
}

export async function awaitServing(world: World): Promise<void> {
  const client = new Client(world, 'probe')
  await within(world, patienceMs, 'a new cluster starts', async () => {
    for (const at of world.machines) await client.call(kv.range, { key: 'probe', serializable: true }, { at })
    return world.leader !== undefined
  })
}

/** Returns the member IDs of a cluster's CORRUPT alarms. */
export async function listFences(world: World): Promise<bigint[]> {
  const { alarms } = await new Client(world, 'inspector').call(maintenance.alarm, { action: AlarmAction.GET })
  return alarms.filter(({ alarm }) => alarm === AlarmType.CORRUPT).map(({ memberId }) => memberId)
}

async function loadRows(state: BackupState): Promise<BackupState> {
  await using _ = state
  const rows: Row[] = []
  for await (const chunk of state.scan({ from: Buffer.of(0), to: Buffer.of(0xff) })) rows.push(...chunk)
  const revision = await state.revision()
  const provenance = await state.provenance()
  return {
    ...(state.replica && { replica: state.replica }),
    revision: async () => revision,
    provenance: async () => provenance,
    async *scan({ from, to }) {
      yield rows.filter(({ key }) => key.compare(from) >= 0 && key.compare(to) < 0)
    },
    [Symbol.asyncDispose]: async () => undefined,
  }
}

/** A change of the state is two steps: its proposal, and its application on the leader before the followers know of it. */
function reportStateChanges({ consensus: { proposer } }: Member, onStep: Sites['onStep']): void {
  const propose = proposer.proposeInTerm.bind(proposer)
  proposer.proposeInTerm = (request, finish) => {
    if (request.case !== 'replicaStateChange') return propose(request, finish)
    const phase = ReplicaPhaseName[defined(request.value.state, 'a change has a state').phase ?? 0]
    onStep({ name: `propose ${phase}`, isCall: false })
    return propose(request, (error, result) => {
      if (error === undefined) onStep({ name: `apply ${phase}`, isCall: false })
      finish(error, result)
    })
  }
}

function describeCall(method: MethodDefinition, request: unknown): string {
  return method === maintenance.alarm ? `Alarm ${AlarmActionName[(request as AlarmRequest).action]}` : method.name
}

function endpointOf({ address }: { readonly address: string }): string {
  return `http://${address}:2379`
}
