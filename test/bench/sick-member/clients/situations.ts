/** The faults of the comparison. Each one ends after a given time. */
import assert from 'node:assert/strict'
import { methods, TestClient } from '../../../support/client.ts'
import type { Role } from '../faults.ts'
import type { FaultyCluster, Member } from '../faulty-cluster.ts'
import type { Service } from '../service.ts'

export interface Scene {
  readonly cluster: FaultyCluster
  readonly service: Service
  /** The member on which all clients begin. */
  readonly sick: Member
  readonly leader: Member
  /** Waits for a share of the fault's length. */
  wait(share?: number): Promise<void>
  /** Starts a stopped member, and waits until the Service lists it. */
  restart(member: Member): Promise<void>
}

export interface TimedFault {
  readonly name: string
  /** Of the sick member. */
  readonly role: Role
  readonly affects: 'one member' | 'all members'
  /** The share of the fault's length for which the sick member's process is down. */
  readonly downShare?: number
  /** By how much a repeat begins later, relative to the clients' renewals. */
  readonly repeatShiftMs?: number
  /** Returns when the fault is over. */
  run(scene: Scene): Promise<void>
}

export interface Situation {
  readonly fault: TimedFault
  readonly seconds: number
}

const rollingShare = 1 / 3

async function pauseDisk({ cluster, sick, wait }: Scene): Promise<void> {
  cluster.pauseDisk(sick)
  await wait()
  cluster.heal()
}

function cutLinks(isCut: (ends: readonly Member[], scene: Scene) => boolean): TimedFault['run'] {
  return async (scene) => {
    scene.cluster.linkDelayMs = (from, to) => (isCut([from, to], scene) ? Number.POSITIVE_INFINITY : 0)
    using client = new TestClient(scene.sick.endpoint)
    const put = client.call(methods.put, { key: 'cut' }, { deadlineMs: 1000 })
    await Promise.all([scene.wait(), assert.rejects(put, 'a write passed a link that should be cut')])
    scene.cluster.heal()
  }
}

async function killSick({ service, sick, wait, restart }: Scene): Promise<void> {
  await sick.kill()
  await service.withdraw(sick)
  await wait()
  await restart(sick)
}

/** Restarts the sick member first and the leader last. */
async function restartAll({ cluster, service, sick, leader, wait, restart }: Scene): Promise<void> {
  for (const member of [sick, ...cluster.members.filter((other) => other !== sick && other !== leader), leader]) {
    await service.withdraw(member)
    await member.stop()
    await wait(rollingShare)
    await restart(member)
  }
}

const oneFollower = { role: 'follower', affects: 'one member' } as const

export const diskPause: TimedFault = { name: 'disk-pause', ...oneFollower, run: pauseDisk }

export const timedFaults: readonly TimedFault[] = [
  diskPause,
  { name: 'leader-disk-pause', role: 'leader', affects: 'one member', run: pauseDisk },
  {
    name: 'cut-from-leader',
    ...oneFollower,
    run: cutLinks((ends, { sick, leader }) => ends.includes(sick) && ends.includes(leader)),
  },
  { name: 'cut-from-both', ...oneFollower, run: cutLinks((ends, { sick }) => ends.includes(sick)) },
  { name: 'all-links', role: 'follower', affects: 'all members', run: cutLinks(() => true) },
  { name: 'leader-killed', role: 'leader', affects: 'one member', downShare: 1, run: killSick },
  {
    name: 'rolling-restart',
    role: 'follower',
    affects: 'all members',
    downShare: rollingShare,
    repeatShiftMs: 4000,
    run: restartAll,
  },
]

export const describeSituation = ({ fault, seconds }: Situation): string => `${fault.name}, ${seconds} s`
