import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replicaStatuses } from '../../../../test/support/fixtures/replica-status.ts'
import { createMetrics } from '../../../platform/telemetry/metrics.ts'
import { refreshReplicaMetrics } from './replica-metrics.ts'

test('the series follow the phase and the leadership, and an ordinary cluster has none', async () => {
  const metrics = createMetrics({ process: false })
  const scrape = async (name: keyof typeof replicaStatuses, isLeader = true): Promise<string[]> => {
    refreshReplicaMetrics(metrics, replicaStatuses[name], isLeader)
    return (await metrics.render()).match(/(?<=^keelson_replica_).*/gm) ?? []
  }
  assert.deepEqual(await scrape('lagging'), [
    'phase_info{phase="following"} 1',
    'remote_up_count{remote="source"} 1',
    'lag_seconds{remote="source"} 12.5',
    'lag_revisions_count{remote="source"} 4000',
    'source_clients_count{kind="watch_streams"} 0',
    'source_clients_count{kind="keep_alive_streams"} 0',
    'source_clients_count{kind="ranges"} 0',
  ])
  assert.deepEqual(await scrape('diverged', false), ['phase_info{phase="diverged"} 1'])
  assert.doesNotMatch((await scrape('uncounted')).join(), /source_clients/)
  assert.ok((await scrape('disconnected')).includes('remote_up_count{remote="source"} 0'))
  assert.ok((await scrape('formerSourceWritten')).includes('lost_revisions_count{remote="former_source"} 3'))
  assert.deepEqual(await scrape('waitingForTarget'), [
    'phase_info{phase="feeding"} 1',
    'remote_up_count{remote="target"} 0',
  ])
  assert.ok((await scrape('feeding')).includes('lag_revisions_count{remote="target"} 3'))
  assert.deepEqual(await scrape('ordinary'), [])
})
