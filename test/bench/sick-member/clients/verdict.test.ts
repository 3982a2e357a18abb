import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defined } from '../../../../src/base/assert.ts'
import { callIntervalMs, type Experience, type Failure, type Fate, type Outcome } from './outcome.ts'
import { diskPause, timedFaults } from './situations.ts'
import { brokenRequirements, latestRuns } from './verdict.ts'

function run(seen: Partial<Experience> = {}, changes: Partial<Outcome> = {}): Outcome {
  const experience = { client: 'jetcd', connection: 'all', calls: 100, failures: [], fates: {}, ...seen } as const
  const times = { startedAt: '', healedMs: 40_000, observedMs: 50_000, relayPauseMs: 0, dropsMs: [] }
  return { server: 'build', fault: diskPause.name, seconds: 40, ...times, experiences: [experience], ...changes }
}

function failing(count: number, fromMs = 0): { failures: Failure[] } {
  const failure = (i: number): Failure => ({ kind: 'put', startMs: fromMs + i * callIntervalMs, error: 'timeout' })
  return { failures: Array.from({ length: count }, (_, i) => failure(i)) }
}

const withLock = (state: Fate['state']): Outcome => run({ fates: { lock: { state } } })

function topics(ours: Outcome | Outcome[], etcd: Outcome | Outcome[], name = diskPause.name, seconds = 40): string[] {
  const fault = timedFaults.find((known) => known.name === name)
  const situation = { fault: defined(fault, 'the fault exists'), seconds }
  return brokenRequirements(situation, [ours].flat(), [etcd].flat()).map(({ topic }) => topic)
}

test('a loss counts only if it is worse than on etcd', () => {
  assert.deepEqual(topics(withLock('lost'), withLock('kept')), ['lock'])
  assert.deepEqual(topics(withLock('blocking'), withLock('lost')), ['lock'])
  assert.deepEqual(topics(withLock('lost'), withLock('lost')), [])
  assert.deepEqual(topics(withLock('lost'), withLock('blocking')), [])
})

test('an unrequested response counts even if etcd loses the watch', () => {
  const withWatch = (state: Fate['state']): Outcome => run({ fates: { watch: { state } } })
  for (const state of ['kept', 'lost'] as const)
    assert.deepEqual(topics(withWatch('unrequested'), withWatch(state)), ['watch'])
})

test('a client may fail a fifth more calls than on etcd, plus two', () => {
  assert.deepEqual(topics(run(failing(2)), run()), [])
  assert.deepEqual(topics(run(failing(3)), run()), ['failed calls'])
  assert.deepEqual(topics(run(failing(26)), run(failing(20))), [])
  assert.deepEqual(topics(run(failing(27)), run(failing(20))), ['failed calls'])
})

test('a client recovers later if three calls fail from five seconds after its recovery on etcd', () => {
  assert.deepEqual(topics(run(failing(3, 14_500)), run(failing(20))), [])
  assert.deepEqual(topics(run(failing(3, 15_000)), run(failing(20))), ['recovery'])
})

test('only a client whose one endpoint was down is allowed a reconnection backoff', () => {
  const judge = (connection: Experience['connection'], fault: string) =>
    topics(run({ connection, ...failing(130) }), run({ connection, ...failing(80) }), fault)
  assert.deepEqual(judge('one', 'leader-killed'), [])
  assert.deepEqual(judge('service', 'leader-killed'), ['failed calls', 'recovery'])
  assert.deepEqual(judge('one', 'all-links'), ['failed calls', 'recovery'])
})

test('in a long fault of one member, a Go client with an alternative fails no late call, even if it does on etcd', () => {
  const judge = (connection: Experience['connection'], atMs: number, fault?: string, seconds?: number) => {
    const outcome = run({ client: 'go', connection, ...failing(1, atMs) }, { dropsMs: [13_000] })
    return topics(outcome, outcome, fault, seconds)
  }
  assert.deepEqual(judge('all', 9999), [])
  assert.deepEqual(judge('all', 10_000), ['late failures'])
  assert.deepEqual(judge('service', 12_999), [])
  assert.deepEqual(judge('service', 13_000), ['late failures'])
  assert.deepEqual(judge('one', 20_000), [])
  assert.deepEqual(judge('all', 20_000, 'all-links'), [])
  assert.deepEqual(judge('all', 20_000, diskPause.name, 4), [])
})

test('after a repeat, a finding stands only if both runs have it against both runs of etcd', () => {
  const lost = withLock('lost')
  const kept = withLock('kept')
  assert.deepEqual(topics([lost, lost], [kept, kept]), ['lock'])
  assert.deepEqual(topics([lost, run(failing(3))], [kept, kept]), [])
  assert.deepEqual(topics([lost, lost], [kept, lost]), [])
})

test('a new run replaces the saved runs of its server and situation, and a repeat joins it', () => {
  const old = run(failing(1))
  const first = run(failing(2))
  const repeat = run({}, { isRepeat: true })
  const unrelated = [{ server: 'etcd' }, { seconds: 4 }, { fault: 'all-links' }].map((changes) => run({}, changes))
  const latest = (...saved: Outcome[]) =>
    latestRuns([...saved, ...unrelated], 'build', { fault: diskPause, seconds: 40 })
  assert.deepEqual(latest(old, repeat, first), [first])
  assert.deepEqual(latest(old, first, repeat), [first, repeat])
  assert.deepEqual(latest(), [])
})
