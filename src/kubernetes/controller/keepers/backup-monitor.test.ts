import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { formatRetentionReport } from '../../../operations/retention/report.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import type { KubeBackupPod } from '../model/kube.ts'
import { BackupMonitor } from './backup-monitor.ts'

const podOf = (finishedMs: number, notContinued: number, replaced = 0): KubeBackupPod => ({
  name: `backup-${finishedMs}`,
  finishedMs,
  message: formatRetentionReport({ notContinued, replaced, example: 'old.db', reason: 'it differs' }),
})

test("the leader reports the newest backup's result once, and outlasts a failure of the API server", async () => {
  const clock = new SimulatedClock()
  const events: string[] = []
  let pods: KubeBackupPod[] | Error = []
  let [count, isLeading] = [0, false]
  const stop = new AbortController()
  const running = new BackupMonitor({
    kube: {
      listBackupPods: async () => (pods instanceof Error ? Promise.reject(pods) : pods),
      postEvent: ({ type, reason, message }) => void events.push(`${type} ${reason} ${message}`),
    },
    clock,
    logger: silentLogger,
    isLeading: () => isLeading,
    onCount: (reported) => {
      count = reported
    },
  }).run(stop.signal)
  const poll = async (listed: KubeBackupPod[] | Error) => {
    await setImmediate()
    pods = listed
    clock.advance(30_000)
    await setImmediate()
    return { count, events: events.length }
  }
  const first = [podOf(1, 0), podOf(2, 5), { ...podOf(3, 0), message: '' }]
  assert.deepEqual(await poll(first), { count: 0, events: 0 })
  isLeading = true
  for (const listed of [first, new Error('unavailable'), first])
    assert.deepEqual(await poll(listed), { count: 5, events: 1 })
  assert.match(events.join(), /^Warning BackupsNotContinued .* 5 of the .* backup-2 kept old.db, because it differs$/)
  for (const listed of [[podOf(4, 0), ...first], first]) assert.deepEqual(await poll(listed), { count: 0, events: 1 })
  assert.deepEqual(await poll([podOf(5, 1)]), { count: 1, events: 2 })
  assert.deepEqual(await poll([]), { count: 0, events: 2 })
  assert.deepEqual(await poll([podOf(6, 3, 3)]), { count: 0, events: 3 }, 'a restore raises no alert')
  assert.match(events.at(-1) ?? '', /^Normal .* need no action/)
  stop.abort()
  await running
})
