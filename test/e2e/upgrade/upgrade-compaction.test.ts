/** Release 0.8 removes more history than this one, in two situations. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { methods, StreamReader } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import {
  assertNoAlarmWasRaised,
  countFitCompactions,
  fillReserve,
  rewrite,
  smallMemoryFlags,
} from '../../support/rewrite-load.ts'

const release = builtRelease('0.8.0')
const skip = release === undefined && missingRelease('0.8.0')

async function restart(member: ClusterMember, program: string | undefined, args: readonly string[] = []) {
  await member.stop()
  member.program = program
  await member.start(args)
}

test('the events that stay at the compact revision change no hash, next to release 0.8 or after a return to it', {
  skip,
}, async () => {
  await using cluster = await startCluster({
    members: 2,
    prepare: ({ members: [, old = assert.fail()] }) => {
      old.program = release
    },
  })
  const [current, old] = [cluster.member(0), cluster.member(1)]
  const range = { key: 'a', rangeEnd: '\0' }
  await current.client.put('a', 'old')
  const { header } = await current.client.call(methods.txn, {
    success: [
      { request: { case: 'requestDeleteRange', value: range } },
      { request: { case: 'requestPut', value: { key: 'a' } } },
    ],
  })
  const revision = header?.revision ?? 0
  await old.client.call(methods.compact, { revision, physical: true })
  await current.client.put('b', 'later')
  const assertSameHashes = async (): Promise<void> => {
    const [ours, theirs] = await Promise.all(
      [current, old].map(async ({ client }) => {
        await client.get('a')
        return (await client.call(methods.hashKv, {})).hash
      }),
    )
    assert.equal(ours, theirs)
  }
  await assertSameHashes()
  await restart(current, release)
  await assertSameHashes()
  const stream = current.client.stream(methods.watch)
  const reader = new StreamReader<WatchResponse>(stream)
  stream.write({ requestUnion: { case: 'createRequest', value: { ...range, startRevision: revision } } })
  await reader.next()
  assert.equal((await reader.next()).events.length, 3)
  stream.cancel()
  await current.client.call(methods.compact, { revision: revision + 1, physical: true })
  await assertSameHashes()
})

test('a follower of release 0.8 gets recent revisions removed only once its budget is full, and stays writable', {
  skip: fullFormOnly || skip,
}, async () => {
  const args = [...smallMemoryFlags.filter((flag) => !flag.startsWith('--memory')), '--compact-to-fit=if-new']
  await using cluster = await startCluster({ args })
  const [old = assert.fail()] = await cluster.followers()
  await restart(old, release, ['--memory-limit-bytes=128MiB'])
  const rounds = await fillReserve(old.client)
  assert.equal(countFitCompactions(cluster), 0)
  assert.equal(String(await old.client.get('/load/000000000', rounds[0])), 'v')
  await rewrite([old.client], { keys: 40_000, valueBytes: 1, keysPerWrite: 1000, writers: 4 }, 500_000)
  assert.ok(countFitCompactions(cluster) > 0)
  assertNoAlarmWasRaised(cluster)
})
