/** Snapshots of files, from a real RocksDB to a real worker thread. */

import assert from 'node:assert/strict'
import { open as openFile, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, type TestContext, test } from 'node:test'
import { eventually } from '../../../../test/support/eventually.ts'
import { fakePeerCalls } from '../../../../test/support/fakes/peer-calls.ts'
import { createBulkParts, openLargeState } from '../../../../test/support/fixtures/large-state.ts'
import { dumpReplicatedRows } from '../../../../test/support/fixtures/state-machine.ts'
import { fullFormOnly, isFullForm } from '../../../../test/support/full-form.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { draftMessage } from '../../../consensus/raft/message.ts'
import { realClock } from '../../../platform/io/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { WorkScheduler } from '../../../resources/work-scheduler.ts'
import { findReasonToCount, readApplied } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { allKeys, idKey, spaceKey } from '../../../storage/engine/keyspace.ts'
import type { EngineKind } from '../../../storage/engine/open.ts'
import { fileFormat } from '../../../storage/engine/rocksdb/files/directory.ts'
import { openRocksDb } from '../../../storage/engine/rocksdb/rocksdb.ts'
import { spareDiskBytes } from '../bulk/state-copies.ts'
import { DeliveredFiles } from './delivered-files.ts'
import { chooseFormat } from './file-offer.ts'
import { FileSender, SnapshotNotNeeded } from './file-sender.ts'
import { hasWalMarkerKey } from './incoming-state.ts'
import { receiveStateSnapshot, sendStateSnapshot } from './snapshot-transfer.ts'

const source = await openLargeState()
after(() => source[Symbol.asyncDispose]())
const { engine, machine } = source

interface Setup {
  readonly senderFiles?: Files
  readonly receiverFiles?: Files
  readonly engineKind?: EngineKind
  /** The sender's log continues from this index on. If undefined, it keeps no copy after a failure. */
  readonly logStart?: number
}

/** A snapshot of files, as the test may change it on its way. */
interface Parcel {
  readonly header: { format: unknown; applied: unknown }
  files: { name: unknown; bytes?: unknown; contents: Buffer; id?: unknown; from?: unknown }[]
}

function unpack([first = assert.fail(), ...rest]: readonly Buffer[]): Parcel {
  const { files, ...header } = JSON.parse(first.toString('utf8', 1))
  const all = Buffer.concat(rest)
  let end = 0
  const cut = ({ name, bytes, id }: { name: string; bytes: number; id: string }) => {
    end += bytes
    return { name, id, contents: all.subarray(end - bytes, end) }
  }
  return { header, files: files.map(cut) }
}

function pack({ header, files }: Parcel): Buffer[] {
  const listed = files.map(({ name, contents, bytes = contents.length, id, from }) => ({ name, bytes, id, from }))
  const contents = files.map(({ contents }) => contents).filter(({ length }) => length > 0)
  return [Buffer.from(`F${JSON.stringify({ ...header, files: listed })}`), ...contents]
}

function connect(t: TestContext, setup: Setup = {}) {
  const { senderFiles = realFiles, receiverFiles: files = realFiles, engineKind = 'rocksdb', logStart } = setup
  const directory = testDirectory(t)
  const sender = createBulkParts(source.directory, { files: senderFiles })
  const receiver = createBulkParts(directory)
  const waits: number[] = []
  const clock = new SimulatedClock()
  const restartReceiver = async (): Promise<void> => {
    await delivered.stop()
    delivered = new DeliveredFiles({ files, directory, clock, logger: receiver.logger })
    await delivered.start()
  }
  let delivered = new DeliveredFiles({ files, directory, clock, logger: receiver.logger })
  const status = { isBusy: false, commit: 0 }
  const pins = new Set<{ index: number }>()
  const wire = { bytes: 0, breaksAt: Number.POSITIVE_INFINITY }
  const fileSender = new FileSender({
    ...sender,
    engine,
    logicalBytes: () => machine.logicalBytes,
    files: senderFiles,
    clock: {
      monotonicMs: () => clock.monotonicMs(),
      setTimer: (ms, run) => {
        if (ms > 1_000) return clock.setTimer(ms, run)
        waits.push(ms)
        return realClock.setTimer(0, run)
      },
    },
    peers: fakePeerCalls(() => ({
      snapshotStatus: async () => ({ ...status, files: await delivered.list() }),
      snapshotOffer: (offer) => chooseFormat({ files, directory, engineKind, isReceiving: false }, offer),
    })),
  })
  const from = {
    engine,
    fileSender,
    scheduler: new WorkScheduler(setImmediate),
    appliedIndex: () => machine.appliedIndex,
    drain: () => machine.drain(),
    logContinuesFrom: logStart === undefined ? undefined : (index: number) => index >= logStart,
    pinLog: (index: number) => {
      const pin = { index }
      pins.add(pin)
      return () => void pins.delete(pin)
    },
  }
  const dropped: string[] = []
  /** Returns the format in which the snapshot was received. `tamper` changes only a snapshot of files. */
  async function transfer(tamper?: (parcel: Parcel) => void): Promise<string> {
    let format = ''
    await sendStateSnapshot(from, draftMessage('MsgSnap', 2n), async (message, sent) => {
      async function* chunks(): AsyncGenerator<Buffer> {
        const all: Buffer[] = []
        for await (const chunk of sent) {
          if (wire.bytes >= wire.breaksAt) {
            wire.breaksAt = Number.POSITIVE_INFINITY
            yield* all
            throw new Error('the connection broke')
          }
          wire.bytes += chunk.length
          all.push(chunk)
        }
        if (tamper === undefined || all[0]?.toString('latin1', 0, 1) !== 'F') return yield* all
        const parcel = unpack(all)
        tamper(parcel)
        yield* pack(parcel)
      }
      format = await receiveStateSnapshot({
        files,
        directory,
        open: openRocksDb,
        verify: (path, applied) => receiver.bulkJobs.verify(path, applied),
        onCheckpointUnusable: (reason) => dropped.push(reason),
        delivered,
        message,
        chunks: chunks(),
      })
    })
    assert.deepEqual(await readdir(source.directory), ['state'])
    return format
  }
  async function assertNothingLeft(): Promise<void> {
    assert.deepEqual([await readdir(source.directory), await readdir(directory)], [['state'], []])
    assert.equal(receiver.memory.usedBytes, 0)
  }
  const openReceived = (): Promise<Engine> => openRocksDb(join(directory, 'state.next'))
  async function breakAfter(bytes: number): Promise<void> {
    wire.breaksAt = wire.bytes + bytes
    await assert.rejects(transfer(), /the connection broke/)
  }
  const resumption = { breakAfter, restartReceiver, wire, status, pins, clock, fileSender, directory }
  return { ...resumption, transfer, assertNothingLeft, openReceived, lines: sender.lines, waits, dropped }
}

const fileOf = ({ files }: Parcel, pattern: RegExp) =>
  files.find(({ name }) => pattern.test(`${name}`)) ?? assert.fail()
const flipIn = (pattern: RegExp) => (parcel: Parcel) => {
  const { contents } = fileOf(parcel, pattern)
  contents.writeUInt8(contents.readUInt8(contents.length >> 1) ^ 1, contents.length >> 1)
}
const without = (pattern: RegExp) => (parcel: Parcel) => {
  parcel.files = parcel.files.filter(({ name }) => !pattern.test(`${name}`))
}
const withFile = (name: unknown, bytes?: unknown) => (parcel: Parcel) => {
  parcel.files.unshift({ name, bytes, id: 'a'.repeat(32), contents: Buffer.from('x') })
}

test("the receiver gets the sender's rows and index checkpoint, and nothing that is local to the sender", async (t) => {
  const localKey = spaceKey('engine', 'local')
  await engine.write([{ key: localKey, value: Buffer.from('mine') }])
  await engine.checkpointStorage?.write([Buffer.from('the index')])
  const link = connect(t)
  assert.equal(await link.transfer(), 'files')
  await using received = await link.openReceived()
  assert.ok((await dumpReplicatedRows(received)).equals(await dumpReplicatedRows(engine)))
  assert.deepEqual(await readApplied(received), await readApplied(engine))
  assert.deepEqual(await received.getMany([localKey, hasWalMarkerKey]), [undefined, Buffer.alloc(0)])
  const identity = ({ directory }: Engine): Promise<string> => readFile(join(directory, 'IDENTITY'), 'utf8')
  assert.notEqual(await identity(received), await identity(engine))
  const blocks: string[] = []
  assert.equal(await received.checkpointStorage?.read((block) => void blocks.push(block.toString())), 'whole')
  assert.deepEqual(blocks, ['the index'])
})

test('the install counts rows again only if they arrived as rows, which are not verified before', {
  skip: fullFormOnly,
}, async (t) => {
  const reasons = []
  for (const link of [connect(t), connect(t, { engineKind: 'memory' })]) {
    await link.transfer()
    await using received = await link.openReceived()
    reasons.push(findReasonToCount(received, (await readApplied(received)) ?? assert.fail()))
  }
  assert.deepEqual(reasons, [undefined, 'no clean stop was recorded'])
})

test('a damaged index checkpoint is dropped, and the rows are kept', async (t) => {
  await engine.checkpointStorage?.write([Buffer.alloc(1_000)])
  const link = connect(t)
  assert.equal(await link.transfer(flipIn(/kept/)), 'files')
  assert.deepEqual(link.dropped, ['wrong checksum'])
  await using received = await link.openReceived()
  assert.equal(await received.checkpointStorage?.read(() => undefined), 'missing')
})

const hostileNames = ['../000001.sst', '000001.sst\n', 'IDENTITY']
const furtherNames = ['../x.sst', '/tmp/000001.sst', 'a/000001.sst', '..', '', '000001.sst\0', 'LOCK', ['000001.sst']]
const rejected: readonly (readonly [string, (parcel: Parcel) => void, RegExp])[] = [
  ['a corrupt table file', flipIn(/sst$/), /\.sst is damaged: the block at offset \d+ fails its checksum$/],
  ['a missing table file', without(/sst$/), /\.sst is missing/],
  ['a missing log', without(/log$/), /the files hold a different state, at index/],
  ['an extra table file', withFile('000999.sst'), /000999\.sst is not part of the database/],
  ['a file that is shorter than listed', withFile('000999.sst', 2), /000999\.sst does not have its listed size/],
  ['a file that is longer than listed', withFile('000999.sst', 0), /snapshot/],
  ['a negative size', withFile('000999.sst', -1), /invalid size -1/],
  ['a path as an ID', (parcel) => Object.assign(fileOf(parcel, /sst$/), { id: '../x' }), /invalid ID "..\/x"/],
  ['a negative offset', (parcel) => Object.assign(fileOf(parcel, /sst$/), { from: -1 }), /invalid offset -1/],
  ['the same file twice', withFile('CURRENT'), /unexpected file named "CURRENT"/],
  ['an unknown format', ({ header }) => Object.assign(header, { format: 'v9' }), /unknown file format "v9"/],
  ['no applied record', ({ header }) => Object.assign(header, { applied: null }), /list of files is malformed/],
  ...[...hostileNames, ...(isFullForm ? furtherNames : [])].map(
    (name) => [`a file named ${JSON.stringify(name)}`, withFile(name), /unexpected file named/] as const,
  ),
]
for (const [name, tamper, message] of rejected) {
  test(`a snapshot with ${name} is rejected, and leaves nothing behind`, async (t) => {
    const link = connect(t)
    await assert.rejects(link.transfer(tamper), message)
    await link.assertNothingLeft()
  })
}

for (const [name, key, message] of [
  ['that its applied record does not count', idKey('leases', 7n), /\(leases: 0 rows written, 1 found\)$/],
  ['of an unknown key space', Buffer.from('?'), /the row with key 3f is in no known key space/],
] as const) {
  test(`intact files with a row ${name} are rejected`, async (t) => {
    await engine.write([{ key, value: Buffer.alloc(0) }])
    t.after(() => engine.write([{ key, value: undefined }]))
    await assert.rejects(connect(t).transfer(), message)
  })
}

test('files that keep failing are sent twice, a second apart, and then as rows', { skip: fullFormOnly }, async (t) => {
  const link = connect(t)
  for (let i = 0; i < 2; i++) await assert.rejects(link.transfer(flipIn(/sst$/)), /failed verification/)
  assert.equal(await link.transfer(flipIn(/sst$/)), 'rows')
  assert.deepEqual(link.waits, [1_000, 1_000])
  assert.equal(await link.transfer(), 'files')
})

test('the memory engine gets rows', async (t) => {
  assert.equal(await connect(t, { engineKind: 'memory' }).transfer(), 'rows')
})

const failure = (code: string): Error => Object.assign(new Error(`${code}: injected`), { code })
const withFreeBytes = (bytes: number): Files => ({ ...realFiles, freeBytes: async () => bytes })

test('a sender without hard links sends rows, and says so once', { skip: fullFormOnly }, async (t) => {
  t.mock.method(engine as Required<Engine>, 'copyFiles', () => Promise.reject(failure('EPERM')))
  const link = connect(t)
  assert.deepEqual([await link.transfer(), await link.transfer()], ['rows', 'rows'])
  assert.equal(link.lines.filter((line) => line.includes('no hard links')).length, 1)
})

test('a sender without hard links still asks whether the rows fit', async (t) => {
  t.mock.method(engine as Required<Engine>, 'copyFiles', () => Promise.reject(failure('EPERM')))
  let freeBytes = 1 << 30
  const link = connect(t, { receiverFiles: { ...realFiles, freeBytes: async () => freeBytes } })
  assert.equal(await link.transfer(), 'rows')
  freeBytes = 0
  await assert.rejects(link.transfer(), /no space for a snapshot/)
})

test('a sender with a full disk sends rows', async (t) => {
  const link = connect(t, { senderFiles: withFreeBytes(1 << 20) })
  assert.equal(await link.transfer(), 'rows')
  assert.match(link.lines.join(), /cannot copy the state.*has only 1 MiB free/)
})

test('a receiver without space rejects the offer, and one whose disk fills up removes the files', async (t) => {
  const small = connect(t, { receiverFiles: withFreeBytes(1 << 20) })
  await assert.rejects(small.transfer(), /no space for a snapshot, which needs 2\d(\.\d+)? MiB: .* has 1 MiB free/)
  await small.assertNothingLeft()
  const open: Files['open'] = (path, how) =>
    how.mode === 'create' ? Promise.reject(failure('ENOSPC')) : realFiles.open(path, how)
  const filling = connect(t, { receiverFiles: { ...realFiles, open } })
  await assert.rejects(filling.transfer(), /failed to receive the snapshot at index \d+: the disk of .* is full/)
  await filling.assertNothingLeft()
})

test('a receiver abandons the files before its disk is full, if another program has taken the space', async (t) => {
  const free = [1 << 30]
  const link = connect(t, { receiverFiles: { ...realFiles, freeBytes: async () => free.pop() ?? 1 << 20 } })
  await assert.rejects(link.transfer(), /no space for a snapshot: the disk of .* has 1 MiB free/)
  await link.assertNothingLeft()
})

test('a receiver rejects rows that would only just fit, because they also pass through the log', async (t) => {
  const link = connect(t, { receiverFiles: withFreeBytes(engine.sizes().totalBytes + (1 << 20)) })
  await assert.rejects(link.transfer(), /no space for a snapshot, which needs/)
})

test('a receiver whose disk fills after the offer abandons the rows', async (t) => {
  let offerBytes: number | undefined = 1 << 30
  const freeBytes = async (): Promise<number> => {
    const bytes = offerBytes ?? 4 << 20
    offerBytes = undefined
    return bytes
  }
  const link = connect(t, { engineKind: 'memory', receiverFiles: { ...realFiles, freeBytes } })
  await assert.rejects(link.transfer(), /no space for a snapshot: the disk of .* has 4 MiB free\. Enlarge the disk/)
  await link.assertNothingLeft()
})

test('a receiver with space for the tables but not for the index checkpoint gets rows', async (t) => {
  await engine.checkpointStorage?.write([Buffer.alloc(1 << 20)])
  const withSpaceFor = (bytes: number) =>
    connect(t, { receiverFiles: withFreeBytes(engine.sizes().totalBytes + spareDiskBytes + bytes) })
  // The receiver has two copies of the checkpoint while it adopts it.
  assert.deepEqual([await withSpaceFor(2 << 20).transfer(), await withSpaceFor(3 << 20).transfer()], ['rows', 'files'])
})

test('a receiver does not report a lack of space while another snapshot occupies its disk', async () => {
  const receiver = { files: withFreeBytes(0), directory: '', engineKind: 'rocksdb', isReceiving: true } as const
  const offer = { format: fileFormat, fileBytes: 1, rowBytes: 1 }
  assert.equal(await chooseFormat(receiver, offer), 'rows')
})

const MiB = 1 << 20

async function measureTransfer(t: TestContext): Promise<number> {
  const link = connect(t)
  await link.transfer()
  return link.wire.bytes
}

test('a transfer continues its copy after each break, although the tables have been merged since', async (t) => {
  const wholeBytes = await measureTransfer(t)
  const link = connect(t, { logStart: 1 })
  await link.breakAfter(3 * MiB)
  await engine.write([{ key: spaceKey('engine', 'merged'), value: Buffer.alloc(1) }])
  await engine.compact(allKeys)
  await link.breakAfter(3 * MiB)
  assert.equal(link.pins.size, 1)
  assert.equal(await link.transfer(), 'files')
  assert.ok(link.wire.bytes < wholeBytes + 10_000, `${link.wire.bytes} bytes were sent for ${wholeBytes}`)
  assert.deepEqual([await readdir(link.directory), link.pins.size], [['state.next'], 0])
  await using received = await link.openReceived()
  assert.ok((await dumpReplicatedRows(received)).equals(await dumpReplicatedRows(engine)))
})

test('a new copy reuses the delivered tables, also after a restart of the receiver', {
  skip: fullFormOnly,
}, async (t) => {
  const wholeBytes = await measureTransfer(t)
  const link = connect(t)
  await link.breakAfter(5 * MiB)
  await link.restartReceiver()
  assert.equal(await link.transfer(), 'files')
  assert.ok(link.wire.bytes < wholeBytes + MiB, `${link.wire.bytes} bytes were sent for ${wholeBytes}`)
})

test('delivered bytes that are damaged fail one transfer, and the next starts over', async (t) => {
  const link = connect(t, { logStart: 1 })
  await link.breakAfter(5 * MiB)
  const delivered = join(link.directory, 'state.copy.delivered')
  for (const id of await readdir(delivered)) {
    await using file = await openFile(join(delivered, id), 'r+')
    await file.write('damage', (await file.stat()).size >> 1)
  }
  await assert.rejects(link.transfer(), /failed verification/)
  assert.deepEqual(await readdir(link.directory), [])
  assert.equal(await link.transfer(), 'files')
})

for (const [when, elapsedMs, freeBytes] of [
  ['after ten minutes', 600_000, 1 << 30],
  ['sooner if the disk fills', 60_000, MiB],
] as const) {
  test(`both sides delete an unfinished snapshot ${when}`, async (t) => {
    let free = 1 << 30
    const link = connect(t, { logStart: 1, receiverFiles: { ...realFiles, freeBytes: async () => free } })
    await link.breakAfter(2 * MiB)
    free = freeBytes
    link.clock.advance(elapsedMs)
    await eventually('the files are deleted', () => link.assertNothingLeft().then(() => true))
    assert.equal(link.pins.size, 0)
  })
}

test('a busy receiver gets no bytes, and one that the log reaches is skipped once', async (t) => {
  const link = connect(t, { logStart: 5 })
  Object.assign(link.status, { isBusy: true, commit: 5 })
  await assert.rejects(link.transfer(), { reason: 'SnapshotBusy' })
  link.status.isBusy = false
  await assert.rejects(link.transfer(), new SnapshotNotNeeded(5))
  assert.equal(link.wire.bytes, 0)
  assert.equal(await link.transfer(), 'files')
})
