import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { cp, mkdtemp, readdir, readFile, rename, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { flipBit } from '../../../test/support/flip-bit.ts'
import { put, withRunningMember } from '../../../test/support/starts/member-on-disk.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { openSnapshotCopy } from '../../state/etcd-database/open-snapshot.ts'
import { RowReader } from '../../state/mvcc/types/row.ts'
import { spaceRange } from '../../storage/engine/keyspace.ts'
import { salvageDirectory } from './salvage.ts'

const root = testDirectory({ after })
const allKeys = Array.from({ length: 40 }, (_, i) => `key${i}`)
/** Does not compress, so a test can find the value in a file. */
const valueFor = (key: string): string => createHash('shake256', { outputLength: 900 }).update(key).digest('base64')

// With RocksDB, the first half of the keys is in a table file, and the second half in RocksDB's log.
before(async () => {
  for (const storageEngine of ['rocksdb', 'memory'] as const) {
    const dataDir = join(root, `running-${storageEngine}`)
    const copy = join(root, storageEngine)
    for (const keys of [allKeys.slice(0, 20), allKeys.slice(20)]) {
      await withRunningMember(realFiles, { config: { dataDir, storageEngine } }, async (host) => {
        for (const key of keys) {
          await put(host, key, valueFor(key))
          await host.member.machine.drain()
        }
        await host.member.machine.sync()
        // A clean stop would flush RocksDB's log.
        if (keys.at(-1) === allKeys.at(-1)) await cp(dataDir, copy, { recursive: true })
      })
    }
  }
})

type Damage = (directory: string) => Promise<void>

async function filesIn(directory: string, pattern: RegExp): Promise<string[]> {
  const names = await readdir(directory, { recursive: true })
  return names.filter((name) => pattern.test(name)).map((name) => join(directory, name))
}

/** Calls `change` with the file that has the value of `key`. */
function at(pattern: RegExp, key: string, change: (path: string, offset: number) => Promise<void> = flipBit): Damage {
  return async (directory) => {
    for (const path of await filesIn(directory, pattern)) {
      const offset = (await readFile(path)).indexOf(valueFor(key).slice(600, 616))
      if (offset >= 0) return change(path, offset)
    }
    assert.fail(`no file has ${key}`)
  }
}

function each(pattern: RegExp, change: (path: string) => Promise<void> = rm): Damage {
  return async (directory) => {
    for (const path of await filesIn(directory, pattern)) await change(path)
  }
}

async function salvage(engine: string, damages: readonly Damage[], subdirectory = '') {
  const path = await mkdtemp(join(root, 'source'))
  const scratch = await mkdtemp(join(root, 'scratch'))
  await cp(join(root, engine), path, { recursive: true })
  for (const damage of damages) await damage(path)
  const changeTimes = async () =>
    Promise.all([path, ...(await filesIn(path, /./))].map(async (file) => (await stat(file)).ctimeMs))
  const untouched = await changeTimes()
  const { signal } = new AbortController()
  await using salvaged = await salvageDirectory({ path: join(path, subdirectory), scratch, walDir: '', signal })
  const file = join(scratch, 'snapshot')
  await writeFile(file, salvaged.fileChunks())
  assert.deepEqual(await changeTimes(), untouched)
  await using state = await openSnapshotCopy({ path: file, [Symbol.asyncDispose]: () => rm(file) })
  const keys: string[] = []
  const reader = new RowReader()
  for await (const rows of state.scan(spaceRange('revisions'))) {
    for (const { value } of rows) {
      reader.read(value)
      assert.equal(reader.valueIn(value).toString(), valueFor(reader.key))
      keys.push(reader.key)
    }
  }
  return { keys, losses: salvaged.losses.join('\n'), warnings: salvaged.warnings.join('\n') }
}

const wal = /\.wal$/
const table = /\.sst$/
const engineLog = /\.log$/
const cutEnd = async (path: string) => truncate(path, (await stat(path)).size - 20)
const removeTable = at(table, 'key5', (path) => rm(path))

const lossless: readonly (readonly [string, Damage[], RegExp])[] = [
  ['an intact directory', [], /^$/],
  ['a state without a log', [each(wal)], /there is no log/],
  ['a log that ends before the state', [at(wal, 'key30', truncate)], /may be missing/],
  ['a log with damage before the entries that are needed', [at(wal, 'key19'), each(engineLog)], /not needed/],
  ['a log without a header', [each(wal, (path) => flipBit(path, 20)), each(engineLog)], /at byte 0/],
  ['a state without a MANIFEST', [each(wal), each(/MANIFEST|CURRENT/)], /no MANIFEST/],
  ['a state with a truncated MANIFEST', [each(wal), each(/MANIFEST/, cutEnd)], /there is no log/],
  ['tables without footers', [each(wal), each(table, cutEnd)], /damaged index/],
  ['a damaged table that the log covers', [at(table, 'key5')], /the log has rebuilt/],
  ['a missing table that the log covers', [removeTable], /is missing, but the log has rebuilt/],
  ["a hole in RocksDB's log that the log covers", [at(engineLog, 'key25')], /the log has rebuilt/],
]

for (const [name, damages, warning] of lossless) {
  test(`all keys are recovered from ${name}`, async () => {
    const { warnings, ...found } = await salvage('rocksdb', damages)
    assert.deepEqual(found, { keys: allKeys, losses: '' })
    assert.match(warnings, warning)
  })
}

test('a lost entry that the state lacks ends the recovery, with a warning', async () => {
  const { warnings, ...found } = await salvage('rocksdb', [at(wal, 'key30'), each(engineLog)])
  assert.deepEqual(found, { keys: allKeys.slice(0, 30), losses: '' })
  assert.match(warnings, /the writes in log entries \d+ to \d+ are missing/)
})

test('a diverged state that was set aside is read without the log next to it, with a warning', async () => {
  const kept = 'member/state.diverged.1'
  const setAside: Damage = async (directory) => {
    await rename(join(directory, 'member/state'), join(directory, kept))
    await writeFile(join(directory, kept, 'DIVERGED'), '')
  }
  const { warnings, ...found } = await salvage('rocksdb', [each(engineLog, truncate), setAside], kept)
  assert.deepEqual(found, { keys: allKeys.slice(0, 20), losses: '' })
  assert.match(warnings, /state\.diverged\.1 has diverged from its cluster/)
})

const lossy: readonly (readonly [string, string, Damage, string[], RegExp])[] = [
  ['a damaged table', 'rocksdb', at(table, 'key5'), ['key5'], /\.sst is damaged.*revision 7\n.*"key5"/s],
  ['a missing table', 'rocksdb', removeTable, allKeys.slice(0, 20), /\.sst is missing.*revisions 2 to 21/s],
  ["a hole in RocksDB's log", 'rocksdb', at(engineLog, 'key25'), ['key25'], /39 rows found instead of 40/],
  ['a damaged dump', 'memory', at(/\.dump$/, 'key5'), ['key5'], /state.dump is damaged.*"key5"/s],
]

for (const [name, engine, damage, lost, report] of lossy) {
  test(`without a log, ${name} loses only its own rows, which are listed`, async () => {
    const { keys, losses } = await salvage(engine, [each(wal), damage])
    assert.deepEqual(
      keys,
      allKeys.filter((key) => !lost.includes(key)),
    )
    assert.match(losses, report)
  })
}
