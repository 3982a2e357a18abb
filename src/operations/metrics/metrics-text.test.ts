import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MetricsText } from './metrics-text.ts'

const page = (counts: readonly number[]) =>
  new MetricsText(`# HELP took_seconds how long
# TYPE took_seconds histogram
took_seconds_bucket{le="0.001"} ${counts[0]}
took_seconds_bucket{le="0.01"} ${counts[1]}
took_seconds_bucket{le="+Inf"} ${counts[2]}
sent_total{to="a",name="say \\"hi\\""} 3
sent_total{to="b"} 4e+02
`)

test('metrics: samples are parsed with their labels and can be summed', () => {
  const metrics = page([0, 0, 0])
  assert.deepEqual(metrics.samples('sent_total')[0], { labels: { to: 'a', name: 'say "hi"' }, value: 3 })
  assert.equal(metrics.sum('sent_total'), 403)
  assert.equal(metrics.sum('nothing'), undefined)
})

/** Rounds away floating-point error. */
const rounded = (value: number | undefined) => value?.toFixed(6)

test('metrics: a quantile is interpolated within its bucket and capped at the last finite bound', () => {
  assert.equal(page([50, 100, 100]).quantile('took_seconds', 0.5), 0.001)
  assert.equal(rounded(page([50, 100, 100]).quantile('took_seconds', 0.75)), '0.005500')
  assert.equal(page([0, 0, 10]).quantile('took_seconds', 0.5), 0.01)
  assert.equal(page([0, 0, 0]).quantile('took_seconds', 0.5), undefined)
})

test('metrics: a quantile can cover only the observations since an earlier page', () => {
  const before = page([100, 100, 100])
  assert.equal(before.quantile('took_seconds', 0.5, before), undefined)
  assert.equal(rounded(page([100, 110, 110]).quantile('took_seconds', 1, before)), '0.010000')
})
