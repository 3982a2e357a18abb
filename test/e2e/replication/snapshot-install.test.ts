/** What the clients of a follower see while it installs a snapshot. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { methods, StreamReader } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'

test('a follower stays live and keeps its watches while it installs a snapshot', async () => {
  const args = ['--snapshot-count=10', '--snapshot-catchup-entries=5', '--unsafe-no-fsync']
  await using cluster = await startCluster({ proxied: true, args })
  const [follower = assert.fail()] = await cluster.followers()
  const writer = cluster.members.find((member) => member !== follower) ?? assert.fail()
  const put = async (key: string) =>
    (await eventually('a put', () => writer.client.put(key, 'v'))).header?.revision ?? 0
  const stream = follower.client.stream(methods.watch)
  const reader = new StreamReader<WatchResponse>(stream)
  const watch = (key: string, watchId: number) =>
    stream.write({ requestUnion: { case: 'createRequest', value: { key, watchId } } })
  watch('watched', 1)
  assert.ok((await reader.next()).created)

  // The watcher has had no event since before this compaction, but has missed nothing.
  await put('other')
  await writer.client.call(methods.compact, { revision: await put('other') })
  await cluster.assertConsistent()
  cluster.isolate(follower)
  await follower.running.waitForLine(({ msg }) => msg.startsWith('lost TCP streaming connection'))
  for (let i = 0; i < 60; i++) await put('watched')
  const last = await put('watched')
  await eventually('the log is truncated', async () => {
    const leader = await cluster.leader(cluster.members.filter((member) => member !== follower))
    const page = await (await fetch(`http://${leader.endpoint}/metrics`)).text()
    return Number(/^keelson_raft_log_first_index (\d+)/m.exec(page)?.[1]) > 40 || undefined
  })

  // Discard the appends that the proxy is holding. Otherwise the follower could catch up from them without a snapshot.
  follower.proxy?.breakAll()
  cluster.heal()
  let watchId = 1
  const applied = () => follower.running.lines.some(({ msg }) => msg === 'applied database snapshot')
  const deadline = AbortSignal.timeout(120_000)
  while (!applied()) {
    assert.ok(!deadline.aborted, 'the follower installs a snapshot')
    watch('unchanged', ++watchId)
    for (const path of ['livez', 'health?serializable=true']) {
      const response = await fetch(`http://${follower.endpoint}/${path}`)
      assert.equal(response.status, 200, await response.text())
    }
  }

  const final = await put('watched')
  const revisions: number[] = []
  let created = 1
  while (revisions.at(-1) !== final || created < watchId) {
    const response = await reader.next()
    assert.ok(!response.canceled && (response.header?.raftTerm ?? 0) > 0, response.cancelReason)
    if (response.created) created++
    revisions.push(...response.events.map(({ kv }) => kv?.modRevision ?? 0))
  }
  const [first = 0] = revisions
  assert.ok(first <= last - 60)
  assert.deepEqual(
    revisions,
    Array.from({ length: final - first + 1 }, (_, i) => first + i),
  )
  stream.cancel()
})
