/** Three members of Keelson or etcd whose disks, peer links and CPU time can be impaired one by one. */
import { renameSync, writeFileSync } from 'node:fs'
import { defined } from '../../../src/base/assert.ts'
import { TestCluster } from '../../support/cluster.ts'
import { EtcdCluster } from '../../support/etcd-cluster.ts'
import { findLeaderEndpoint } from '../../support/find-leader.ts'
import { goProgram } from '../../support/load-generators.ts'
import type { Direction } from '../../support/peer/proxy.ts'
import type { Run } from '../go-client/run.ts'
import { type Cluster, serverEnvironment } from '../subjects.ts'
import { Callers } from './callers.ts'

export type Member = Cluster['members'][number]

/** The period of Linux's CPU bandwidth control. */
const throttlingPeriodMs = 100
/** The field of a log line in which both servers give their own ID. */
const idField = 'local-member-id'

export class FaultyCluster implements AsyncDisposable {
  /** What a byte from one member to another is delayed by. Infinity cuts that direction. */
  linkDelayMs: (from: Member, to: Member) => number = () => 0
  readonly members: readonly Member[]
  readonly #cluster: Cluster
  readonly #membersById = new Map<string, Member>()
  #throttling: NodeJS.Timeout | undefined

  private constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.members = cluster.members
    for (const member of this.members) {
      this.delaySyncs(member, 0)
      member.wrapper = [goProgram('slowsync'), `@${syncDelayFile(member)}`]
      this.#shapeLinksTo(member)
    }
  }

  static async create({ server: { build }, directory }: Pick<Run, 'server' | 'directory'>): Promise<FaultyCluster> {
    const options = { directory, proxied: true }
    return new FaultyCluster(
      await (build === undefined
        ? EtcdCluster.create(options)
        : TestCluster.create({ ...options, ...build, env: serverEnvironment })),
    )
  }

  async start(): Promise<void> {
    const start = async (member: Member): Promise<void> => {
      const line = await (await member.start()).waitForLine((logged) => idField in logged)
      this.#membersById.set(String(line[idField]), member)
    }
    await Promise.all(this.members.map(start))
  }

  async leader(): Promise<Member> {
    const leader = await findLeaderEndpoint(this.#cluster.endpoints)
    return defined(
      this.members.find(({ endpoint }) => endpoint === leader),
      'the leader is a member',
    )
  }

  delaySyncs(member: Member, delayMs: number): void {
    const file = syncDelayFile(member)
    writeFileSync(`${file}.new`, `${delayMs}ms`)
    renameSync(`${file}.new`, file)
  }

  /** Blocks the member's syncs until `heal`. */
  pauseDisk(member: Member): void {
    this.delaySyncs(member, -1)
  }

  /** Ends the faults of disks and links. The links deliver what they have held. */
  heal(): void {
    this.linkDelayMs = () => 0
    for (const member of this.members) {
      this.delaySyncs(member, 0)
      member.proxy?.retryHeld()
    }
  }

  /** Stops the member for a share of each period. */
  throttle({ running }: Member, stoppedShare: number): void {
    const enter = (isStopped: boolean): void => {
      running.signal(isStopped ? 'SIGSTOP' : 'SIGCONT')
      const share = isStopped ? stoppedShare : 1 - stoppedShare
      this.#throttling = setTimeout(() => enter(!isStopped), Math.round(share * throttlingPeriodMs))
    }
    enter(true)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.#throttling)
    await this.#cluster[Symbol.asyncDispose]()
  }

  #shapeLinksTo(callee: Member): void {
    const proxy = defined(callee.proxy, 'the members are proxied')
    const callers = new Callers(proxy, this.members, this.#membersById)
    const delayMs = (head: string, clientPort: number, direction: Direction): number => {
      const delayFor = (peer: Member): number =>
        direction === 'toTarget' ? this.linkDelayMs(peer, callee) : this.linkDelayMs(callee, peer)
      // Finding the caller can be slow, and etcd opens a connection for each renewal that it forwards.
      const [first = 0, ...rest] = this.members.filter((peer) => peer !== callee).map(delayFor)
      if (rest.every((ms) => ms === first)) return first
      const caller = callers.find(head, clientPort)
      if (caller === 'pending') return Number.POSITIVE_INFINITY
      return caller === 'closed' ? 0 : delayFor(caller)
    }
    proxy.hold('both', (head, clientPort, direction) => !Number.isFinite(delayMs(head, clientPort, direction)))
    proxy.queueMs = (head, direction, _bytes, clientPort) => delayMs(head, clientPort, direction)
  }
}

function syncDelayFile({ dataDir }: Member): string {
  return `${dataDir}.sync-delay`
}
