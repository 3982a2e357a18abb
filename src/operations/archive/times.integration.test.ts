/** A restore by time returns the state of that time or fails. The tests drive a `ChainWriter` with a manual clock. */
import assert from 'node:assert/strict'
import { after, type TestContext, test } from 'node:test'
import { commitBase, fingerprintArchive, openArchive } from '../../../test/support/archive.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { keyRange } from '../../base/bytes.ts'
import { Event } from '../../generated/mvccpb/kv.ts'
import { TestServer } from '../../testing/index.ts'
import type { Archive } from './archive.ts'
import { saveBase } from './base.ts'
import { listBlindSpots } from './blind-spots.ts'
import { listExtents } from './chain.ts'
import { ChainWriter, storeSegment } from './chain-writer.ts'
import { readChangeLog } from './change-log.ts'
import type { RestorePoint } from './choose-generation.ts'
import { Replay, type ReplayOptions } from './replay.ts'
import { compressRecords, encodeRecord, encodeSegment } from './segment.ts'

const server = await TestServer.start()
after(() => server.stop())
await server.client().auth.addUser('former-employee', undefined)

const startMs = Date.UTC(2030, 0)
const hourSeconds = 3600
/** The true time, `seconds` after the start. */
const at = (seconds: number) => ({ timeMs: startMs + seconds * 1000 })

function putEvent(revision: number): Event {
  return Event.create({ kv: { key: `k${revision}`, createRevision: revision, modRevision: revision, version: 1 } })
}

class Recording {
  seconds = 0
  /** The error of the system clock. */
  stepSeconds = 0
  readonly archive: Archive
  readonly #clock = {
    monotonicMs: () => this.seconds * 1000,
    wallMs: () => at(this.seconds + this.stepSeconds).timeMs,
  }
  #writer!: ChainWriter

  constructor(archive: Archive) {
    this.archive = archive
  }

  static async start(t: TestContext): Promise<Recording> {
    const recording = new Recording(await openArchive(testDirectory(t)))
    await recording.beginGeneration(1)
    return recording
  }

  async beginGeneration(id: number): Promise<void> {
    const { archive } = this
    const base = await saveBase(
      { archive, client: server.client(), clock: this.#clock },
      id,
      AbortSignal.timeout(120_000),
    )
    this.#writer = new ChainWriter(archive, await commitBase(archive, base), this.#clock)
  }

  /** Lets time pass, with a poll each second that confirms `scope`, and stores a segment. */
  async pass(seconds: number, scope: 'all' | 'keys' | 'nothing' = 'all'): Promise<void> {
    for (const end = this.seconds + seconds; this.seconds < end;) {
      this.seconds++
      if (scope !== 'nothing') this.#writer.confirm(scope, this.seconds * 1000)
    }
    this.#writer.cutSegment()
    await this.#writer.flush()
  }

  put(): void {
    const revision = this.#writer.position.revision + 1
    this.#writer.add({ events: [putEvent(revision)] }, { ...this.#writer.position, revision })
  }

  deleteUsers(): void {
    this.#writer.add({ state: { auth: { authUsers: [] } } }, this.#writer.position)
  }

  async restart(): Promise<void> {
    const { generation: id, number } = this.#writer.stored
    const last = await this.archive.readSegment({ id, segments: [number] }, number)
    this.#writer = new ChainWriter(this.archive, last, this.#clock)
  }

  async revisionAt(seconds: number): Promise<number> {
    return (await fingerprintArchive(this.archive, at(seconds))).revision
  }

  /** As `kind from-to` in seconds, then the revisions. */
  async blindSpots(): Promise<string[]> {
    const { spots } = await listBlindSpots(this.archive, (await listExtents(this.archive)).extents)
    return spots.map(
      ({ kind, fromMs, toMs, fromRevision, toRevision }) =>
        `${kind} ${(fromMs - startMs) / 1000}-${(toMs - startMs) / 1000} ${fromRevision}-${toRevision}`,
    )
  }

  async log(since: RestorePoint, until: RestorePoint = {}): Promise<string[]> {
    const lines: string[] = []
    for await (const entry of readChangeLog(this.archive, { range: keyRange('k', 'l'), since, until })) {
      if ('changes' in entry) lines.push(...entry.changes.map((each) => (each.isTimeUncertain ? '~' : '') + each.key))
      else lines.push(Object.keys(entry).join())
    }
    return lines
  }
}

test('a period without polls is an outage only if a change arrives after it', async (t) => {
  const recording = await Recording.start(t)
  await recording.pass(10)
  recording.put()
  await recording.pass(20, 'nothing')
  await assert.rejects(recording.revisionAt(20), /does not cover/, 'the archiver may yet find a change')
  await recording.pass(10)
  assert.equal(await recording.revisionAt(20), 2)
  for (let outage = 0; outage < 2; outage++) {
    await recording.pass(10, 'nothing')
    recording.put()
    await recording.pass(10, 'nothing')
    recording.put()
    await recording.pass(5)
    await recording.pass(5)
  }
  await assert.rejects(recording.revisionAt(45), /disconnected or behind .* give a revision from 2 to/)
  await assert.rejects(recording.revisionAt(55), /give a revision from 2 to 4/)
  assert.deepEqual([await recording.revisionAt(41), await recording.revisionAt(60)], [2, 4])
  assert.deepEqual(await recording.blindSpots(), ['outage 42-60 2-4', 'outage 72-90 4-6'])
  assert.deepEqual(await recording.log(at(5), { revision: 4 }), ['k2', '~k3', '~k4'])
  assert.deepEqual(await recording.log(at(55), at(85)), ['~k4', '~k5'])
})

test('a restore by time reports the time until which it has every change', async (t) => {
  const recording = await Recording.start(t)
  await recording.pass(10)
  await recording.pass(1, 'nothing')
  recording.put()
  await recording.pass(9)
  await recording.pass(10, 'keys')
  recording.put()
  await recording.pass(10)
  await recording.pass(10, 'nothing')
  recording.put()
  await recording.pass(10)
  for (const [point, seconds, why] of [
    [at(9), 9, 'a later poll found no change'],
    [at(10.5), 10, 'the put that arrived at 11 was made after the poll at 10'],
    [at(27), 27, 'the put that arrived at 30 was not late'],
    [at(29), 28, 'that put may have taken two seconds'],
    [at(41), 40, 'the put that arrived at 50 was late'],
    [{}, 60, 'the last poll'],
  ] as const) {
    await using replay = await Replay.open(recording.archive, point)
    for await (const _ of replay.changes(''));
    assert.equal(replay.reached.completeUntilMs, at(seconds).timeMs, why)
  }
})

test('a deleted user is not restored for a point during the download of the users', async (t) => {
  const recording = await Recording.start(t)
  await recording.pass(10)
  for (let count = 0; count < 3; count++) {
    await recording.pass(5, 'keys')
    recording.put()
  }
  await recording.pass(0)
  await using unconfirmed = await Replay.open(recording.archive, {})
  for await (const _ of unconfirmed.changes(''));
  assert.equal(unconfirmed.lastPollMs, at(10).timeMs, 'the newest state has users of an earlier time')
  recording.deleteUsers()
  await recording.pass(10)
  const usersAt = async (point: ReplayOptions) => (await fingerprintArchive(recording.archive, point)).users
  await assert.rejects(usersAt(at(17)), /is unknown/)
  await assert.rejects(usersAt({ revision: 2 }), /users and roles at revision 2 are unknown.* give revision 4 or later/)
  assert.deepEqual(await usersAt({ revision: 2, keysOnly: true }), ['former-employee'])
  assert.deepEqual(await usersAt(at(10)), ['former-employee'])
  assert.deepEqual([await usersAt({ revision: 4 }), await usersAt(at(26))], [[], []])
})

for (const stepSeconds of [hourSeconds, -hourSeconds, 5, -5]) {
  test(`a clock that is off by ${stepSeconds} s for a moment changes no time`, async (t) => {
    const recording = await Recording.start(t)
    for (const error of [0, stepSeconds, 0]) {
      recording.stepSeconds = error
      await recording.pass(5)
      recording.put()
      await recording.pass(5)
    }
    for (const [seconds, revision] of [
      [4, 1],
      [14, 2],
      [16, 3],
      [24, 3],
      [26, 4],
    ] as const)
      assert.equal(await recording.revisionAt(seconds), revision)
  })

  test(`after a lasting step of ${stepSeconds} s, the generation is restored only by revision`, async (t) => {
    const recording = await Recording.start(t)
    await recording.pass(10)
    recording.put()
    recording.stepSeconds = stepSeconds
    await recording.pass(10)
    await recording.restart()
    await recording.pass(10)
    await recording.beginGeneration(2)
    await recording.pass(100)
    for (const seconds of [8, 15, 15 + stepSeconds])
      await assert.rejects(
        recording.revisionAt(seconds),
        /ambiguous, because the archiver's clock was set (back|forward)/,
      )
    assert.equal((await fingerprintArchive(recording.archive, { revision: 2 })).revision, 2)
    assert.equal(await recording.revisionAt(100 + stepSeconds), 1)
    assert.equal((await recording.blindSpots())[0], 'clock step 0-30 1-2')
    assert.deepEqual(await recording.log({}), ['~k2', 'gap'])
  })
}

test('a clock that is set back while the archiver is stopped is detected', async (t) => {
  const recording = await Recording.start(t)
  await recording.pass(100)
  recording.stepSeconds = -50
  await recording.restart()
  await recording.pass(5)
  await assert.rejects(recording.revisionAt(70), /clock was set back by 50 s/)
})

test('an outage in the segments of release 0.2 is rejected', async (t) => {
  const recording = await Recording.start(t)
  const { archive } = recording
  const { header, digest } = await archive.readSegment({ id: 1, segments: [0] }, 0)
  const { confirmed: _, ...released } = header
  const records = [
    { state: { outageUntilRevision: 3 }, ...at(10) },
    { events: [putEvent(2)], ...at(30) },
    { events: [putEvent(3)], ...at(40) },
  ]
  const next = { ...released, number: 1, previous: digest, revision: 3, ...at(50) }
  await storeSegment(archive, await encodeSegment(next, await compressRecords(records.map(encodeRecord))))
  for (const seconds of [20, 35]) await assert.rejects(recording.revisionAt(seconds), /give a revision from 1 to 3/)
  assert.deepEqual([await recording.revisionAt(11), await recording.revisionAt(45)], [1, 3])
})
