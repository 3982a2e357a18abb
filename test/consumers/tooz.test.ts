/**
 * OpenStack's coordination library, tooz, with its etcd3gw driver (the JSON gateway). The assertions are in `tooz_job.py`.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { startCluster } from '../support/cluster.ts'
import { ConsumerProcess, killLeader } from '../support/consumer-process.ts'
import { installations } from '../support/external-programs.ts'

const { tooz } = installations
const script = fileURLToPath(new URL('tooz_job.py', import.meta.url))

test('tooz keeps its locks, groups and watches when the leader is killed', tooz.testOptions, async () => {
  await using cluster = await startCluster()
  // etcd3gw takes a single endpoint, so it has to be a member that survives.
  const [follower = assert.fail('no follower')] = await cluster.followers()
  await using job = new ConsumerProcess(tooz.program('python'), [script, follower.endpoint])
  await job.until('tooz holds its locks', () => /^ready$/m.test(job.output))
  await killLeader(cluster, follower)
  job.writeLine('continue')
  await job.until('tooz finishes', () => /^done$/m.test(job.output))
})
