/** Regions of members on one simulated clock and network, fully determined by the seed. */
import assert from 'node:assert/strict'
import { defined } from '../../../src/base/assert.ts'
import { emptyConfState } from '../../../src/consensus/raft/conf-state.ts'
import { noData } from '../../../src/consensus/raft/entry.ts'
import { firstLocalLog, type LocalLog } from '../../../src/server/regions/tiers/local-group.ts'
import type { Packet, TierSettings } from '../../../src/server/regions/tiers/ports.ts'
import { Tiers } from '../../../src/server/regions/tiers/tiers.ts'
import { Random } from '../../support/random.ts'
import { findLeaks, raftDepths } from '../drained.ts'
import { GlobalLogModel, regionOf } from './global-log-model.ts'
import { SimMember } from './member.ts'

export const betweenRegionsMs = 8
/** The limit for anything that must happen eventually. */
const patienceMs = 30_000

export interface Shape {
  readonly regions: number
  readonly members: number
  readonly fast: boolean
}

export const shapes: readonly Shape[] = [false, true].flatMap((fast) => [
  { regions: 3, members: 3, fast },
  { regions: 3, members: 1, fast },
  { regions: 1, members: 3, fast },
  { regions: 5, members: 3, fast },
])

export function memberIds(region: number, count: number): bigint[] {
  return Array.from({ length: count }, (_, i) => BigInt(10 * region + i + 1))
}

export class World {
  readonly random: Random
  readonly createTiers: (...parts: ConstructorParameters<typeof Tiers>) => Tiers
  readonly model: GlobalLogModel
  readonly settings: Omit<TierSettings, 'id' | 'region'>
  readonly counts = { snapshots: 0, remoteSnapshots: 0, reads: 0, fastVotes: 0, progressChecks: 0 }
  /** How long a snapshot takes to arrive from another region or from a neighbor, and to be installed. */
  snapshotMs = { remote: 20, local: 20, install: 1 }
  nowMs = 0
  /** Probability of each fault: a lost, duplicated or delayed message, or a slow disk write. */
  faultProbability = 0
  /** Predicates for the links that drop all traffic. */
  cuts: ((from: bigint, to: bigint) => boolean)[] = []
  trace: ((...parts: unknown[]) => void) | undefined
  onSend: ((from: bigint, to: bigint, packet: Packet) => void) | undefined
  isLost: ((packet: Packet) => boolean) | undefined
  readonly #members = new Map<bigint, SimMember>()
  readonly #due = new Map<number, (() => void)[]>()
  #numbers = 0

  constructor(
    seed: number,
    { regions, members, fast }: Shape,
    settings: Partial<TierSettings> = {},
    createTiers: World['createTiers'] = (...parts) => new Tiers(...parts),
  ) {
    this.createTiers = createTiers
    this.random = new Random(seed)
    this.settings = {
      initialTopology: '',
      fastPath: fast ? { window: 16, maxEntryBytes: 64, maxInflight: 8, maxPending: 8, idOf: String } : undefined,
      earlyCommit: true,
      localElectionTicks: 5,
      globalHeartbeatTicks: 2,
      globalElectionTicks: 25,
      stallTicks: 10,
      batchEntriesMax: this.random.pick([2, 1024]),
      batchBytesMax: this.random.pick([64, 1 << 20]),
      batchIntervalMs: 2,
      inflightBatchesMax: this.random.pick([4, 256]),
      snapshotCount: this.random.pick([4, 20, 1000]),
      ...settings,
    }
    const initialMembers = Array.from({ length: regions }, (_, i) => memberIds(i + 1, members))
    this.model = new GlobalLogModel(initialMembers.flat())
    const voters = this.model.regionsAt(1).map(({ id }) => id)
    const start = { index: 1, term: 1, confState: { ...emptyConfState, voters }, data: noData }
    for (const ids of initialMembers) for (const id of ids) this.add(id, firstLocalLog(ids, start))
  }

  add(id: bigint, log: LocalLog): void {
    const member = new SimMember(this, id, log)
    this.#members.set(id, member)
    member.start()
  }

  /** The members currently in the member list. */
  get members(): SimMember[] {
    return [...this.#members.values()].filter(({ id }) => (this.model.roleOf(id) ?? 'gone') !== 'gone')
  }

  member(id: bigint): SimMember {
    return defined(this.#members.get(id), 'the member exists')
  }

  membersOf(region: bigint): SimMember[] {
    return this.members.filter(({ id }) => regionOf(id) === region)
  }

  /** Picks any member, a region leader or the leader, with equal probability. */
  pickVictim(): SimMember {
    const groups = [this.members, this.regionLeaders, this.leaders].filter(({ length }) => length > 0)
    return this.random.pick(this.random.pick(groups))
  }

  get regionLeaders(): SimMember[] {
    return this.members.filter(({ tiers }) => tiers?.regionLeader !== undefined)
  }

  get leaders(): SimMember[] {
    return this.regionLeaders.filter(({ id, tiers }) => tiers?.lead.leader === id)
  }

  nextNumber(): number {
    return ++this.#numbers
  }

  diskMs(): number {
    return this.random.chance(this.faultProbability) ? this.random.between(5, 100) : 1
  }

  after(ms: number, step: () => void): void {
    const due = this.#due.get(this.nowMs + ms)
    if (due === undefined) this.#due.set(this.nowMs + ms, [step])
    else due.push(step)
  }

  run(ms: number): void {
    for (const end = this.nowMs + ms; this.nowMs < end; this.nowMs++) {
      for (const step of this.#due.get(this.nowMs) ?? []) step()
      this.#due.delete(this.nowMs)
    }
  }

  runUntil(what: string, condition: () => boolean, stepMs = 10): void {
    for (const end = this.nowMs + patienceMs; !condition(); this.run(stepMs))
      assert.ok(this.nowMs < end, `never: ${what}`)
  }

  send(from: bigint, to: bigint, packet: Packet): void {
    this.onSend?.(from, to, packet)
    if (packet.case === 'global' && packet.value.message.type === 'MsgFastVote') this.counts.fastVotes++
    const { random, faultProbability } = this
    if (this.#isCut(from, to) || this.isLost?.(packet) || random.chance(faultProbability)) return
    const member = this.member(to)
    for (let copies = random.chance(faultProbability) ? 2 : 1; copies > 0; copies--) {
      const lateMs = random.chance(faultProbability) ? random.below(random.pick([20, 1000])) : 0
      this.after((regionOf(from) === regionOf(to) ? 1 : betweenRegionsMs) + lateMs, () =>
        member.input((tiers) => tiers.receive(from, packet)),
      )
    }
  }

  #isCut(from: bigint, to: bigint): boolean {
    return this.model.roleOf(from) === 'gone' || this.cuts.some((cut) => cut(from, to))
  }

  areLinked(a: bigint, b: bigint): boolean {
    return !this.#isCut(a, b) && !this.#isCut(b, a)
  }

  isConnected(from: bigint, to: bigint): boolean {
    const { tiers, isInstalling } = this.member(to)
    return (tiers !== undefined || isInstalling) && this.areLinked(from, to)
  }

  /** Cuts the links between one member and another region, or by default all other regions. */
  cutWideArea(
    id: bigint,
    { region, direction = 'both' }: { readonly region?: bigint; readonly direction?: 'in' | 'out' | 'both' } = {},
  ): void {
    const isFar = (other: bigint): boolean =>
      regionOf(other) !== regionOf(id) && (region === undefined || regionOf(other) === region)
    if (direction !== 'in') this.cuts.push((from, to) => from === id && isFar(to))
    if (direction !== 'out') this.cuts.push((from, to) => to === id && isFar(from))
  }

  /** Writes at a random member at this interval, until the returned function is called. */
  startWrites(intervalMs: number): () => void {
    let isWriting = true
    const write = (): void => {
      if (!isWriting) return
      this.random.pick(this.members).write()
      this.after(intervalMs, write)
    }
    write()
    return () => {
      isWriting = false
    }
  }

  /** Partitions the members for which `inside` is true from the rest. */
  isolate(inside: (id: bigint) => boolean): void {
    this.cuts.push((from, to) => inside(from) !== inside(to))
  }

  heal(): void {
    this.cuts = []
    for (const member of this.members) {
      member.frozen = false
      member.hungDisk = undefined
      member.start()
    }
  }

  /** Heals the faults, and runs until the queues of both tiers are empty. The writes must have stopped. */
  drain(): void {
    this.heal()
    const end = this.nowMs + patienceMs
    for (let leaks = this.#findLeaks(); leaks.length > 0; leaks = this.#findLeaks()) {
      assert.ok(this.nowMs < end, `never: queues drain: ${leaks.join(', ')}`)
      this.run(7)
    }
  }

  #findLeaks(): string[] {
    return this.members.flatMap(({ id, tiers }) => {
      if (tiers === undefined) return `member ${id} is down`
      const local = findLeaks(`member ${id}`, raftDepths(tiers.local.node.status()))
      if (tiers.regionLeader === undefined) return local
      const { node, batcher, pendingWrites } = tiers.regionLeader
      return [
        ...local,
        ...findLeaks(`region leader ${id}`, { ...raftDepths(node.status()), batched: batcher.count, pendingWrites }),
      ]
    })
  }

  /** Runs until each of `members` has applied a new write of its own and completed a read, or is exempt. */
  serve(members: readonly SimMember[] = this.members, isExempt = (_member: SimMember) => false): void {
    const clients = members.map((member) => ({ member, writes: new Set<string>(), reads: [] as (() => boolean)[] }))
    const isServed = ({ member, writes, reads }: (typeof clients)[number]): boolean =>
      this.model.roleOf(member.id) === 'gone' ||
      isExempt(member) ||
      (reads.some((isComplete) => isComplete()) &&
        this.model.commands.some((command, index) => index <= member.applied && writes.has(command)))
    const retry = (): boolean => {
      const waiting = clients.filter((client) => !isServed(client))
      for (const { member, writes, reads } of waiting) {
        writes.add(member.write())
        reads.push(member.read())
      }
      return waiting.length === 0
    }
    this.runUntil('every member serves', retry, 100)
  }
}
