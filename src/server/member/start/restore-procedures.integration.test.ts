/** The ways in which operators put restored data in the place of a member's data. */
import assert from 'node:assert/strict'
import { cp, mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, type TestContext, test } from 'node:test'
import { fullFormOnly } from '../../../../test/support/full-form.ts'
import { databasePath, etcdFilesOf, importedPath } from '../../../../test/support/starts/etcd-data-dir.ts'
import { keysOf, put, type Start, self, withRunningMember } from '../../../../test/support/starts/member-on-disk.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { type Clock, realClock, type Timer } from '../../../platform/io/clock.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { EtcdDatabase } from '../../../state/etcd-database/database.ts'
import type { EngineKind } from '../../../storage/engine/open.ts'
import { Wal } from '../../../storage/wal/wal.ts'
import { lockDataDirectory } from '../directory/data-directory.ts'
import { isDataLost } from '../directory/startup-error.ts'
import type { Host } from '../host.ts'
import { restoreBackup } from './restore-backup.ts'

/** Holds the same backup as restored for `etcd`, `rocksdb` and `memory`. */
const restored = testDirectory({ after })

before(async () => {
  const files = await run({ dataDir: join(restored, 'source') }, async (host) => {
    await put(host, 'k', 'saved')
    return etcdFilesOf(host)
  })
  for (const [name, bytes] of files) {
    await mkdir(dirname(join(restored, 'etcd', name)), { recursive: true })
    await writeFile(join(restored, 'etcd', name), bytes)
  }
  const database = join(restored, 'etcd', databasePath)
  for (const storageEngine of ['rocksdb', 'memory'] as const) {
    await restoreBackup({
      files: realFiles,
      clock: realClock,
      openState: async () => EtcdDatabase.open(realFiles, database, { bytes: (await stat(database)).size }),
      dataDir: join(restored, storageEngine),
      walDir: '',
      storageEngine,
      name: self.name,
      initialCluster: [self],
      token: 'test',
      bumpRevision: 0,
    })
  }
})

function run<T>(config: NonNullable<Start['config']>, work: (host: Host) => Promise<T>): Promise<T> {
  return withRunningMember(realFiles, { config }, work)
}

function newMember(t: TestContext, storageEngine: EngineKind, hasWalDir = false) {
  const root = testDirectory(t)
  return { dataDir: join(root, 'data'), walDir: hasWalDir ? join(root, 'wal') : '', storageEngine }
}

async function readTree(root: string): Promise<[string, Buffer | undefined][]> {
  const tree: [string, Buffer | undefined][] = []
  for (const name of (await readdir(root, { recursive: true })).sort()) {
    const path = join(root, name)
    tree.push([name, (await stat(path)).isFile() ? await readFile(path) : undefined])
  }
  return tree
}

async function startNewSegment(directory: string): Promise<void> {
  const { wal } = await Wal.open({ files: realFiles, clock: realClock, directory })
  await wal.retire(0)
  await wal.close()
}

interface Copy {
  readonly from: string
  readonly to?: string
  readonly engine: EngineKind
  readonly hasWalDir?: true
  readonly hasLongLog?: true
  /** Repeats another row with another engine or layout. */
  readonly isVariant?: true
}

const copies: readonly Copy[] = [
  { from: 'etcd/member', engine: 'rocksdb' },
  { from: 'etcd/member', engine: 'memory', hasWalDir: true, isVariant: true },
  { from: 'etcd/member/wal', to: 'member/wal', engine: 'memory' },
  { from: `etcd/${databasePath}`, to: databasePath, engine: 'memory' },
  { from: 'etcd/member', to: 'member/member', engine: 'memory' },
  { from: 'rocksdb/member', engine: 'rocksdb' },
  { from: 'rocksdb/member', engine: 'rocksdb', hasLongLog: true, isVariant: true },
  { from: 'rocksdb/member', engine: 'memory', hasLongLog: true, isVariant: true },
  { from: 'memory/member', engine: 'memory', hasLongLog: true },
  { from: 'memory/member', engine: 'memory', hasWalDir: true },
]
for (const { from, to = 'member', isVariant = false, ...old } of copies) {
  test(`${from} copied to ${to} of ${JSON.stringify(old)} fails the start, which changes nothing`, {
    skip: isVariant && fullFormOnly,
  }, async (t) => {
    const config = newMember(t, old.engine, old.hasWalDir)
    await run(config, (host) => put(host, 'k', 'the mistake'))
    if (old.hasLongLog) await startNewSegment(join(config.dataDir, 'member/wal'))
    await cp(join(restored, from), join(config.dataDir, to), { recursive: true })
    const mixed = await readTree(config.dataDir)
    await assert.rejects(run(config, keysOf), (error: Error) => {
      assert.match(error.message, /copied over this member's data.*keelsonctl snapshot restore/)
      return !isDataLost(error)
    })
    assert.deepEqual(await readTree(config.dataDir), mixed)
  })
}

test("an imported member restarts with etcd's files, and after they are damaged or deleted", async (t) => {
  const config = newMember(t, 'memory')
  await cp(join(restored, 'etcd'), config.dataDir, { recursive: true })
  await run(config, (host) => put(host, 'k', 'new'))
  await run(config, keysOf)
  await writeFile(join(config.dataDir, importedPath), Buffer.alloc(16_384, 1))
  for (const name of ['nothing', 'member/wal/etcd', importedPath]) {
    await rm(join(config.dataDir, name), { recursive: true, force: true })
    assert.deepEqual(await run(config, keysOf), ['k=new@3'])
  }
})

test('a running member has nothing next to `member`, and still excludes a second one', async (t) => {
  const config = newMember(t, 'rocksdb')
  await run(config, async () => {
    await assert.rejects(lockDataDirectory(realFiles, config.dataDir, ''), { name: 'DirectoryLocked' })
    assert.deepEqual(await readdir(config.dataDir), ['member'])
  })
})

/** A failed stop leaves the member's timers to the exit of its process. This clock cancels them after the test. */
function clockOfTest(t: TestContext): Clock {
  const finished = new Promise<void>((resolve) => t.after(() => resolve()))
  const cancelLater = (timer: Timer): Timer => {
    void finished.then(() => timer.cancel())
    return timer
  }
  return {
    ...realClock,
    setTimer: (ms, fire) => cancelLater(realClock.setTimer(ms, fire)),
    every: (ms, fire) => cancelLater(realClock.every(ms, fire)),
  }
}

for (const [engine, from] of [
  ['rocksdb', 'rocksdb'],
  ['rocksdb', 'etcd'],
  ['memory', 'memory'],
] as const) {
  test(`a member on ${engine} does not touch a restore for ${from} at its old path`, async (t) => {
    const config = newMember(t, engine)
    let wasReplaced = false
    // The member may notice the replacement at any step, and its stop may then fail.
    await Promise.allSettled([
      withRunningMember(realFiles, { config, clock: clockOfTest(t), onFatal: () => undefined }, async (host) => {
        await put(host, 'k', 'the mistake')
        await rename(config.dataDir, `${config.dataDir}.old`)
        await cp(join(restored, from), config.dataDir, { recursive: true })
        wasReplaced = true
        await host.member.machine.engine.compact()
      }),
    ])
    assert.ok(wasReplaced)
    assert.deepEqual(await readTree(config.dataDir), await readTree(join(restored, from)))
    assert.deepEqual(await run(config, keysOf), ['k=saved@2'])
  })
}
