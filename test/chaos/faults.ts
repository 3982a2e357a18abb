/**
 * The table of faults to inject into a cluster under load. Each function returns when its fault is over and the cluster
 * can recover. A fault's duration is measured in writes that the rest of the cluster acknowledges, which also checks
 * that a connected majority makes progress. Faults that leave no majority last a fixed time instead.
 */
import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { ClusterMember, TestCluster } from '../support/cluster.ts'
import type { SeededEntropy } from '../support/simulated/entropy.ts'
import type { SmallDisk } from '../support/small-disk.ts'
import { joinNewMember, removeClusterMember, transferLeadershipTo } from '../support/workloads/membership.ts'

export interface FaultContext {
  readonly cluster: TestCluster
  readonly entropy: SeededEntropy
  /** The members that the fault may affect: all except one that is joining and leaving concurrently. */
  readonly members: readonly ClusterMember[]
  /** The member whose disk can be filled. Without a dedicated disk, write errors are injected instead. */
  readonly cramped: { readonly member: ClusterMember; readonly disk: SmallDisk | undefined }
  /** Waits until this many more writes are acknowledged and any concurrent activity has finished. */
  readonly lasts: (writes: number) => Promise<void>
}

/** With `memberArgs`, this many writes exceed what the log retains. */
export const writesBeyondLogRetention = 200
export const memberArgs = [
  '--snapshot-count=100',
  '--snapshot-catchup-entries=50',
  // The strict check would reject most changes while a member is down. Other tests cover it.
  '--strict-reconfig-check=false',
]
/** Preloads the fault injector that `tell` controls. */
export const memberNodeArgs = [`--import=${fileURLToPath(new URL('../support/preload/hardship.mjs', import.meta.url))}`]

/** Enough writes to show that the cluster makes progress. */
const progressWrites = 30
/** Duration of faults that leave no quorum, during which no write is acknowledged. */
const noQuorumMs = 2_000
/** Latency of one write or sync on a disk that is about to fail or is busy with a backup. */
const slowDiskMs = 300
/** Latency when all disks are slow. Every write then waits for it. */
const slowDisksMs = 100
const minuteMs = 60_000
const noSpace = /ENOSPC|No space left on device/

export const faults = {
  /** kill -9 of the leader. */
  async killLeader({ cluster, members, lasts }) {
    const leader = await cluster.leader(members)
    await leader.kill()
    await lasts(progressWrites)
    await leader.start()
  },

  /** Kills a follower until the entries it needs are truncated, so that it receives a snapshot. */
  async killFollowerForLong({ cluster, members, entropy, lasts }) {
    const follower = choose(await followers(cluster, members), entropy)
    await follower.kill()
    await lasts(writesBeyondLogRetention)
    const started = await follower.start()
    await started.waitForLine(({ msg }) => msg === 'applied database snapshot')
  },

  /** Kills all members at once, so that only the data on disk survives. */
  async killAll({ members }) {
    await Promise.all(members.map((member) => member.kill()))
    await Promise.all(members.map((member) => member.start()))
  },

  /** Kills the largest minority that includes the leader: two of five members. */
  async killMinority({ cluster, members, lasts }) {
    const leader = await cluster.leader(members)
    const others = members.filter((member) => member !== leader)
    const victims = [leader, ...others].slice(0, (members.length - 1) >> 1)
    await Promise.all(victims.map((member) => member.kill()))
    await lasts(progressWrites)
    await Promise.all(victims.map((member) => member.start()))
  },

  /** Pauses the leader until it is replaced. It resumes believing that it is still the leader. */
  async pauseLeader({ cluster, members, lasts }) {
    const leader = await cluster.leader(members)
    leader.pause()
    await lasts(progressWrites)
    leader.resume()
  },

  async pauseFollower({ cluster, members, entropy, lasts }) {
    const follower = choose(await followers(cluster, members), entropy)
    follower.pause()
    await lasts(writesBeyondLogRetention)
    follower.resume()
  },

  /** Partitions the leader from all other members. */
  async isolateLeader({ cluster, members, lasts }) {
    cluster.isolate(await cluster.leader(members))
    await lasts(progressWrites)
    cluster.heal()
  },

  async isolateFollower({ cluster, members, entropy, lasts }) {
    cluster.isolate(choose(await followers(cluster, members), entropy))
    await lasts(writesBeyondLogRetention)
    cluster.heal()
  },

  /** Drops the leader's outgoing messages only. */
  async muteLeader({ cluster, members, lasts }) {
    const leader = await cluster.leader(members)
    for (const other of members) if (other !== leader) cluster.cut(leader, other)
    await lasts(progressWrites)
    cluster.heal()
  },

  /** Drops the leader's incoming messages only, so it must detect the fault itself. */
  async deafenLeader({ cluster, members, lasts }) {
    const leader = await cluster.leader(members)
    for (const other of members) if (other !== leader) cluster.cut(other, leader)
    await lasts(progressWrites)
    cluster.heal()
  },

  /** Breaks one link in one direction. */
  async cutOneWay({ cluster, members, entropy, lasts }) {
    const from = choose(members, entropy)
    const to = choose(
      members.filter((member) => member !== from),
      entropy,
    )
    cluster.cut(from, to)
    await lasts(progressWrites)
    cluster.heal()
  },

  /** Partitions every member from every other. */
  async cutAll({ cluster, members, lasts }) {
    for (const member of members) cluster.isolate(member)
    await pause(noQuorumMs)
    cluster.heal()
    await lasts(progressWrites)
  },

  /** Slows down the leader's disk. A quorum of the other members does not need to wait for it. */
  async slowLeaderDisk({ cluster, members, lasts }) {
    const leader = await cluster.leader(members)
    await leader.running.tell({ diskDelayMs: slowDiskMs })
    await lasts(progressWrites)
    await leader.running.tell({ diskDelayMs: 0 })
  },

  async slowFollowerDisk({ cluster, members, entropy, lasts }) {
    const follower = choose(await followers(cluster, members), entropy)
    await follower.running.tell({ diskDelayMs: slowDiskMs })
    await lasts(writesBeyondLogRetention)
    await follower.running.tell({ diskDelayMs: 0 })
  },

  async slowDisks({ members, lasts }) {
    await Promise.all(members.map(({ running }) => running.tell({ diskDelayMs: slowDisksMs })))
    await lasts(progressWrites)
    await Promise.all(members.map(({ running }) => running.tell({ diskDelayMs: 0 })))
  },

  /**
   * Hangs the leader's disk without an error. The followers would follow it forever, so it must give up leadership
   * itself.
   */
  async hangLeaderDisk({ cluster, members, lasts }) {
    const leader = await cluster.leader(members)
    await leader.running.tell({ diskHangs: true })
    await cluster.leader(members.filter((member) => member !== leader))
    await lasts(progressWrites)
    await leader.running.tell({ diskHangs: false })
  },

  /** Hangs a follower's disk until the leader truncates entries that the follower has received but not acknowledged. */
  async hangFollowerDisk({ cluster, members, entropy, lasts }) {
    const follower = choose(await followers(cluster, members), entropy)
    await follower.running.tell({ diskHangs: true })
    await lasts(writesBeyondLogRetention)
    await follower.running.tell({ diskHangs: false })
  },

  /** Hangs all disks, as with a shared volume. No write is acknowledged, and a leader change would not help. */
  async hangDisks({ members, lasts }) {
    await Promise.all(members.map(({ running }) => running.tell({ diskHangs: true })))
    await pause(noQuorumMs)
    await Promise.all(members.map(({ running }) => running.tell({ diskHangs: false })))
    await lasts(progressWrites)
  },

  fillLeaderDisk: (context) => runOutOfSpace(context, 'leader'),
  fillFollowerDisk: (context) => runOutOfSpace(context, 'follower'),

  /** Jumps each member's wall clock forwards or backwards by minutes or hours, several times. */
  async jumpClocks({ members, entropy, lasts }) {
    for (let jump = 0; jump < 3; jump++) {
      for (const { running } of members) {
        const minutes = 1 + entropy.below(entropy.below(2) === 0 ? 10 : 600)
        await running.tell({ wallShiftMs: (entropy.below(2) === 0 ? -1 : 1) * minutes * minuteMs })
      }
      await lasts(progressWrites)
    }
    for (const { running } of members) await running.tell({ wallShiftMs: 0 })
  },

  async moveLeader({ cluster, members, entropy, lasts }) {
    await transferLeadershipTo(cluster, choose(await followers(cluster, members), entropy))
    await lasts(progressWrites)
  },

  /** Restarts the members one at a time with SIGTERM. */
  async rollingRestart({ members, lasts }) {
    for (const member of members) {
      assert.deepEqual(await member.stop(), { code: 0, signal: null }, `${member.name} stops in order`)
      await member.start()
    }
    await lasts(progressWrites)
  },

  /** A member joins, is promoted to voter and is removed. */
  async changeMembers({ cluster, entropy, lasts }) {
    const member = await joinNewMember(cluster)
    await lasts(progressWrites)
    await removeClusterMember(cluster, member, entropy)
  },
} as const satisfies Record<string, (context: FaultContext) => Promise<void>>

export type FaultName = keyof typeof faults
export const faultNames = Object.keys(faults) as readonly FaultName[]

/**
 * Fills one member's disk. The member logs the error and exits, because it cannot guarantee durability. The others
 * continue, and the member recovers once space is available.
 */
async function runOutOfSpace(context: FaultContext, as: 'leader' | 'follower'): Promise<void> {
  const { cluster, members, entropy, cramped, lasts } = context
  const { member, disk } = cramped
  const others = members.filter((other) => other !== member)
  await transferLeadershipTo(cluster, as === 'leader' ? member : choose(others, entropy))
  const { running } = member
  if (disk === undefined) await running.tell({ diskFull: true })
  else disk.fill()
  assert.deepEqual(await member.ended(), { code: 1, signal: null }, 'a member that cannot write ends')
  assertNoSpaceLogged(running.transcript())
  await lasts(progressWrites)
  if (disk !== undefined) {
    // Restarting before space is freed reports the same error.
    const early = member.spawn()
    assert.deepEqual(await member.ended(), { code: 1, signal: null }, 'a member without space does not start')
    assertNoSpaceLogged(early.transcript())
    disk.free()
  }
  await member.start()
}

function assertNoSpaceLogged(transcript: string): void {
  const told = transcript.split('\n').filter((line) => /"level":"(error|fatal)"/.test(line) && noSpace.test(line))
  assert.ok(told.length > 0, `a member says that there is no space:\n${transcript}`)
}

function choose(members: readonly ClusterMember[], entropy: SeededEntropy): ClusterMember {
  const member = members[entropy.below(members.length)]
  assert.ok(member !== undefined, 'there is a member to choose')
  return member
}

async function followers(cluster: TestCluster, members: readonly ClusterMember[]): Promise<readonly ClusterMember[]> {
  const leader = await cluster.leader(members)
  return members.filter((member) => member !== leader)
}
