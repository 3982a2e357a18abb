/** Power failures under real members and RocksDB. Unlike `kill -9`, they discard whatever was not synced. */
import assert from 'node:assert/strict'
import { watch } from 'node:fs'
import { open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { realFiles } from '../../src/platform/io/real-files.ts'
import { Markers } from '../../src/server/member/condition/markers.ts'
import { runRecordFileName } from '../../src/storage/engine/rocksdb/run-record.ts'
import { methods } from '../support/client.ts'
import { type ClusterMember, TestCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { fillStore, readReceived, truncateLog, writeMebibytes } from '../support/large-store.ts'
import { CheckedLoad } from '../support/workloads/checked-load.ts'
import { VolatileDisk, volatileDiskMissing } from './volatile-disk.ts'

const disks = new Map<ClusterMember, VolatileDisk>()
let cluster: TestCluster
let load: CheckedLoad

/** Cuts the power of these members at once, restarts them, and checks the data of all members. */
async function cutPower(members: readonly ClusterMember[], { mayRepair = false } = {}): Promise<void> {
  await Promise.all(members.map((member) => member.process && member.kill()))
  for (const member of members) await disks.get(member)?.losePower()
  // A repair would hide a state that did not survive.
  await Promise.all(members.map((member) => member.start([`--auto-repair=${mayRepair}`])))
  // A damaged member whose state opens serves before its repair.
  for (const member of mayRepair ? members : [])
    await eventually(`${member.name} is repaired`, async () => (await member.status()).errors.length === 0 || undefined)
  await load.assertIntact(cluster)
  for (const member of members) assert.deepEqual((await member.status(60_000)).errors, [])
}

/** Starts a member, and kills it once it has created a file of this name or logged this message. */
async function runUntil(member: ClusterMember, step: string): Promise<void> {
  const watcher = watch(join(member.dataDir, 'member'))
  try {
    const created = new Promise((resolve) => watcher.on('change', (_, name) => name === step && resolve(name)))
    await Promise.race([created, member.spawn().waitForLine(({ msg }) => msg === step)])
    await member.kill()
  } finally {
    watcher.close()
  }
}

describe('no acknowledged write is lost when the power fails', { skip: volatileDiskMissing }, () => {
  before(async () => {
    cluster = await TestCluster.create({ args: ['--snapshot-count=100', '--snapshot-catchup-entries=20'] })
    load = new CheckedLoad(cluster.endpoints)
    for (const member of cluster.members) disks.set(member, await VolatileDisk.mount(member.dataDir))
    await cluster.startAll()
    await load.start()
  })

  after(async () => {
    await load[Symbol.asyncDispose]()
    for (const [member, disk] of disks) {
      await member.close()
      await disk[Symbol.asyncDispose]()
    }
    await cluster[Symbol.asyncDispose]()
  })

  const moments: Readonly<Record<string, (leader: ClusterMember) => Promise<unknown>>> = {
    'after the first start': () => load.write(10),
    'after RocksDB has written table files': fillStore,
    'after the log was truncated': truncateLog,
    'during a compaction': ({ endpoint }) => load.compact(endpoint),
    'after a defragmentation': () =>
      Promise.all(cluster.members.map(({ client }) => client.call(methods.defragment, {}))),
    'after a clean stop': () => Promise.all(cluster.members.map((member) => member.stop())),
  }
  for (const [moment, reach] of Object.entries(moments)) {
    test(`on all members ${moment}`, async () => {
      await reach(await cluster.leader())
      await cutPower(cluster.members)
    })
  }

  for (const moment of ['during a compaction', 'while idle']) {
    test(`on all members ${moment}, and each start uses its index checkpoint and its run record`, async () => {
      // An empty store writes no checkpoint.
      await load.assertIntact(cluster)
      await Promise.all(cluster.members.map((member) => member.stop()))
      await cluster.startAll()
      for (const { dataDir } of cluster.members) {
        // The kernel would write the record within half a minute.
        await using record = await open(join(dataDir, 'member/state', runRecordFileName))
        await record.sync()
      }
      await load.write(50)
      if (moment === 'during a compaction') await load.compact((await cluster.leader()).endpoint)
      else await Promise.all(cluster.members.map(({ client }) => client.call(methods.defragment, {})))
      await cutPower(cluster.members)
      for (const { running } of cluster.members) {
        const loaded = running.lines.find(({ msg }) => /index checkpoint/.test(String(msg)))
        assert.equal(loaded?.msg, 'loaded the index checkpoint')
        // The power failure may leave RocksDB's newest log with a size but no contents.
        assert.match(String(loaded['reason']), /^undefined$|log is (damaged|missing)$/)
      }
    })
  }

  test('on all members during a burst of writes', async () => {
    const first = load.write(50)
    const second = load.write(100)
    await first
    await Promise.all([cutPower(cluster.members), second])
  })

  const swapSteps = ['state.incoming', 'state.next', 'state.old']
  for (const step of ['state.copy.delivered', ...swapSteps, 'applied database snapshot']) {
    test(`on a member that receives a snapshot, at "${step}"`, async () => {
      const member = cluster.member(0)
      await member.stop()
      await truncateLog(await cluster.leader())
      await runUntil(member, step)
      await cutPower([member])
    })
  }

  const damages: Readonly<Record<string, (directory: string) => Promise<void>>> = {
    'a state that does not open': (directory) => rm(join(directory, 'state/CURRENT')),
    'its state while it runs': (directory) =>
      new Markers(realFiles, directory).markDamaged({ message: 'a bad checksum', mayPass: false }),
  }
  // The members take turns, because each repairs itself only three times a day.
  let repairs = 0
  for (const [what, damage] of Object.entries(damages)) {
    for (const step of [...swapSteps, 'repaired the state from a peer']) {
      test(`on a member that repairs ${what}, at "${step}"`, async () => {
        const member = cluster.member(repairs++ % 3)
        await member.stop()
        await damage(join(member.dataDir, 'member'))
        await runUntil(member, step)
        await cutPower([member], { mayRepair: swapSteps.includes(step) })
      })
    }
  }

  test('on the members that keep several segments for a third', async () => {
    const absent = cluster.member(0)
    const leader = cluster.member(1)
    for (const member of cluster.members) {
      await member.stop()
      member.args = [...member.args, '--snapshot-catchup-entries=5000']
      await member.start()
    }
    await absent.stop()
    await cluster.leader()
    await writeMebibytes(leader, 'missed', 70)
    await Promise.all(cluster.running.map(({ client }) => client.call(methods.defragment, {})))
    await load.write(200)
    await cutPower(cluster.members)
    assert.equal((await readReceived(absent)).snapshots, 0)
  })
})
