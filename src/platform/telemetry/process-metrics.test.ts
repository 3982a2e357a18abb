import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Registry } from 'prom-client'
import { pollUntil } from '../../../test/support/eventually.ts'
import { parseMetricSamples } from '../../../test/support/metrics-session.ts'
import { registerProcessMetrics } from './process-metrics.ts'

test("the event loop lag excludes the sampling interval, so an idle process is below the alert's threshold", async () => {
  const registry = new Registry()
  registerProcessMetrics(registry)
  const isLow = async (): Promise<boolean> => {
    const samples = parseMetricSamples(await registry.metrics())
    const lags = ['min', 'max', 'mean', 'p50', 'p90', 'p99'].map((name) =>
      samples.get(`nodejs_eventloop_lag_${name}_seconds`),
    )
    assert.ok(!lags.includes(undefined))
    // The mean is NaN until there is a sample.
    return lags.every((seconds = Number.NaN) => seconds >= 0 && seconds < 0.05)
  }
  await pollUntil('a scrape shows a low lag', isLow, { intervalMs: 300 })
})
