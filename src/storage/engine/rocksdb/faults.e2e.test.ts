/** Tests how the engine handles and reports crashes, disk faults and a second process. */

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmod, cp, mkdir, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type TestContext, test } from 'node:test'
import { compiledPath } from '../../../../test/support/compiled.ts'
import { fullFormOnly } from '../../../../test/support/full-form.ts'
import { FailingSync } from '../../../../test/support/preload/failing-sync.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { defined } from '../../../base/assert.ts'
import type { Engine } from '../engine.ts'
import { revisionKey } from '../keyspace.ts'
import { detectEngineKind } from '../open.ts'
import { batchOf, rowsPerBatch, scanChecked, verifiedIndex } from '../rows.fixture.ts'
import { StorageError } from '../storage-error.ts'
import { openRocksDb, type RocksDbTuning } from './rocksdb.ts'

/** Small, uncompressed files, so that a few thousand rows produce many files and specific bytes can be corrupted. */
const manyFiles: Partial<RocksDbTuning> = { writeBufferBytes: 64 << 10, compression: 'none', cacheBytes: 0 }

const isDamaged = { name: 'StorageError', failure: 'Damaged', message: /is damaged: .*(sst|CURRENT|MANIFEST)/ }

test('after kill -9, every acknowledged batch is complete and the row count matches', async (t) => {
  const directory = testDirectory(t)
  for (const acknowledged of [3, 40, 25]) {
    const writer = startProcess(t, directory, 'write')
    const [last] = (await writer.lines(acknowledged + 1)).slice(-1)
    await writer.kill()
    await using engine = await openRocksDb(directory, manyFiles)
    const index = await verifiedIndex(engine)
    assert.ok(index >= Number(last), `${last} was acknowledged, ${index} is there`)
    assert.equal(await scanChecked(engine), index * rowsPerBatch)
  }
})

test('a full disk fails the write and all later ones, and loses no acknowledged write', async (t) => {
  const directory = testDirectory(t)
  // Limit files to 300 KiB. The kernel then returns an error similar to that of a full disk.
  const writer = startProcess(t, directory, 'fail', { shell: "trap '' XFSZ; ulimit -f 600" })
  const lines = await writer.lines(Number.POSITIVE_INFINITY)
  assert.match(lines.at(-2) ?? '', /^cannot write to .*File too large.* until a restart/)
  assert.equal(lines.at(-1), 'WriteFailed')
  const acknowledged = Number(lines.at(-3))
  assert.ok(acknowledged > 10, lines.slice(0, 3).join(' '))
  await using engine = await openRocksDb(directory)
  assert.ok((await verifiedIndex(engine)) >= acknowledged)
})

/** The files that RocksDB syncs: its log on request, and the others during background flushes and compactions. */
const synced = { log: '*.log', 'table file': '*.sst', MANIFEST: '*/MANIFEST-*', directory: '*/keelson-test-??????' }

for (const [what, pattern] of Object.entries(synced)) {
  test(`a failed sync of the ${what} fails the engine, and a restart recovers all durable writes`, {
    skip: what !== 'log' && fullFormOnly,
  }, async (t) => {
    const failing = FailingSync.prepare()
    if (typeof failing === 'string') return t.skip(failing)
    t.after(() => failing[Symbol.dispose]())
    const directory = testDirectory(t)
    const writer = startProcess(t, directory, 'sync', { env: failing.env })
    const before = await writer.lines(20)
    failing.failNext(pattern)
    const lines = [...before, ...(await writer.lines(Number.POSITIVE_INFINITY))]
    const failure = lines.findIndex((line) => /cannot write to .* until a restart/.test(line))
    assert.deepEqual(
      lines.slice(failure + 1),
      ['WriteFailed', 'WriteFailed', 'WriteFailed'],
      lines.slice(-5).join('\n'),
    )
    await using engine = await openRocksDb(directory)
    const durable = Number(lines[failure - 1])
    assert.ok((await verifiedIndex(engine)) >= durable, `${durable} was durable`)
    assert.equal(engine.failure, undefined)
  })
}

test('a write stalled on an unwritable table file fails, and the process exits', async (t) => {
  const failing = FailingSync.prepare()
  if (typeof failing === 'string') return t.skip(failing)
  t.after(() => failing[Symbol.dispose]())
  failing.failNext('*.sst')
  const writer = startProcess(t, testDirectory(t), 'rush', { env: failing.env })
  const lines = await writer.lines(Number.POSITIVE_INFINITY)
  assert.match(lines.at(-2) ?? '', /a RocksDB background flush or compaction failed/)
  await writer.signal()
})

test('a second process gets an error that names the lock holder', async (t) => {
  const directory = testDirectory(t)
  const holder = startProcess(t, directory, 'hold')
  await holder.lines(1)
  const locked = { name: 'StorageError', failure: 'Locked', message: new RegExp(`in use by pid ${holder.pid}:`) }
  await assert.rejects(openRocksDb(directory), locked)
  // Apparent corruption in another process's log is only an unfinished write.
  const log = await fileOf(directory, /\.log$/)
  await writeFile(log, 'half a record')
  await assert.rejects(openRocksDb(directory), locked)
  assert.equal(String(await readFile(log)), 'half a record')
  await holder.kill()
  await using _engine = await openRocksDb(directory)
  await assert.rejects(openRocksDb(directory), { failure: 'Locked', message: /in use by this process/ })
})

test('the error names a directory that cannot be created, and the reason', async (t) => {
  const file = join(testDirectory(t), 'file')
  await writeFile(file, '')
  const refused = { failure: 'NotWritable', message: /cannot write to .*file\/state \(ENOTDIR/ }
  await assert.rejects(openRocksDb(join(file, 'state')), refused)
})

test('the error names a directory that is not writable', async (t) => {
  const directory = testDirectory(t)
  await fill(directory, 2)
  await chmod(directory, 0o555)
  // Root can write anywhere, so root opens the directory as the user nobody.
  const isRoot = process.geteuid?.() === 0
  if (isRoot) process.seteuid?.(65534)
  try {
    await assert.rejects(openRocksDb(directory), { failure: 'NotWritable' })
  } finally {
    if (isRoot) process.seteuid?.(0)
    await chmod(directory, 0o700)
  }
})

test('a truncated MANIFEST fails the open, fails the row count, or yields a consistent older state', async (t) => {
  const batches = 83
  const whole = testDirectory(t)
  await fill(whole, batches)
  const outcomes = new Map<string, number>()
  for (let sixth = 0; sixth < 6; sixth++) {
    const directory = testDirectory(t)
    await cp(whole, directory, { recursive: true })
    const manifest = await fileOf(directory, /^MANIFEST/)
    await truncate(manifest, Math.floor(((await readFile(manifest)).length * (sixth + 0.5)) / 6))
    const outcome = await openRocksDb(directory, manyFiles).then(startOn, failureOf)
    outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1)
  }
  assert.deepEqual(
    [...outcomes.keys()].filter((outcome) => !/^(Damaged|RowsLost|an older state)$/.test(outcome)),
    [],
  )

  async function startOn(engine: Engine): Promise<string> {
    await using _open = engine
    try {
      const index = await verifiedIndex(engine)
      assert.equal(await scanChecked(engine), index * rowsPerBatch)
      return index < batches ? 'an older state' : 'nothing was noticed'
    } catch (error) {
      return failureOf(error)
    }
  }
})

/** Offsets of row data in a table file. Data blocks come first, followed by the filter and index. */
const rowBytesAt = [30, 9_000, 20_001, 30_100, 40_003]

test('a flipped byte in a table file fails only the gets of its block', async (t) => {
  const directory = testDirectory(t)
  await fill(directory, 24)
  const keys = Array.from({ length: 24 * rowsPerBatch }, (_, i) => revisionKey(i + 1, 0))
  for (const at of rowBytesAt) {
    const repair = await flipByte(await fileOf(directory, /\.sst$/), at)
    await using engine = await openRocksDb(directory, manyFiles)
    const results = await Promise.allSettled(keys.map((key) => engine.get(key)))
    await repair()
    const failures = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []))
    for (const failure of failures) assert.equal(failureOf(failure), 'Damaged')
    assert.ok(
      failures.length > 0 && failures.length < keys.length / 4,
      `byte ${at}: ${failures.length} of ${keys.length}`,
    )
  }
})

test('with a flipped byte, startup reads all rows correctly, fails a checksum or count, or RocksDB aborts', async (t) => {
  const directory = testDirectory(t)
  await fill(directory, 24)
  const outcomes: string[] = []
  for (const at of rowBytesAt) {
    const repair = await flipByte(await fileOf(directory, /\.sst$/), at)
    const reader = startProcess(t, directory, 'start', { shell: 'exec 2>/dev/null' })
    outcomes.push((await reader.lines(Number.POSITIVE_INFINITY)).at(-1) ?? (await reader.signal()) ?? 'nothing')
    await repair()
  }
  assert.deepEqual(
    outcomes.filter((outcome) => !/^(whole|Damaged|RowsLost|SIGABRT)$/.test(outcome)),
    [],
    outcomes.join(' '),
  )
  assert.ok(outcomes.includes('Damaged'), outcomes.join(' '))
})

test('a missing file is detected on open or on read', async (t) => {
  const directory = testDirectory(t)
  await fill(directory, 24)
  await rm(await fileOf(directory, /\.sst$/))
  await assert.rejects(async () => {
    await using engine = await openRocksDb(directory, manyFiles)
    await verifiedIndex(engine)
    await scanChecked(engine)
  }, isDamaged)
})

for (const [name, files] of [
  ['CURRENT', /^CURRENT$/],
  ['CURRENT and the log', /^CURRENT$|\.log$/],
  ['MANIFEST', /^MANIFEST/],
] as const) {
  test(`a directory without ${name} is not treated as a new database`, async (t) => {
    const directory = testDirectory(t)
    await fill(directory, 20)
    for (const file of await filesOf(directory, files)) await rm(file)
    await assert.rejects(openRocksDb(directory), isDamaged)
  })
}

test('a database whose creation was interrupted is created again', async (t) => {
  const directory = testDirectory(t)
  for (const left of [['IDENTITY'], ['IDENTITY', 'MANIFEST-000001'], ['IDENTITY', 'MANIFEST-000001', '000001.dbtmp']]) {
    const state = join(directory, `${left.length}`)
    await mkdir(state)
    for (const name of left) await writeFile(join(state, name), 'half')
    assert.equal(await detectEngineKind(state), undefined)
    await using engine = await openRocksDb(state)
    await engine.write([{ key: revisionKey(1, 0), value: Buffer.from('x') }])
    assert.equal(await detectEngineKind(state), 'rocksdb')
  }
})

test('a corrupt RocksDB log yields a consistent older state with the matching applied index', async (t) => {
  const whole = testDirectory(t)
  const writer = startProcess(t, whole, 'write')
  await writer.lines(31)
  await writer.kill() // a clean shutdown would leave little in the log
  for (const [name, damage] of Object.entries(damages)) {
    const directory = testDirectory(t)
    await cp(whole, directory, { recursive: true })
    const log = await fileOf(directory, /\.log$/)
    const bytes = await readFile(log)
    damage(bytes)
    await writeFile(log, bytes)
    {
      await using engine = await openRocksDb(directory)
      const index = await verifiedIndex(engine)
      assert.ok(index >= 0 && index < 30, `${name}: entry ${index}`)
      assert.equal(await scanChecked(engine), index * rowsPerBatch)
      // The member continues from that index.
      await engine.write(batchOf(index + 1))
    }
    await using again = await openRocksDb(directory)
    assert.ok((await verifiedIndex(again)) > 0)
  }
})

/** What a power loss can do to unsynced pages. */
const damages: { readonly [name: string]: (log: Buffer) => void } = {
  'garbage in the middle': (log) => log.fill('garbage', log.length >> 1, (log.length >> 1) + 100),
  'one bit in the middle': (log) => log.writeUInt8(log.readUInt8(log.length >> 1) ^ 1, log.length >> 1),
  'a page of zeros in the middle': (log) => log.fill(0, 40_960, 45_056),
  'a block of zeros': (log) => log.fill(0, 32 << 10, 64 << 10),
  'zeros at the beginning': (log) => log.fill(0, 0, 4096),
  'zeros to the end': (log) => log.fill(0, log.length >> 1),
}

/** Writes batches to `directory` and syncs them to files. */
async function fill(directory: string, batches: number): Promise<void> {
  await using engine = await openRocksDb(directory, manyFiles)
  for (let index = 1; index <= batches; index++) await engine.write(batchOf(index))
  await engine.sync()
}

async function filesOf(directory: string, name: RegExp): Promise<string[]> {
  return (await readdir(directory)).filter((file) => name.test(file)).map((file) => join(directory, file))
}

async function fileOf(directory: string, name: RegExp): Promise<string> {
  return defined((await filesOf(directory, name))[0], `a file ${name}`, directory)
}

/** Returns a function that restores the file. */
async function flipByte(file: string, at: number): Promise<() => Promise<void>> {
  const original = await readFile(file)
  const flipped = Buffer.from(original)
  flipped[at] = defined(flipped[at], 'a byte of the file', at) ^ 0x01
  await writeFile(file, flipped)
  return () => writeFile(file, original)
}

function failureOf(error: unknown): string {
  if (error instanceof StorageError) return error.failure
  throw error
}

interface ProcessOptions {
  /** A shell command to run first. */
  readonly shell?: string
  readonly env?: Readonly<Record<string, string>>
}

/** Starts another process that opens the engine. It is stopped when the test ends. */
function startProcess(t: TestContext, directory: string, task: string, options: ProcessOptions = {}): OtherProcess {
  const { shell = ':', env = {} } = options
  const program = compiledPath(new URL('writer.fixture.ts', import.meta.url))
  const command = [process.execPath, program, directory, task]
  const child = spawn('sh', ['-c', `${shell}; exec "$@"`, 'sh', ...command], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, ...env },
  })
  t.after(() => child.kill('SIGKILL'))
  return new OtherProcess(child)
}

class OtherProcess {
  readonly #child: ChildProcess
  readonly #lines: AsyncIterator<string>
  readonly #ended: Promise<readonly unknown[]>

  constructor(child: ChildProcess) {
    this.#child = child
    this.#ended = once(child, 'exit')
    this.#lines = createInterface(defined(child.stdout ?? undefined, 'its output'))[Symbol.asyncIterator]()
  }

  get pid(): number | undefined {
    return this.#child.pid
  }

  /** Returns the next `count` lines of output, or fewer if the process exits. */
  async lines(count: number): Promise<string[]> {
    const lines: string[] = []
    while (lines.length < count) {
      const next = await this.#lines.next()
      if (next.done) break
      lines.push(next.value)
    }
    return lines
  }

  /** The signal that killed the process, or undefined if it exited by itself. */
  async signal(): Promise<string | undefined> {
    const [, signal] = await this.#ended
    return typeof signal === 'string' ? signal : undefined
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#ended
  }
}
