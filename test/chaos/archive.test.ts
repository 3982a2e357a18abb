/** The archiver under failures of the cluster, and of its own process. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../src/client/index.ts'
import { verifyArchive } from '../../src/operations/archive/verify.ts'
import { TestServer } from '../../src/testing/index.ts'
import {
  changeEverything,
  fingerprintArchive,
  fingerprintCluster,
  openArchive,
  startArchiver,
} from '../support/archive.ts'
import { startCluster } from '../support/cluster.ts'
import { runKeelsonctl } from '../support/run-keelsonctl.ts'
import { testDirectory } from '../support/temporary-directory.ts'
import { CrashInjector } from './sudden-end.ts'

test('every point has its hash, leases and users, while each member in turn is killed under writes', async (t) => {
  await using cluster = await startCluster()
  const archive = await openArchive(testDirectory(t))
  const running = startArchiver(archive, cluster.endpoints)
  await running.catchUp()
  const points = []
  for (const [round, victim] of cluster.members.entries()) {
    await using client = new Client({ endpoints: victim.endpoint, dialTimeoutMs: 30_000, requestTimeoutMs: 30_000 })
    const writes = Promise.allSettled(
      Array.from({ length: 500 }, (_, i) => client.kv.put(`burst${i % 50}`, 'x', { triesMax: 1 })),
    )
    await client.kv.get('burst0')
    await victim.kill()
    await victim.start()
    await writes
    await running.catchUp()
    await changeEverything(client, round)
    points.push({ timeMs: await running.markTime(), wanted: await fingerprintCluster(client) })
  }
  await running.stop()
  assert.equal(running.archiver.totals.gaps, 0)
  for (const { timeMs, wanted } of points) assert.deepEqual(await fingerprintArchive(archive, { timeMs }), wanted)
})

test('kill -9 at any file operation leaves an archive that verifies and resumes', async (t) => {
  const prepared = CrashInjector.prepare()
  if (typeof prepared === 'string') return t.skip(prepared)
  using injector = prepared
  await using server = await TestServer.start()
  const client = server.client()
  const directory = testDirectory(t)
  const archive = await openArchive(directory)
  const args = [
    'archive',
    'run',
    `--endpoints=${server.endpoint}`,
    `--to=${directory}`,
    '--every=20ms',
    '--base-every=1ms',
    '--keep=1',
  ]
  // The test of the store comes first. Then one cycle of saving a base, sealing, committing and deleting has about 35
  // operations.
  for (let change = 13; change <= 52; change++) {
    await client.kv.put('key', String(change))
    injector.before({ change, directory })
    const { status, stderr } = await runKeelsonctl(args, { env: injector.env })
    assert.equal(status, -1, stderr)
    assert.deepEqual((await verifyArchive(archive)).damage, [], `killed before operation ${change}`)
  }
  assert.ok(((await archive.list()).generations[0]?.id ?? 0) > 1, 'the runs reached the deletion of a generation')
  await using running = startArchiver(archive, server.endpoints)
  await running.catchUp()
  assert.deepEqual(await fingerprintArchive(archive, {}), await fingerprintCluster(client))
})
