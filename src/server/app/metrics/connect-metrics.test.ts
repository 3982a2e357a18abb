import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createMetrics } from '../../../platform/telemetry/metrics.ts'
import { fsyncObserver } from './connect-metrics.ts'

test("a sync that takes more than a second is logged with etcd's message and fields", () => {
  const lines: unknown[] = []
  const metrics = createMetrics({ extensive: false, process: false })
  const onFsync = fsyncObserver(metrics, { warn: (...line) => void lines.push(line) })
  for (const seconds of [0.01, 1, 1.5]) onFsync(seconds)
  assert.deepEqual(lines, [['slow fdatasync', { took: '1.500000s', 'expected-duration': '1s' }]])
})
