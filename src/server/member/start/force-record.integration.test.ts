import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { test } from 'node:test'
import { startHosts, type TestHost, until } from '../../../../test/support/host-cluster.ts'
import { assertRecoveredAt } from '../../../../test/support/recovery-revision.ts'
import { LogDiverged } from '../../../consensus/raft/divergence.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { unbounded } from '../../../state/cluster/origin.ts'
import type { StartConfig } from './prepare-start.ts'

function elsewhere(member: TestHost) {
  const urls = [`unix://${member.path('peer')}`]
  return { advertisePeerUrls: urls, listenPeerUrls: urls }
}

/** Returns the number of members after the restart. */
async function restart(member: TestHost, forceNewCluster: StartConfig['forceNewCluster']): Promise<number> {
  await member.stop()
  await member.start({ config: { forceNewCluster } })
  return member.host.cluster.members().length
}

test('a forgotten --force-new-cluster removes no member, until its file is deleted or a start lacks the flag', async () => {
  await using cluster = await startHosts(['a'])
  const { a } = cluster
  const add = (name: string) => a.host.member.cluster.addMember([`unix://${a.path(name)}`], true, undefined)
  await restart(a, true)
  await add('b')
  assert.deepEqual([await restart(a, true), await restart(a, true)], [2, 2])
  await rm(/ignoring --force-new-cluster.*"path":"(.*?)".*delete this file/.exec(a.log)?.[1] ?? assert.fail(a.log))
  assert.equal(await restart(a, true), 1)
  await add('c')
  assert.deepEqual([await restart(a, false), await restart(a, true)], [2, 1])
  for (const name of ['d', 'e']) {
    await add(name)
    const recovery = { from: a.host.revision, sinceMs: Date.now() }
    assert.equal(await restart(a, 'byController'), 1)
    assertRecoveredAt(a.host.revision, recovery)
    assert.equal(a.host.member.machine.membership.origin.predecessors[0]?.timeMs, unbounded)
  }
})

test('a flag that was there from the first start neither splits the cluster nor lifts a verdict', async () => {
  await using cluster = await startHosts(['a', 'b'], { forceNewCluster: true })
  const { a, b } = cluster
  await b.host.recordFailure(new LogDiverged(7, 2, 3))
  await Promise.all([a.stop(), b.stop()])
  const starting = b.start()
  await b.logs('it was outvoted')
  await Promise.all([a.start(), starting])
  assert.deepEqual([a.host.cluster.members().length, b.host.cluster.members().length], [2, 2])
})

test('with a used flag, a member exits at other peer URLs or without a quorum, and names the file to delete', async () => {
  await using cluster = await startHosts(['a', 'b'], { forceNewCluster: true })
  const { a, b } = cluster
  const remedy = `delete ${a.path('force-new-cluster.done')}, and start with the flag again`
  await a.stop()
  await assert.rejects(a.spawn({ config: elsewhere(a) }), { exitCode: 2, message: new RegExp(remedy) })
  const unset = { ...elsewhere(a), advertisePeerUrls: ['http://localhost:2380'] }
  await assert.rejects(a.spawn({ config: unset }), { exitCode: 2 })
  await b.stop()
  let skippedMs = 0
  await a.spawn({ clock: { ...realClock, monotonicMs: () => realClock.monotonicMs() + skippedMs } })
  skippedMs = 20_000
  await until('a gives up', () => a.failure !== undefined)
  assert.match(String(a.failure), new RegExp(`no quorum.*${remedy}`))
  assert.equal(a.host.cluster.members().length, 2)
})

test('with a used flag, the only member still starts at other peer URLs', async () => {
  await using cluster = await startHosts(['a'], { forceNewCluster: true })
  const { a } = cluster
  await a.stop()
  await a.start({ config: elsewhere(a) })
  assert.equal(a.host.revision, 2)
})
