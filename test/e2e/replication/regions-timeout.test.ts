import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { TestCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { enableCRaft, splitIntoRegions } from '../../support/regions.ts'

test("a write's timeout covers an election between regions", { skip: fullFormOnly }, async () => {
  const electionTimeoutMs = 4000
  await using cluster = await TestCluster.create({ args: [`--c-raft-election-timeout=${electionTimeoutMs}`] })
  enableCRaft(splitIntoRegions(cluster))
  await cluster.startAll()
  await using client = new Client({ endpoints: [cluster.member(0).endpoint], requestTimeoutMs: 60_000 })
  await Promise.all([cluster.member(1).kill(), cluster.member(2).kill()])
  const sentMs = performance.now()
  await assert.rejects(client.kv.put('a', 'b'), /request timed out|deadline exceeded/)
  // A slow machine only makes this longer.
  assert.ok(performance.now() - sentMs > 2 * electionTimeoutMs)
})
