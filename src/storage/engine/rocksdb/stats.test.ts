import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { pollUntil } from '../../../../test/support/eventually.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { openRocksDb } from './rocksdb.ts'
import { parseStats } from './stats.ts'

test("levels, compactions and stalls are parsed from RocksDB's stats table", () => {
  const zeros = '0.0      0.1     0.0      0.0       0.0      0.0       0.0   1.0     12.3     45.6'
  const table = parseStats(`
** Compaction Stats [default] **
Level    Files   Size     Score Read(GB)  Rn(GB) Rnp1(GB) Write(GB) Wnew(GB) Moved(GB) W-Amp Rd(MB/s) Wr(MB/s) Comp(sec) CompMergeCPU(sec) Comp(cnt) Avg(sec) KeyIn KeyDrop
  L0      2/1   10.50 MB   ${zeros}      1.25              1.00         4    0.300       0      0
  L1     13/0    1.50 GB   ${zeros}      2.25              1.00         3    0.300       0      0
 Sum     15/1    1.51 GB   ${zeros}      3.50              2.00         7    0.300      55K     12
 Int      0/0    0.00 KB   ${zeros}      9.99              0.00         9    0.000       0      0
Stalls(count): 3 level0_slowdown, 2 level0_slowdown_with_compaction, 1 level0_numfiles, 1 level0_numfiles_with_compaction, 0 stop for pending_compaction_bytes, 5 slowdown for pending_compaction_bytes, 0 memtable_compaction, 1 memtable_slowdown, interval 7 total count
`)
  assert.deepEqual(table, {
    levels: [
      { level: 0, files: 2, bytes: 10.5 * 2 ** 20 },
      { level: 1, files: 13, bytes: 1.5 * 2 ** 30 },
    ],
    compactions: 7,
    compactionSeconds: 3.5,
    stalls: 10,
  })
})

test('stalls are parsed from the line of RocksDB 9.10', () => {
  const reasons =
    'cf-l0-file-count-limit-delays-with-ongoing-compaction: 2, l0-file-count-limit-delays: 3, memtable-limit-stops: 4'
  assert.equal(parseStats(`Write Stall (count): ${reasons}, total-delays: 3, total-stops: 4\n`).stalls, 7)
})

test('a real RocksDB counts a stall', async (t) => {
  await using engine = await openRocksDb(testDirectory(t), { writeBufferBytes: 64 << 10 })
  const value = randomBytes(256 << 10)
  await pollUntil('the writes outrun the flushes', async () => {
    await Promise.all(Array.from({ length: 8 }, () => engine.write([{ key: randomBytes(8), value }])))
    return (engine.stats?.().stalls ?? 0) > 0
  })
})

test('a real RocksDB reports its levels and compactions', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'keelson-stats-'))
  const engine = await openRocksDb(join(directory, 'db'))
  try {
    const value = Buffer.alloc(4096, 7)
    for (let i = 0; i < 3; i++) await engine.write([{ key: Buffer.from(`a${i}`), value }])
    assert.ok((engine.stats?.().memTableBytes ?? 0) > 3 * value.length)
    await engine.compact() // flushes first, which creates table files
    const stats = engine.stats?.()
    assert.equal(
      stats?.levels.reduce((files, level) => files + level.files, 0),
      1,
    )
    assert.ok((stats?.compactions ?? 0) > 0)
    assert.equal(stats?.writeStopped, false)
  } finally {
    await engine.close()
    await rm(directory, { recursive: true, force: true })
  }
})
