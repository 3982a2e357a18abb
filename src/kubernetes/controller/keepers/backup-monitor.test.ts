import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { formatRetentionReport } from '../../../operations/retention/report.ts'
import { controllerMetricTable } from '../../../platform/telemetry/controller-table.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { createMetricSet } from '../../../platform/telemetry/metrics.ts'
import type { KubeBackupPod, KubeCronJob, KubeSet } from '../model/kube.ts'
import { metadataKeys } from '../model/membership-map.ts'
import { BackupMonitor } from './backup-monitor.ts'

const podOf = (finishedMs: number, notContinued = 0, replaced = 0): KubeBackupPod => ({
  name: `backup-${finishedMs}`,
  phase: 'Succeeded',
  createdMs: finishedMs,
  finishedMs,
  message: formatRetentionReport({ notContinued, replaced, example: 'old.db', reason: 'it differs' }),
})

const cronJobOf = (lastSuccessMs?: number, lastScheduleMs?: number, isActive = false): KubeCronJob => ({
  createdMs: 1000,
  schedule: '@hourly',
  isSuspended: false,
  isActive,
  lastScheduleMs,
  lastSuccessMs,
})

function startMonitor(t: TestContext) {
  const clock = new SimulatedClock()
  const { cells: metrics, render } = createMetricSet(controllerMetricTable)
  const world = {
    events: [] as string[],
    annotations: { [metadataKeys.backupCronJob]: 'k-backup' } as KubeSet['annotations'],
    pods: [] as KubeBackupPod[] | Error,
    cronJob: undefined as KubeCronJob | 'forbidden' | undefined,
    isLeading: true,
  }
  const stop = new AbortController()
  const running = new BackupMonitor({
    kube: {
      cached: () => ({ set: { annotations: world.annotations } as KubeSet, pods: [], claims: [], synced: true }),
      listBackupPods: async () => (world.pods instanceof Error ? Promise.reject(world.pods) : world.pods),
      readCronJob: async () => world.cronJob,
      postEvent: ({ type, reason, message }) => void world.events.push(`${type} ${reason} ${message}`),
    },
    clock,
    logger: silentLogger,
    isLeading: () => world.isLeading,
    metrics,
  }).run(stop.signal)
  t.after(() => {
    stop.abort()
    return running
  })
  /** Returns the CronJob's metrics after the next check, by the first word of their names. */
  const check = async (changes: Partial<typeof world>): Promise<Record<string, number>> => {
    await setImmediate()
    Object.assign(world, changes)
    clock.advance(30_000)
    await setImmediate()
    const series = (await render()).matchAll(/^keelson_controller_backup_([a-z]+)\w*\{cronjob="k-backup"\} (\S+)$/gm)
    return Object.fromEntries([...series].map(([, name, value]) => [name, Number(value)]))
  }
  return { events: world.events, metrics, check }
}

test("the leader reports the newest backup's result once, and outlasts a failure of the API server", async (t) => {
  const { events, metrics, check } = startMonitor(t)
  const poll = async (pods: KubeBackupPod[] | Error, isLeading = true) => {
    await check({ pods, isLeading })
    return { count: metrics.backupsNotContinued.value, events: events.length }
  }
  const first = [podOf(1, 0), podOf(2, 5), { ...podOf(3, 0), message: '' }, { ...podOf(3, 0), phase: 'Failed' }]
  assert.deepEqual(await poll(first, false), { count: 0, events: 0 })
  for (const listed of [first, new Error('unavailable'), first])
    assert.deepEqual(await poll(listed), { count: 5, events: 1 })
  assert.match(events.join(), /^Warning BackupsNotContinued .* 5 of the .* backup-2 kept old.db, because it differs$/)
  for (const listed of [[podOf(4, 0), ...first], first]) assert.deepEqual(await poll(listed), { count: 0, events: 1 })
  assert.deepEqual(await poll([podOf(5, 1)]), { count: 1, events: 2 })
  assert.deepEqual(await poll([]), { count: 0, events: 2 })
  assert.deepEqual(await poll([podOf(6, 3, 3)]), { count: 0, events: 3 }, 'a restore raises no alert')
  assert.match(events.at(-1) ?? '', /^Normal .* need no action/)
})

test('a new controller learns of a success and a failure from the CronJob alone', async (t) => {
  const { check } = startMonitor(t)
  const schedule = { enabled: 1, interval: 3600 }
  assert.deepEqual(await check({ cronJob: cronJobOf() }), { ...schedule, last: 0, failing: 0 })
  assert.deepEqual(await check({ cronJob: cronJobOf(2000, 3000) }), { ...schedule, last: 2, failing: 1 })
  assert.deepEqual(await check({ cronJob: cronJobOf(2000, 4000, true) }), { ...schedule, last: 2, failing: 1 })
  const suspended = { ...cronJobOf(5000, 4000), isSuspended: true }
  assert.deepEqual(await check({ cronJob: suspended }), { enabled: 1, last: 5, failing: 0 })
  assert.deepEqual(await check({ isLeading: false }), {})
  assert.deepEqual(await check({ isLeading: true, annotations: {} }), {})
})

test('a Job that retries has not failed, but a Job that the next one has followed has', async (t) => {
  const { check } = startMonitor(t)
  const pods = [{ ...podOf(3000), phase: 'Failed' }]
  assert.equal((await check({ cronJob: cronJobOf(2000, 3000, true), pods }))['failing'], 0)
  assert.equal((await check({ cronJob: cronJobOf(2000, 4000, true), pods: [] }))['failing'], 1)
})

test('without the permission to read the CronJob, the pods give the results, which outlast them', async (t) => {
  const { check } = startMonitor(t)
  const pods = [podOf(2000), { ...podOf(3000), phase: 'Failed' }]
  const retrying = [...pods, { ...podOf(4000), phase: 'Running' }]
  assert.deepEqual(await check({ cronJob: 'forbidden', pods: retrying }), { last: 2, failing: 0 })
  for (const listed of [pods, []]) assert.deepEqual(await check({ pods: listed }), { last: 2, failing: 1 })
  assert.deepEqual(await check({ pods: [podOf(5000)] }), { last: 5, failing: 0 })
})
