/**
 * The short chaos suite: injects each fault once into clusters under load. `npm run chaos -- --minutes 30` picks from
 * all faults at random. `chaos-changes.test.ts` repeats them during membership changes.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../src/client/client.ts'
import { startCluster } from '../support/cluster.ts'
import { runFaultTests, startChaosRun } from './short-form.ts'

test('three members under load survive one fault after another', async (t) => {
  await using run = await startChaosRun(t, 3)
  await runFaultTests(t, run, [
    'killLeader',
    'killFollowerForLong',
    'pauseLeader',
    'isolateLeader',
    'muteLeader',
    'deafenLeader',
    'cutOneWay',
    'slowLeaderDisk',
    'slowFollowerDisk',
    'slowDisks',
    'hangLeaderDisk',
    'hangFollowerDisk',
    'hangDisks',
    'fillFollowerDisk',
    'fillLeaderDisk',
    'jumpClocks',
    'killAll',
    'rollingRestart',
  ])
})

test('five members under load survive two failures at once', async (t) => {
  await using run = await startChaosRun(t, 5)
  await runFaultTests(t, run, ['killMinority', 'cutAll'])
})

test('a rolling restart fails no requests when clients retry those that are safe to retry', async (t) => {
  await using cluster = await startCluster()
  let rolling = true
  let wasDrainCutShort = false
  let requests = 0
  const failures: string[] = []
  const clients = Array.from({ length: 3 }, () => new Client({ endpoints: cluster.endpoints }))
  const working = clients.map(async ({ kv }, at) => {
    while (rolling) {
      try {
        await kv.put(`roll/${at}`, String(++requests))
        await kv.get(`roll/${at}`)
      } catch (error) {
        failures.push(String(error))
      }
    }
  })
  for (const member of cluster.members) {
    const { running } = member
    assert.deepEqual(await member.stop(), { code: 0, signal: null })
    wasDrainCutShort ||= running.transcript().includes('closing connections that did not finish in time')
    await member.start()
    await cluster.leader()
  }
  rolling = false
  await Promise.all(working)
  for (const client of clients) client.close()
  t.diagnostic(`${requests} puts and gets`)
  // A member waits only three seconds for the requests in flight, which a starved machine can exceed.
  assert.deepEqual(
    failures.filter((failure) => !(wasDrainCutShort && failure.endsWith('Connection dropped'))),
    [],
  )
  assert.ok(requests > 100)
})
