/** One simulated cluster with its clients and checks. A restore creates another one on the same network. */

import type { Member } from '../../../src/server/member/member.ts'
import type { Replica, ReplicaOptions } from '../../../src/server/replica/replica.ts'
import type { EtcdDatabase } from '../../../src/state/etcd-database/database.ts'
import type { BackupState } from '../../../src/state/etcd-database/open-snapshot.ts'
import { defaultRevisionBump } from '../../../src/state/mvcc/types/revision-bump.ts'
import { Random } from '../../support/random.ts'
import { Journal } from '../../support/workloads/journal.ts'
import { History } from './checks/history.ts'
import { RaftPromises } from './checks/raft-promises.ts'
import { ReplicaChecker } from './checks/replicas.ts'
import { Machine, peerOf, type StartOptions } from './machine.ts'
import { drawSeed, type Plan, type Profile } from './plan.ts'
import { Network } from './platform/network.ts'
import { Process, Scheduler } from './platform/scheduler.ts'
import { RunLog } from './run-log.ts'

export const electionTimeoutMs = 1_000

/** More addresses than a cluster can use, since at most one member joins per fault. */
const addressesPerWorld = 50

export interface Origin {
  readonly world: World
  readonly backup: () => Promise<EtcdDatabase>
  readonly revision: number
}

/** Options for a simulation with several clusters that run side by side. */
export interface Site {
  /** Selects the range of names and addresses, which also determine the cluster ID. */
  readonly number: number
  /** A cluster whose scheduler, network and run log are shared. */
  readonly neighbor?: World | undefined
  /** The initial state. */
  readonly backup?: () => Promise<BackupState>
  /** Without it, the members have no Replica service, like etcd. */
  readonly openReplica?: (
    member: Member,
    owner: Process,
    options: Pick<ReplicaOptions, 'logger' | 'interruptStreams' | 'onFatal'>,
  ) => Replica
}

export class World {
  readonly profile: Profile
  readonly scheduler: Scheduler
  readonly network: Network
  readonly runLog: RunLog
  /** The process that runs the clients, faults and checks. */
  readonly outside: Process
  readonly machines: Machine[] = []
  readonly journal = new Journal()
  readonly history: History
  readonly promises: RaftPromises
  readonly replicas: ReplicaChecker
  /** The highest revision returned by a write or a linearizable read. */
  revision: number
  /** In a restored cluster, it rises once, when the first leader skips to the floor. */
  firstRevision: number
  /** The backup that this cluster was restored from. */
  readonly origin: Origin | undefined
  readonly site: Site | undefined
  /** Number of restores that led to this cluster. Clients include it in key and user names. */
  readonly generation: number
  /** The cluster restored from a backup of this one. Later faults are injected there. */
  successor: World | undefined
  /** Clients start new work only while this is true. */
  busy = true
  /** True once a disk has gone back to an older copy, after which members may differ. */
  isRolledBack = false
  /** Largest total size of the entries and slots in one peer message. */
  largestMessageBytes = 0
  readonly #random: Random
  #awaitsFloor: boolean

  constructor(
    { seed, profile }: Omit<Plan, 'faults'>,
    verbose: boolean,
    { origin, site }: { origin?: Origin; site?: Site } = {},
  ) {
    const neighbor = origin?.world ?? site?.neighbor
    this.site = site
    this.profile = profile
    this.origin = origin
    this.generation = origin === undefined ? 0 : origin.world.generation + 1
    this.firstRevision = origin === undefined ? 1 : origin.revision + defaultRevisionBump
    this.revision = this.firstRevision
    this.#awaitsFloor = origin !== undefined
    this.#random = new Random(seed)
    this.scheduler = neighbor?.scheduler ?? new Scheduler()
    this.runLog = neighbor?.runLog ?? new RunLog(this.scheduler, verbose)
    this.network = neighbor?.network ?? new Network(drawSeed(this.#random), profile.latencyMs)
    this.outside = new Process(this.scheduler, 'outside', drawSeed(this.#random))
    this.history = new History(this.runLog, this.scheduler)
    this.replicas = new ReplicaChecker(this.runLog)
    this.promises = new RaftPromises(this.runLog)
  }

  get nowMs(): number {
    return this.scheduler.nowMs
  }

  /** Machines that are, or may become, members. */
  get inService(): Machine[] {
    return this.machines.filter(({ retired }) => !retired)
  }

  get leader(): Machine | undefined {
    const leaders = this.machines.filter(({ member }) => member?.isLeader)
    return leaders.sort((a, b) => (b.member?.raftTerm ?? 0) - (a.member?.raftTerm ?? 0))[0]
  }

  /** The member with the highest applied index. */
  get newestMember(): Member | undefined {
    const members = this.machines.flatMap(({ member }) => member ?? [])
    return members.sort((a, b) => b.machine.appliedIndex - a.machine.appliedIndex)[0]
  }

  /** Follows a restored cluster's skip to the floor. Call it after each command that a member has executed. */
  noteFloor({ name, member }: Machine): void {
    if (!this.#awaitsFloor || member === undefined) return
    const { store, membership } = member.machine
    if (membership.origin.id !== '')
      this.runLog.fail('no revision is reused', `${name} has applied a publication before the skip to the floor`)
    if (store.revision === this.firstRevision) return
    this.#awaitsFloor = false
    this.replicas.skippedTo.set(store.revision, membership.origin.sourceRevision)
    this.firstRevision = store.revision
    this.revision = store.revision
  }

  /** Based on what the running members know. */
  isVoter({ peerUrls }: Machine): boolean {
    const members = this.newestMember?.cluster.members() ?? []
    return members.some((each) => !each.isLearner && each.peerUrls[0] === peerUrls[0])
  }

  /** Returns an independent random generator, whose use does not affect the others. */
  newRandom(): Random {
    return new Random(drawSeed(this.#random))
  }

  /** Starts the members of a new cluster. */
  bootstrapCluster(): void {
    const initialCluster = Array.from({ length: this.profile.members }, (_, i) => peerOf(this.nextNumber + i))
    for (const _ of initialCluster) this.addMachine({ config: { initialCluster } })
  }

  restore(from: Omit<Origin, 'world'>): World {
    const plan = { seed: drawSeed(this.#random), profile: this.profile }
    this.successor = new World(plan, this.runLog.verbose, { origin: { ...from, world: this } })
    this.successor.bootstrapCluster()
    return this.successor
  }

  /** The number of the next machine. */
  get nextNumber(): number {
    return (this.site?.number ?? this.generation) * addressesPerWorld + this.machines.length + 1
  }

  addMachine(options: StartOptions): Machine {
    const machine = new Machine(this, this.nextNumber, options)
    this.machines.push(machine)
    return machine
  }
}
