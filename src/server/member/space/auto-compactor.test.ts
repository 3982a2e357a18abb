import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as eventLoopTurn } from 'node:timers/promises'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { RequestError } from '../../../rules/errors.ts'
import { type AutoCompaction, AutoCompactor } from './auto-compactor.ts'

const minuteMs = 60_000

/** Creates a compactor on the leader, for a store that writes one revision per minute. */
function setUp(policy: AutoCompaction, answer?: RequestError, limit = () => Number.POSITIVE_INFINITY) {
  const clock = new SimulatedClock()
  const asked: { readonly minute: number; readonly revision: number }[] = []
  const compactor = new AutoCompactor({
    policy,
    limit,
    files: new SimulatedDisk(1).start(),
    directory: '/',
    clock,
    logger: silentLogger,
    revision: () => 1 + Math.floor(clock.monotonicMs() / minuteMs),
    compact: (to, finish) => {
      asked.push({ minute: clock.monotonicMs() / minuteMs, revision: to })
      finish(answer)
    },
  })
  compactor.start()
  compactor.onLeader(true)
  return { clock, asked, compactor }
}

test('periodic mode compacts after one period and then hourly, to the revision sampled about a period ago', () => {
  const { clock, asked } = setUp({ mode: 'periodic', periodMs: 60 * minuteMs })
  clock.advance(59 * minuteMs)
  assert.deepEqual(asked, [])
  clock.advance(181 * minuteMs)
  assert.deepEqual(asked, [
    { minute: 60, revision: 1 },
    { minute: 120, revision: 61 },
    { minute: 180, revision: 121 },
    { minute: 240, revision: 181 },
  ])
})

test('a period of many hours is still compacted every hour', () => {
  const { clock, asked } = setUp({ mode: 'periodic', periodMs: 5 * 60 * minuteMs })
  clock.advance(299 * minuteMs)
  assert.equal(asked.length, 0)
  clock.advance(181 * minuteMs)
  assert.deepEqual(
    asked.map(({ minute }) => minute),
    [300, 360, 420, 480],
  )
  for (const { minute, revision } of asked.slice(1)) assert.equal(minute - (revision - 1), 300)
})

test('compaction stops at the limit, and continues once the limit is lifted', () => {
  let limit = 20
  const { clock, asked } = setUp({ mode: 'periodic', periodMs: 60 * minuteMs }, undefined, () => limit)
  clock.advance(200 * minuteMs)
  limit = Number.POSITIVE_INFINITY
  clock.advance(6 * minuteMs)
  assert.deepEqual(
    asked.map(({ revision }) => revision),
    [1, 20, 145],
  )
})

test('a failed compaction is retried at the next sample', () => {
  const { clock, asked } = setUp({ mode: 'periodic', periodMs: 60 * minuteMs }, new RequestError('Timeout'))
  clock.advance(72 * minuteMs)
  assert.deepEqual(
    asked.map(({ minute }) => minute),
    [60, 66, 72],
  )
})

test('revision mode keeps the configured number of revisions and checks every five minutes', () => {
  const { clock, asked } = setUp({ mode: 'revision', revisions: 100 })
  clock.advance(100 * minuteMs)
  assert.deepEqual(asked, [{ minute: 100, revision: 1 }])
  clock.advance(10 * minuteMs)
  assert.deepEqual(asked.slice(1), [
    { minute: 105, revision: 6 },
    { minute: 110, revision: 11 },
  ])
})

test('a follower samples but does not compact, so a leader change does not delay compaction', () => {
  const { clock, asked, compactor } = setUp({ mode: 'periodic', periodMs: 60 * minuteMs })
  compactor.onLeader(false)
  clock.advance(600 * minuteMs)
  assert.deepEqual(asked, [])
  compactor.onLeader(true)
  clock.advance(6 * minuteMs)
  assert.deepEqual(asked, [{ minute: 606, revision: 547 }])
})

test('an already compacted revision counts as success, and other failures are retried', () => {
  const done = setUp({ mode: 'revision', revisions: 1 }, new RequestError('Compacted'))
  done.clock.advance(5 * minuteMs)
  assert.equal(done.asked.length, 1)
  const failing = setUp({ mode: 'revision', revisions: 1 }, new RequestError('Timeout'))
  failing.clock.advance(10 * minuteMs)
  assert.equal(failing.asked.length, 2)
})

test('nothing is compacted when auto-compaction is off', () => {
  const { clock, asked } = setUp({ mode: 'off' })
  clock.advance(10_000 * minuteMs)
  assert.deepEqual(asked, [])
})

/** A leader with a retention of an hour that writes one revision per minute. Its wall clock jumps at each start. */
function setUpRestarts() {
  const files = new SimulatedDisk(1).start()
  const store = { revision: 1 }
  /** The minutes of history that each compaction has kept. */
  const kept: number[] = []
  const run = async (minutes: number, { crashes = false } = {}): Promise<void> => {
    const clock = new SimulatedClock({ wallMs: store.revision * 1e9 })
    const compactor = new AutoCompactor({
      policy: { mode: 'periodic', periodMs: 60 * minuteMs },
      files,
      directory: '/',
      clock,
      logger: silentLogger,
      revision: () => store.revision,
      compact: (to, finish) => {
        kept.push(store.revision - to)
        finish(undefined)
      },
    })
    compactor.start()
    compactor.onLeader(true)
    for (let i = 0; i < minutes; i++) {
      await eventLoopTurn()
      store.revision++
      clock.advance(minuteMs)
    }
    compactor.stop()
    await (crashes ? eventLoopTurn() : compactor.close())
  }
  return { files, store, kept, run }
}

for (const { minutes, crashes } of [
  { minutes: 20, crashes: false },
  { minutes: 20, crashes: true },
  { minutes: 3, crashes: false },
]) {
  test(`a member that ${crashes ? 'crashes' : 'stops'} every ${minutes} minutes keeps an hour of history`, async () => {
    const { store, kept, run } = setUpRestarts()
    while (store.revision < 200) await run(minutes, { crashes })
    assert.ok(kept.length >= 2 && kept.every((age) => age >= 60 && age < 80), String(kept))
  })
}

test('samples of revisions that the store has lost do not apply to new writes', async () => {
  const { store, kept, run } = setUpRestarts()
  store.revision = 10
  await run(30)
  store.revision = 1
  await run(30)
  assert.deepEqual(kept, [30])
})

test('damaged samples only delay the compaction', async () => {
  const { files, kept, run } = setUpRestarts()
  await run(30)
  const text = String(await files.readFile('/revision.samples'))
  await replaceFile(files, '/revision.samples', text.replace('[[1', '[[9'))
  await run(60)
  assert.deepEqual(kept, [60])
})
