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
import { findSocketOwner } from './socket-owner.ts'

export type Member = Cluster['members'][number]

/** The period of Linux's CPU bandwidth control. */
const throttlingPeriodMs = 100

export class FaultyCluster implements AsyncDisposable {
  /** What a byte from one member to another is delayed by. Infinity cuts that direction. */
  linkDelayMs: (from: Member, to: Member) => number = () => 0
  readonly members: readonly Member[]
  readonly #cluster: Cluster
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

  static async create({ server: { build }, directory }: Run): Promise<FaultyCluster> {
    const options = { directory, proxied: true }
    return new FaultyCluster(
      await (build === undefined
        ? EtcdCluster.create(options)
        : TestCluster.create({ ...options, ...build, env: serverEnvironment })),
    )
  }

  async start(): Promise<void> {
    await Promise.all(this.members.map((member) => member.start()))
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
    const callers = new Map<number, Member | undefined>()
    proxy.onAccept = (clientPort) => {
      const pids = this.members.flatMap(({ process }) => process?.pid ?? [])
      const pid = findSocketOwner(pids, clientPort, proxy.port)
      callers.set(
        clientPort,
        this.members.find(({ process }) => process !== undefined && process.pid === pid),
      )
    }
    const delayMs = (clientPort: number, direction: Direction): number => {
      const caller = callers.get(clientPort)
      // The caller closed the connection before it was accepted.
      if (caller === undefined) return Number.POSITIVE_INFINITY
      return direction === 'toTarget' ? this.linkDelayMs(caller, callee) : this.linkDelayMs(callee, caller)
    }
    proxy.hold('both', (_head, clientPort, direction) => !Number.isFinite(delayMs(clientPort, direction)))
    proxy.queueMs = (_head, direction, _bytes, clientPort) => delayMs(clientPort, direction)
  }
}

function syncDelayFile({ dataDir }: Member): string {
  return `${dataDir}.sync-delay`
}
