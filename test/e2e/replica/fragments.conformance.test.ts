/** The follower's revision stream against etcd, which splits large watch responses into fragments. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client, op } from '../../../src/client/index.ts'
import { RevisionStream } from '../../../src/operations/follower/revision-stream.ts'
import { startEtcdCluster } from '../../support/etcd-cluster.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { openRemote } from '../../support/remote-cluster.ts'

test('a backlog above the message limit arrives in complete revisions', { skip: etcdMissing() }, async () => {
  await using etcd = await startEtcdCluster({ members: 1, args: ['--unsafe-no-fsync'] })
  await using client = new Client({ endpoints: etcd.urls, requestTimeoutMs: 60_000 })
  // etcd's fragments have 2 MiB, so each holds five events, and most end within a revision.
  const success = ['a', 'b', 'c'].map((key) => op.put(key, Buffer.alloc(400_000)))
  for (let i = 0; i < 10; i++) await client.kv.txn({ success })
  using remote = openRemote(etcd.urls)
  using source = await remote.openDedicated(3 << 20)
  // etcd does not fragment events that are ready before it has sent `created`. A follower then starts again, too.
  const { opened, batches } = await eventually('the first revisions arrive', async () => {
    const opened = new RevisionStream(source, { after: 1 })
    return { opened, batches: [await opened.read()] }
  })
  using stream = opened
  assert.ok(stream.isFragmented)
  while (batches.flat().length < 10) batches.push(await stream.read())
  assert.deepEqual(
    batches.flat().map(({ revision, events }) => [revision, events.length]),
    Array.from({ length: 10 }, (_, i) => [i + 2, 3]),
  )
  assert.ok(!stream.isFragmented)
  await client.kv.put('a', 'later')
  assert.equal((await stream.read())[0]?.revision, 12)
})
