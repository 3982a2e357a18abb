/** One trial of the damage sweep: damages a file of one member under load, and observes what becomes of the member. */
import { join } from 'node:path'
import { inspect } from 'node:util'
import { defined } from '../../../src/base/assert.ts'
import type { ScrubStatus } from '../../../src/generated/keelson/scrub.ts'
import { realFiles } from '../../../src/platform/io/real-files.ts'
import { readScrubRecord } from '../../../src/server/member/scrub/scrub-record.ts'
import { methods } from '../../support/client.ts'
import { DeadlineError } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { readReceived } from '../../support/large-store.ts'
import type { LoggedProcess } from '../../support/logged-process.ts'
import { Random } from '../../support/random.ts'
import type { CheckedLoad } from '../../support/workloads/checked-load.ts'
import { type DirectoryVersion, damageRandomFile, readVersion } from './file-faults.ts'
import type { Member, Server } from './servers.ts'

/** From best to worst. A trial has the worst outcome that applies. */
export const outcomes = {
  healthy: 'Three equal hashes, without an operator',
  'needed-log': 'Does not start: its needed log was damaged while it was stopped',
  'crash-loop': 'Does not start, after any other damage',
  unhealthy: 'Runs, but fails requests or has another hash',
  wrong: 'A client got wrong or incomplete data',
  spread: 'An undamaged member failed, or lost a write',
}
export type Outcome = keyof typeof outcomes

/** The cluster that consecutive trials share. */
export interface TrialCluster {
  readonly server: Server
  readonly members: readonly Member[]
  readonly load: CheckedLoad
  readonly history: Map<Member, DirectoryVersion[]>
  /** A member that takes longer to recover counts as unhealthy. */
  readonly limitMs: number
  /** If true, the damage hits the log while it is kept for a third member, which then returns. */
  readonly hasAbsentMember: boolean
}

export interface TrialResult {
  readonly outcome: Outcome
  readonly situation: string
  /** The exits that the trial did not cause. */
  readonly exits: number
  readonly repairs: number
  readonly findings: readonly string[]
  /** The damaged member's processes, in order. */
  readonly processes: readonly LoggedProcess[]
}

/** Like systemd or a kubelet, a trial restarts a member that exits. It gives up at this many exits. */
const exitsMax = 5

export class Trial {
  readonly #cluster: TrialCluster
  readonly #random: Random
  readonly #victim: Member
  readonly #others: readonly Member[]
  readonly #processes: LoggedProcess[]
  readonly #findings: string[] = []
  #exits = 0

  constructor(cluster: TrialCluster, seed: number) {
    this.#cluster = cluster
    this.#random = new Random(seed)
    this.#victim = defined(cluster.members[seed % cluster.members.length], 'the cluster has members')
    this.#others = cluster.members.filter((member) => member !== this.#victim)
    this.#processes = [this.#victim.running]
  }

  async run(): Promise<TrialResult> {
    const { server, load } = this.#cluster
    const random = this.#random
    const victim = this.#victim
    const role = random.pick(['leader', 'follower'] as const)
    const state = random.pick(['running', 'running', 'stopped', 'killed'] as const)
    const isRestartClean = random.chance(0.5)
    const earlierRepairs = this.#countRepairs()
    const history = await this.#ageFiles()
    await this.#assignRole(role)
    const absent = this.#cluster.hasAbsentMember ? await this.#leaveMemberBehind() : undefined
    if (state !== 'running') await (state === 'stopped' ? victim.stop() : victim.kill())
    const neededLog = state === 'running' ? [] : await server.neededLog(victim)
    const { file, fault } = await damageRandomFile(victim.dataDir, history, random, absent && 'log')
    const catchUp = absent === undefined ? '' : `, ${await this.#bringBack(absent, role)}`

    let outcome = await this.#awaitRecovery()
    if (outcome === 'healthy' && state === 'running') {
      // Caches and open descriptors can hide damage until the next start.
      await (isRestartClean ? victim.stop() : victim.kill())
      outcome = await this.#awaitRecovery()
    }
    if (outcome === 'crash-loop' && neededLog.includes(file)) outcome = 'needed-log'
    if (outcome === 'healthy' && !(await this.#haveEqualHashes(this.#cluster.members))) outcome = 'unhealthy'
    if (outcome !== 'healthy') await victim.process?.kill()
    const areOthersIntact = await this.#areOthersIntact()
    if (load.violations.length > 0) outcome = 'wrong'
    return {
      outcome: areOthersIntact ? outcome : 'spread',
      situation: `${state} ${role}, ${file}, ${fault}${catchUp}`,
      exits: this.#exits,
      repairs: this.#countRepairs() - earlierRepairs,
      findings: [...load.violations.slice(0, 5).map(({ endpoint, what }) => `${endpoint}: ${what}`), ...this.#findings],
      processes: this.#processes,
    }
  }

  #countRepairs(): number {
    return this.#processes.flatMap(({ lines }) => lines).filter(({ msg }) => msg === 'repaired the state from a peer')
      .length
  }

  /** Records the victim's files and then changes them, so that older versions exist. Returns all recorded versions. */
  async #ageFiles(): Promise<DirectoryVersion[]> {
    const { load, history } = this.#cluster
    const victim = this.#victim
    const versions = [...(history.get(victim) ?? []), await readVersion(victim.dataDir)]
    history.set(victim, versions)
    await load.write(this.#random.between(5, 20))
    // Defragmenting makes RocksDB write a table file, as each restart does.
    if (this.#random.chance(0.3) || versions.length === 1) {
      await load.withClient(victim.endpoint, (client) => client.call(methods.defragment, {}))
    }
    await load.write(this.#random.between(5, 20))
    // The stop writes an index checkpoint, and the compaction adds to its journal.
    if (this.#random.chance(0.3)) {
      await victim.stop()
      this.#processes.push(await victim.start())
      await load.write(this.#random.between(5, 20))
      await load.compact(victim.endpoint)
    }
    return versions
  }

  /** Stops another member, and writes until the victim keeps several segments only for that member. */
  async #leaveMemberBehind(): Promise<Member> {
    const { load } = this.#cluster
    const absent = this.#random.pick(this.#others)
    await absent.stop()
    await load.write(150)
    // A snapshot marker waits for a table file.
    await load.withClient(this.#victim.endpoint, (client) => client.call(methods.defragment, {}))
    await load.write(60)
    return absent
  }

  /** Starts the victim first, so that it can lead when the absent member returns. Describes what that member received. */
  async #bringBack(absent: Member, role: 'leader' | 'follower'): Promise<string> {
    const victim = this.#victim
    // `awaitRecovery` judges a start that fails.
    const [start] = await Promise.allSettled([victim.process === undefined ? this.#startVictim() : undefined])
    if (start.status === 'fulfilled') await this.#assignRole(role)
    await absent.start()
    const { snapshots } = await readReceived(absent)
    return `the absent member gets ${snapshots > 0 ? 'a snapshot' : 'the log'}`
  }

  async #startVictim(): Promise<void> {
    const started = this.#victim.spawn()
    this.#processes.push(started)
    await started.waitForLine(({ msg }) => msg === 'ready to serve client requests')
  }

  async #assignRole(role: 'leader' | 'follower'): Promise<void> {
    const { load } = this.#cluster
    const members = this.#cluster.members.filter(({ process }) => process !== undefined)
    const candidates = members.filter((member) => (member === this.#victim) === (role === 'leader'))
    const describe = async (member: Member) => {
      const { header, leader } = await load.withClient(member.endpoint, (client) => client.call(methods.status, {}))
      return { member, id: header?.memberId, isLeader: header?.memberId === leader }
    }
    await eventually(`${this.#victim.name} is a ${role}`, async () => {
      const all = await Promise.all(members.map(describe))
      const leader = all.find(({ isLeader }) => isLeader)?.member
      if (leader === undefined || candidates.includes(leader)) return leader
      const targetId = all.find(({ member }) => candidates.includes(member))?.id ?? 0n
      return load.withClient(leader.endpoint, (client) => client.call(methods.moveLeader, { targetId }))
    })
  }

  /** Keeps the victim running until it serves all data and its files are intact. */
  async #awaitRecovery(): Promise<Outcome> {
    const { server, load } = this.#cluster
    const victim = this.#victim
    let scrub: ScrubStatus | undefined
    const onProgress = (progress: ScrubStatus): void => {
      scrub = progress
    }
    const outcome = await this.#poll(`${victim.name} recovers`, async (): Promise<Outcome> => {
      if (victim.process?.exit !== undefined) {
        await victim.kill()
        if (++this.#exits === exitsMax) return 'crash-loop'
      }
      if (victim.process === undefined) await this.#startVictim()
      // Clients come before the scrub, so that they meet the damage.
      await load.readEverything(victim.endpoint)
      await load.write(3)
      await this.#hash(victim, 0)
      await load.withClient(victim.endpoint, (client) => server.scrub(client, onProgress))
      return 'healthy'
    })
    if (outcome === undefined && scrub?.running) await this.#reportUnfinishedScrub(scrub)
    return outcome ?? 'unhealthy'
  }

  /** A scrub records its completion after its thread has exited, and before it compares its data with the peers. */
  async #reportUnfinishedScrub({ verifiedBytes, totalBytes }: ScrubStatus): Promise<void> {
    const { completedMs } = await readScrubRecord(realFiles, join(this.#victim.dataDir, 'member/state'))
    const completed = completedMs === 0 ? 'never' : new Date(completedMs).toISOString()
    this.#findings.push(
      `the scrub is still running, at ${verifiedBytes} of ${totalBytes} bytes (last recorded completion: ${completed})`,
    )
  }

  async #haveEqualHashes(members: readonly Member[]): Promise<boolean> {
    const { revision } = this.#cluster.load
    const hashes = await this.#poll('the members return their hashes', () =>
      Promise.all(members.map((member) => this.#hash(member, revision))),
    )
    if (new Set(hashes).size === 1) return true
    this.#findings.push(`the hashes at revision ${revision} are ${hashes}`)
    return false
  }

  async #hash({ endpoint }: Member, revision: number): Promise<number> {
    return (await this.#cluster.load.withClient(endpoint, (client) => client.call(methods.hashKv, { revision }))).hash
  }

  async #areOthersIntact(): Promise<boolean> {
    const { load } = this.#cluster
    const served = await this.#poll('the other members serve all data', () =>
      Promise.all(this.#others.map(({ endpoint }) => load.readEverything(endpoint))),
    )
    return served !== undefined && load.violations.every(({ endpoint }) => endpoint === this.#victim.endpoint)
  }

  /** Like `eventually`, but a timeout is a finding, and returns undefined. */
  async #poll<T>(what: string, ask: () => Promise<T>): Promise<T | undefined> {
    const { limitMs } = this.#cluster
    try {
      return await eventually(what, ask, limitMs)
    } catch (error) {
      if (!(error instanceof DeadlineError)) throw error
      this.#findings.push(`not within ${limitMs} ms: ${what}: ${inspect(error.cause).split('\n', 1)}`)
      return undefined
    }
  }
}
