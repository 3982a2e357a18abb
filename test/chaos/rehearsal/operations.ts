/** The table of what operators do and suffer. Every operation leaves a quorum that all clients can reach. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join as joinPath } from 'node:path'
import { connect } from 'node:tls'
import { methods } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { neighbor } from '../../support/load-generators.ts'
import type { SeededEntropy } from '../../support/simulated/entropy.ts'
import { transferLeadershipTo } from '../../support/workloads/membership.ts'
import { saveBackup } from './backups.ts'
import { damageAndWaitForRepair } from './damage.ts'
import type { Deployment, Parts } from './deployment.ts'
import { assertEqualHashes, hashSnapshot } from './hashes.ts'
import { join, remove, rollOut, waitUntilCaughtUp } from './membership.ts'
import { isolate } from './partition.ts'
import type { Settings } from './settings.ts'
import { currentRevision, delayDisk, type Site } from './site.ts'
import { readSlowly } from './slow-readers.ts'

export interface OperationContext extends Parts {
  readonly deployment: Deployment
  readonly settings: Settings
  readonly log: (line: string) => void
  /** Belongs to this operation, so that its choices do not depend on the timing of earlier ones. */
  readonly entropy: SeededEntropy
}

const slowDiskMs = 300
/** Short enough for the Go tenant, which stays with a partitioned member, to keep its lease. */
const failoverDeadlineMs = 25_000
/** About 8 MB. */
const listedKeys = 500
const listHeadStartMs = 1_000
const overloads = ['lists', 'replay', 'fanout', 'flood', 'stalled'] as const
/** From 100 bytes to the largest value that fits into a request. */
const neighborSizes = '100,1000,5000,100,50000,1000,300000,100,5000,1572000'
/** Twice the time within which the archiver promises to record a compaction. */
const compactionArchivedMs = 10_000

export const operations = {
  /** Rolls back to the previous release first, so that the upgrade can happen at any point of a run. */
  async upgrade({ site, settings, applications, fullTenant, deployment, log }) {
    await rollOut(site, settings.previous, () => fullTenant.check())
    const versions = site.cluster.members.map(
      ({ running }) => running.lines.find((line) => 'keelson-version' in line)?.['keelson-version'],
    )
    log(`upgrading from ${versions.join(', ')}`)
    await fullTenant.limitBytes()
    await applications.waitForWrites()
    await rollOut(site, undefined, () => fullTenant.check())
    await deployment.assertEqualMembers(site.cluster.members)
  },

  /** A member loses its disk, and an empty one joins at the same address. */
  async replace(context) {
    const member = await chooseVictim(context)
    await member.kill()
    await rm(member.dataDir, { recursive: true })
    await remove(context.site, member)
    await join(context.site, member)
    await context.deployment.assertEqualMembers(context.site.cluster.members)
  },

  /** Grows to five members and back. The first member to leave is the leader. */
  async scale({ site, deployment, applications }) {
    const { cluster } = site
    const added: ClusterMember[] = []
    while (cluster.members.length < 5) {
      const member = await cluster.newMember()
      await join(site, member)
      added.push(member)
    }
    await deployment.assertEqualMembers([cluster.member(0), ...added])
    await transferLeadershipTo(cluster, cluster.member(3))
    await applications.waitForWrites()
    for (const member of added) {
      await remove(site, member)
      await cluster.forget(member)
      await rm(member.dataDir, { recursive: true })
    }
  },

  /** The backup must have the earlier writes, and the hash of another member. */
  async backup(context) {
    const { site, deployment } = context
    const source = await chooseVictim(context)
    const other = site.cluster.member(source === site.cluster.member(0) ? 1 : 0)
    const revision = await currentRevision(site)
    await waitUntilCaughtUp(site, source)
    const backup = await hashSnapshot(site, await saveBackup(site, source.clientUrl))
    assert.ok(backup.hashRevision >= revision, `the backup has revision ${backup.hashRevision}, not ${revision}`)
    assertEqualHashes({ backup, [other.name]: await deployment.hash(other, backup.hashRevision) })
  },

  /** Restores a recent revision from the archive, which must have the cluster's hash. */
  async restore({ site, deployment, archiver }) {
    await site.scope.pause(Math.max(0, deployment.compactedMs + compactionArchivedMs - performance.now()))
    const revision = await currentRevision(site)
    await archiver.waitFor(revision + 1)
    const path = joinPath(site.directory, 'restored.snap')
    await archiver.restore(revision, path)
    const restored = await hashSnapshot(site, path)
    assertEqualHashes({ restored, cluster: await deployment.hash(site.cluster.member(0), revision) })
  },

  /** A restore to a time at which the archiver was frozen must have the writes up to that time, or be rejected. */
  async 'freeze-archiver'(context) {
    const { site, archiver, applications } = context
    archiver.process.signal('SIGSTOP')
    await applications.waitForWrites()
    const earliest = await currentRevision(site)
    await site.scope.pause(context.settings.faultMs)
    const time = new Date()
    const latest = await currentRevision(site)
    await applications.waitForWrites()
    archiver.process.signal('SIGCONT')
    await archiver.waitFor(await currentRevision(site))
    const restored = (await archiver.restoreTime(time)) ?? earliest
    assert.ok(
      restored >= earliest && restored <= latest,
      `the restore of ${time.toISOString()} has revision ${restored}, not ${earliest} to ${latest}`,
    )
  },

  /** Overwrites a tenth of the data and compacts, while a client lists the old values. Then defragments each member. */
  async compact({ site, deployment, data, entropy }) {
    const first = entropy.below(data.keys >> 1)
    await data.write(first, Math.ceil(data.keys / 10))
    const compactDuringList = async (): Promise<void> => {
      await site.scope.pause(listHeadStartMs)
      await data.write(first, listedKeys)
      await deployment.compact()
    }
    await Promise.all([data.list(site.link.proxies[0]?.port, first, listedKeys), compactDuringList()])
    for (const member of site.cluster.members) {
      const defragment = () => member.client.call(methods.defragment, {}, { deadlineMs: 600_000 })
      await site.scope.until(`${member.name} is defragmented`, defragment)
    }
  },

  /** Replaces the members' certificate with one from another CA, and makes the peers and the standby reconnect. */
  async 'rotate-certificates'({ site }) {
    const issuer = await site.credentials.rotateMemberCertificate()
    for (const { name, clientUrl, listenPeerUrl } of site.cluster.members) {
      for (const url of [clientUrl, listenPeerUrl]) {
        const isRotated = async () => (await readIssuer(site, url)) === issuer
        await site.scope.until(`${name} presents the new certificate at ${url}`, isRotated)
      }
    }
    for (const proxy of [...site.cluster.members.map(({ proxy }) => proxy), ...site.link.proxies]) proxy?.breakAll()
    for (const member of site.cluster.members) await waitUntilCaughtUp(site, member)
  },

  /** Every program must reconnect after the certificate that it started with has expired. */
  async 'expire-certificates'({ site, deployment, balanced }) {
    await site.scope.pause(Math.max(0, deployment.firstExpiryMs - performance.now()))
    const member = site.cluster.member(0)
    await site.scope.until(`${member.name} rejects an expired certificate`, async () => {
      using client = deployment.connectWithoutRenewal(member.endpoint)
      await assert.rejects(client.call(methods.status, {}))
      return true
    })
    for (const each of site.cluster.members) await waitUntilCaughtUp(site, each)
    await rollOut(site, undefined, () => balanced.check())
  },

  async damage(context) {
    const { site, deployment, entropy } = context
    const member = await chooseVictim(context)
    await damageAndWaitForRepair(site, member, entropy)
    await waitUntilCaughtUp(site, member)
    await deployment.assertEqualMembers(site.cluster.members)
  },

  async 'slow-readers'(context) {
    await readSlowly(context.site, context.data, await chooseVictim(context), context.settings.faultMs)
  },

  async kill(context) {
    const member = await failMember(context, (victim) => victim.kill())
    await member.start()
    await waitUntilCaughtUp(context.site, member)
  },

  async freeze(context) {
    const member = await failMember(context, (victim) => victim.pause())
    member.resume()
    await waitUntilCaughtUp(context.site, member)
  },

  async 'slow-disk'(context) {
    const member = await chooseVictim(context)
    await delayDisk(context.site, member, slowDiskMs)
    await endure(context)
    await delayDisk(context.site, member, 0)
    await waitUntilCaughtUp(context.site, member)
  },

  async partition(context) {
    const { site } = context
    const member = await failMember(context, (victim) => isolate(site.cluster, victim))
    await site.scope.until(`${member.name} has no leader`, async () => (await member.status()).leader === 0n)
    site.cluster.heal()
    await waitUntilCaughtUp(site, member)
  },

  /** The link either resets its connections or drops every packet. */
  async 'cut-standby'(context) {
    const { site, standby, entropy } = context
    if (entropy.chance(0.5)) site.link.cut()
    else site.link.hold()
    await endure(context)
    const revision = await currentRevision(site)
    await context.applications.waitForWrites()
    assert.ok((await standby.waitFor(0)) <= revision, 'the standby has a route that bypasses the link')
    site.link.restore()
    await standby.waitFor(revision)
  },

  /** All watchers stop, fall behind, and resume at the same moment. */
  async 'restart-watchers'(context) {
    const { applications } = context
    await Promise.all(applications.tenants.map((tenant) => tenant.stopWatchers()))
    await endure(context)
    await Promise.all(applications.tenants.map((tenant) => tenant.startWatchers()))
    await applications.checkWatchers()
  },

  /** A neighbor aims all its overloads at one member. Its data is then deleted and compacted, so the store does not grow. */
  async overload(context) {
    const { site, deployment, settings, log } = context
    const { scope, admin, credentials } = site
    const { clientUrl } = await chooseVictim(context)
    const objects = settings.isShort ? 50 : 600
    const flags = { endpoints: clientUrl, certs: credentials.directory, objects, sizes: neighborSizes }
    await scope.until("the neighbor's objects are written", () => neighbor('fill', flags, scope.signal))
    const seconds = settings.overloadMs / 1000
    const results = overloads.map(async (overload) => {
      // The watchers could not even be created behind the same client's flood.
      if (overload !== 'fanout' && overload !== 'stalled') await scope.pause(settings.overloadMs / 4)
      const { count, failed } = await neighbor(overload, { ...flags, seconds }, scope.signal)
      return `${overload} ${count}/${failed}`
    })
    log(
      `the neighbor's calls, events or streams, completed/failed, without those in flight: ${(await Promise.all(results)).join(', ')}`,
    )
    await scope.until("the neighbor's data is deleted", () => admin.kv.delete('/noisy/', { prefix: true }))
    await deployment.compact()
  },

  /** A quota must block neither the deletion of a pod nor a revert. */
  async quota({ site, fullTenant, kubernetes, archiver }) {
    await fullTenant.useAllowance()
    await kubernetes?.deletePodAtQuota(site)
    await fullTenant.deleteAndRevert(archiver)
  },
} as const satisfies Record<string, (context: OperationContext) => Promise<void>>

export type OperationName = keyof typeof operations
export const operationNames = Object.keys(operations) as readonly OperationName[]
/** These change the full tenant for good, so they cannot be repeated. */
export const finalOperations: readonly OperationName[] = ['quota']

/** Returns the leader two times out of three, because its faults affect every client. */
async function chooseVictim({ site, entropy }: OperationContext): Promise<ClusterMember> {
  const leader = await site.cluster.leader()
  const followers = site.cluster.members.filter((member) => member !== leader)
  return entropy.chance(2 / 3) ? leader : (followers[entropy.below(followers.length)] ?? leader)
}

/** Lets a fault last. The rest of the cluster must still acknowledge writes at its end. */
async function endure({ site, settings, applications }: OperationContext): Promise<void> {
  await site.scope.pause(settings.faultMs)
  await applications.waitForWrites()
}

/** Fails the member that serves the client behind the load balancer. That client must recover while the fault lasts. */
async function failMember(context: OperationContext, fail: (member: ClusterMember) => unknown): Promise<ClusterMember> {
  const { site, balanced } = context
  const member = await chooseVictim(context)
  await balanced.moveTo(member)
  await fail(member)
  const failover = site.scope.step('the failover behind the load balancer', () => balanced.check(), failoverDeadlineMs)
  await Promise.all([endure(context), failover])
  return member
}

async function readIssuer({ credentials }: Site, url: string): Promise<string> {
  const { cert, key } = credentials.files('member')
  const pems = { ca: readFileSync(credentials.ca), cert: readFileSync(cert), key: readFileSync(key) }
  const socket = connect({ host: '127.0.0.1', port: Number(new URL(url).port), ...pems })
  try {
    await once(socket, 'secureConnect')
    return String(socket.getPeerCertificate().issuer.CN)
  } finally {
    socket.destroy()
  }
}
