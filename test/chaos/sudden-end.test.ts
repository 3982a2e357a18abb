/**
 * Crashes a member just before a disk modification, including RocksDB's own, and restarts it. By default only a few
 * crash points are tested; `ENDS=1000 npm test -- test/chaos/sudden-end.test.ts` tests all of them. `test/sim/starts`
 * covers power failures and every kind of startup.
 */

import assert from 'node:assert/strict'
import { cp, mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { chooseRecoveryRevision, defaultRevisionBump } from '../../src/state/mvcc/types/revision-bump.ts'
import { methods, TestClient } from '../support/client.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { SimulatedDisk } from '../support/simulated/disk.ts'
import { etcdFilesOf } from '../support/starts/etcd-data-dir.ts'
import { put, withRunningMember } from '../support/starts/member-on-disk.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { CrashInjector } from './sudden-end.ts'

const maxCrashPoints = Number(process.env['ENDS'] ?? 2)
const keys = Array.from({ length: 20 }, (_, i) => `k${i}`)

interface Case {
  readonly name: string
  /** Prepares the initial data directory. */
  readonly before?: (dataDir: string) => Promise<void>
  readonly args?: readonly string[]
  /** Runs once the member is serving. If absent, the crash happens during startup. */
  readonly act?: (client: TestClient) => Promise<unknown>
  /** Keys that must exist afterwards. */
  readonly keys: readonly string[]
  /** How often revisions must have been skipped afterwards. */
  readonly skips?: number
}

/** Prepares the data of a killed member that holds `keys`, some with many revisions. */
function memberWith(...args: readonly string[]): (dataDir: string) => Promise<void> {
  return async (dataDir) => {
    await using server = await KeelsonProcess.start({ dataDir, args })
    using client = new TestClient(server.endpoint)
    for (let round = 0; round < 5; round++) for (const key of keys) await client.put(key, `${round}`.repeat(1000))
    await server.kill()
  }
}

/** Like `memberWith`, in a cluster whose other voter is lost. */
async function survivorWith(dataDir: string): Promise<void> {
  await memberWith()(dataDir)
  await using server = await KeelsonProcess.start({ dataDir })
  using client = new TestClient(server.endpoint)
  await client.call(methods.memberAdd, { peerUrls: [`unix://${dataDir}/lost`] })
  await server.kill()
}

async function etcdWith(dataDir: string): Promise<void> {
  const left = await withRunningMember(new SimulatedDisk(1).start(), {}, async (host) => {
    for (const key of keys) await put(host, key, 'v')
    return etcdFilesOf(host)
  })
  for (const [name, bytes] of left) {
    await mkdir(dirname(join(dataDir, name)), { recursive: true })
    await writeFile(join(dataDir, name), bytes)
  }
}

const toMemory = '--storage-engine=memory'
const cases: readonly Case[] = [
  { name: 'the first start', keys: [] },
  { name: "a start that migrates etcd's files", before: etcdWith, keys },
  { name: 'a start that switches the storage engine', before: memberWith(), args: [toMemory], keys },
  { name: 'a start that switches back to RocksDB', before: memberWith(toMemory), keys },
  { name: 'a start with --force-new-cluster', before: survivorWith, args: ['--force-new-cluster'], keys, skips: 1 },
  {
    name: 'a defragmentation',
    before: memberWith(),
    act: (client) => client.call(methods.defragment, {}),
    keys,
  },
]

for (const { name, before, args = [], act, keys: want, skips = 0 } of cases) {
  test(`${name} survives a crash at any point`, async (t) => {
    const end = CrashInjector.prepare()
    if (typeof end === 'string') return t.skip(end)
    t.after(() => end[Symbol.dispose]())
    await using folder = await temporaryDirectory()
    const template = join(folder.path, 'template')
    await mkdir(template)
    await before?.(template)

    /** Runs the member until it has served and performed `act`, or has crashed. */
    const runUntilCrash = async (dataDir: string, change: number): Promise<void> => {
      await cp(template, dataDir, { recursive: true })
      end.disarm()
      if (act === undefined) end.before({ change, directory: dataDir })
      await using server = KeelsonProcess.spawn({ dataDir, args, env: end.env })
      const serves = server.waitForLine(({ msg }) => msg === 'ready to serve client requests').then(() => true)
      // An earlier exit is the injected crash.
      if (!(await serves.catch(() => false)) || act === undefined) return
      const { bound } = await server.waitForLine(({ msg }) => msg === 'now serving client')
      using client = new TestClient(String(bound))
      end.before({ change, directory: dataDir })
      await act(client).catch(() => server.ended())
    }

    await runUntilCrash(join(folder.path, 'whole'), 1e9)
    const { changes } = end
    assert.ok(changes > 0, 'something is changed')
    const step = Math.max(1, changes / maxCrashPoints)
    for (let at = step / 2; at <= changes; at += step) {
      const change = Math.ceil(at)
      const dataDir = join(folder.path, `${change}`)
      await runUntilCrash(dataDir, change)
      await using server = await KeelsonProcess.start({ dataDir, args })
      using client = new TestClient(server.endpoint)
      const { kvs, header } = await client.call(methods.range, { key: '\0', rangeEnd: '\0' })
      const found = kvs.map(({ key }) => key)
      assert.deepEqual(found, want.toSorted(), `ended before change ${change} of ${changes}`)
      // A second skip would lead a billion revisions above the floor.
      const revision = header?.revision ?? 0
      const floor = chooseRecoveryRevision(0, Date.now())
      const foundSkips = Number(revision > defaultRevisionBump) + Number(revision > floor)
      assert.equal(foundSkips, skips, `ended before change ${change}`)
      await client.put('after', 'v')
    }
    t.diagnostic(`${changes} changes`)
  })
}
