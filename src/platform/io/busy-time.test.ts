import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readBusyMs } from './busy-time.ts'

test('the busy time grows while the thread computes', () => {
  const beforeMs = readBusyMs()
  const cpu = process.cpuUsage()
  while (readBusyMs() < beforeMs + 20) assert.ok(process.cpuUsage(cpu).user < 2e6, 'the busy time stands still')
})
