import assert from 'node:assert/strict'
import { test } from 'node:test'
import { drawFailures, failureSeconds } from './chart.ts'
import type { Experience, Outcome } from './outcome.ts'

function outcome(endpoints: readonly number[], service: readonly number[]): Outcome {
  const startMs = 1_000_000
  const experience = (seconds: readonly number[]): Experience => ({
    requests: [
      { kind: 'get', startMs, durationMs: 1 },
      ...seconds.map(
        (at) => ({ kind: 'put', startMs: startMs + 1000 * at, durationMs: 5000, error: 'timeout' }) as const,
      ),
    ],
    lostLease: false,
    appliedTwice: 0,
    watchGaps: 0,
    silentWatches: [],
  })
  const clients = { endpoints: experience(endpoints), service: experience(service), others: [] }
  return { ...clients, startMs, endMs: startMs + 40_000, replacedMs: undefined, dropsMs: [] }
}

test('failed requests are placed at their start, in order', () => {
  assert.deepEqual(failureSeconds(outcome([10, 2, -0.5], []), 'endpoints'), [-0.5, 2, 10])
})

test('each line has its total in a label of its own, also without any failure', () => {
  const image = drawFailures('title', { Keelson: outcome([], []), etcd: outcome([1, 2], [1, 2, 39]) })
  const labels = [...image.matchAll(/y="(\d+)" fill="#\w+">(.*?)</g)]
  assert.deepEqual(
    labels.map(([, , text]) => text),
    [
      'Keelson, all endpoints: 0',
      'Keelson, behind a Service: 0',
      'etcd, all endpoints: 2',
      'etcd, behind a Service: 3',
    ],
  )
  assert.equal(new Set(labels.map(([, y]) => y)).size, 4)
  assert.doesNotMatch(image, /NaN|Infinity/)
})
