/** Real members in this process. `test/e2e/recovery/read-errors.test.ts` fails RocksDB's own reads. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readdir, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { describe, test } from 'node:test'
import { flipBit } from '../../../../test/support/flip-bit.ts'
import { startHosts, until } from '../../../../test/support/host-cluster.ts'
import { keysOf } from '../../../../test/support/starts/member-on-disk.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { LogDiverged } from '../../../consensus/raft/divergence.ts'
import { realClock } from '../../../platform/io/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { readError } from '../../../storage/engine/damage.ts'
import { UnexplainedFailure } from '../../../storage/engine/storage-error.ts'
import type { VerifyFiles } from '../scrub/verify-files.ts'
import { findUnreadable } from './read-error.ts'

/** Nothing may depend on the text. */
const unreadable = readError('/state', 'the volume is away')

function failingDevice() {
  const device = { isFailing: true, opened: [] as string[] }
  const open: Files['open'] = (path, how) => {
    device.opened.push(basename(path))
    return device.isFailing ? Promise.reject(Object.assign(new Error(), { code: 'EIO' })) : realFiles.open(path, how)
  }
  return Object.assign(device, { deviceReader: { ...realFiles, open } })
}

/** Fails the reads of whole files, by which a member opens its log and its markers. */
function failingVolume() {
  const volume = { isFailing: true }
  const error = Object.assign(new Error('EIO'), { code: 'EIO', syscall: 'read' })
  const readFile: Files['readFile'] = (path) => (volume.isFailing ? Promise.reject(error) : realFiles.readFile(path))
  return Object.assign(volume, { files: { ...realFiles, readFile } })
}

const waitsForLog = 'waiting for the Raft log'

test('a check starts with the file that failed last, and never opens the lock file', async (t) => {
  const directory = testDirectory(t)
  for (const name of ['1.sst', '2.sst', 'LOCK']) await writeFile(join(directory, name), name === 'LOCK' ? '' : 'x')
  const device = failingDevice()
  const disk = { files: realFiles, deviceReader: device.deviceReader }
  assert.equal(await findUnreadable(disk, directory, '2.sst'), '2.sst')
  device.isFailing = false
  assert.equal(await findUnreadable(disk, directory, 'deleted.sst'), undefined)
  assert.deepEqual(device.opened.toSorted(), ['1.sst', '2.sst', '2.sst'])
})

describe('after a read error', { concurrency: true }, () => {
  test('a halted member that the quorum needs resumes once its files are readable, and a serving one stays open', async () => {
    await using cluster = await startHosts(['a', 'b'], { autoRepair: false })
    const { a, b } = cluster
    const device = failingDevice()
    await b.stop()
    await b.start({ deviceReader: device.deviceReader })
    const { member } = a.host
    member.machine.engine.damage.report(unreadable)
    b.halt(unreadable)
    await until('b has tried its files', () => device.opened.length > 0)
    await a.put('meanwhile')
    assert.equal(b.host.condition.current, 'halted')
    device.isFailing = false
    for (const each of [a, b]) await each.becomes('healthy')
    assert.ok(a.host.member === member)
    assert.deepEqual(await keysOf(b.host), await keysOf(a.host))
    await until('the markers are gone', () => ![a, b].some((each) => existsSync(each.path('state/DAMAGED'))))
    member.machine.engine.damage.report(unreadable)
    assert.equal(a.host.condition.current, 'damaged')
  })

  test('the only member resumes, although a scrub has met the error in the log that it has yet to apply', async () => {
    await using cluster = await startHosts(['a'])
    const { a } = cluster
    let isUnreadable = true
    const verifyFiles: VerifyFiles = async function* ({ files }) {
      for (const file of files) yield { file, fault: isUnreadable ? 'EIO' : undefined, isUnreadable }
    }
    await a.stop()
    await a.start({ verifyFiles })
    const { machine, background } = a.host.member
    machine.apply = () => Promise.reject(unreadable)
    const writing = a.put('halts')
    await a.becomes('haltedAlone')
    assert.equal(await background.scrubber.prepareLogsForReopen(), false)
    isUnreadable = false
    await writing
  })

  test('a member whose files are readable but wrong stays damaged', async () => {
    await using cluster = await startHosts(['a'], { storageEngine: 'rocksdb' })
    const { a } = cluster
    await a.host.maintenance.defragment()
    for (const name of await readdir(a.path('state')))
      if (name.endsWith('.sst')) await flipBit(a.path('state', name), 20)
    a.host.member.machine.engine.damage.report(unreadable)
    await until('the files are checked', () => a.host.condition.facts.damage?.mayPass !== true)
    assert.match(a.host.repairStatus.damage, /is damaged: \d+\.sst/)
  })

  test('a member waits for its log in a start and in a reopen, and can be stopped meanwhile', async () => {
    await using cluster = await startHosts(['a'])
    const { a } = cluster
    const volume = failingVolume()
    const failReopen = async (): Promise<void> => {
      volume.isFailing = true
      a.halt(unreadable)
      await until('a waits', () => a.host.condition.is('stateless'))
    }
    await a.stop()
    const starting = a.start({ files: volume.files })
    await a.logs(waitsForLog)
    volume.isFailing = false
    await starting
    await failReopen()
    volume.isFailing = false
    await a.becomes('healthy')
    assert.deepEqual(await keysOf(a.host), ['k=v@2'])
    await failReopen()
    await a.stop()
    assert.equal(a.failure, undefined)
  })

  test('a verdict that was unreadable together with the log still counts', async () => {
    await using cluster = await startHosts(['a'])
    const { a } = cluster
    const volume = failingVolume()
    await a.host.recordFailure(new LogDiverged(7, 2, 3))
    await a.stop()
    const rejected = assert.rejects(a.spawn({ files: volume.files }), { name: 'HistoryDiverged' })
    await a.logs(waitsForLog)
    volume.isFailing = false
    await rejected
  })

  test('a pod gives up on its log only once it can be replaced', async () => {
    await using cluster = await startHosts(['a'])
    const { a } = cluster
    await a.stop()
    const responses = [false, true]
    const clock = { ...realClock, monotonicMs: () => (a.log.includes(waitsForLog) ? 60_000 : 0) }
    const start = { files: failingVolume().files, clock, canBeReplaced: async () => responses.shift() === true }
    await assert.rejects(a.spawn(start), { name: 'WalCorruptError' })
    assert.deepEqual(responses, [])
  })

  test('one of several voters reopens if only a merge has met the error, but exits if merges keep failing', async () => {
    await using cluster = await startHosts(['a', 'b'])
    const { b } = cluster
    const failure = new UnexplainedFailure('/state', 'a merge failed')
    for (let i = 0; i < 3; i++) {
      b.halt(failure)
      await b.becomes('healthy')
      await b.put('after')
    }
    b.halt(failure)
    await until('b exits', () => b.failure === failure)
  })

  test('a member that reopens remembers its dispute', async () => {
    await using cluster = await startHosts(['a', 'b'])
    const { a, b } = cluster
    await a.stop()
    b.host.condition.report({ kind: 'disputed', reason: 'a peer differs' })
    b.halt(unreadable)
    await until('b has reopened', () => !b.host.condition.isHalted)
    assert.equal(b.host.condition.current, 'disputed')
  })

  test('a start clears the marker of a read error, also in the form of release 0.5, and keeps any other', async () => {
    await using cluster = await startHosts(['a'])
    const { a } = cluster
    for (const [marker, isKept] of [
      [{ damage: 'the volume is away', mayPass: true }, false],
      [{ damage: 'While pread: Input/output error' }, false],
      [{ damage: 'the state in /I/O error is damaged', mayPass: false }, true],
    ] as const) {
      await a.stop()
      await writeFile(a.path('state/DAMAGED'), JSON.stringify(marker))
      await a.spawn()
      assert.equal(a.host.condition.needsRepair, isKept, marker.damage)
    }
  })
})
