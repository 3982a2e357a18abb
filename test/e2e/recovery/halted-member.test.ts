import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:http2'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { withDeadline } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { damageTables, fillStore } from '../../support/large-store.ts'

test('a halted member sends its clients elsewhere, shows its status, and keeps the quorum', async () => {
  await using cluster = await startCluster({
    args: ['--value-cache-bytes=1048576', '--unsafe-no-fsync', '--auto-repair=false'],
  })
  const leader = await cluster.leader()
  const [member = assert.fail(), other = assert.fail()] = await cluster.followers()
  await fillStore(member)
  await damageTables(member)
  const session = connect(member.clientUrl)
  const dismissed = once(session, 'goaway')
  const targetUnion = { case: 'value', value: Buffer.from('x') } as const
  await leader.client.call(methods.txn, {
    compare: [{ key: 'large/', rangeEnd: 'large0', result: 3, target: 3, targetUnion }],
    success: [{ request: { case: 'requestPut', value: { key: 'compared' } } }],
  })
  await withDeadline('the connection is closed', dismissed).finally(() => session.destroy())

  const post = async (route: string, body: object): Promise<string> =>
    (await fetch(`${member.clientUrl}/v3/${route}`, { method: 'POST', body: JSON.stringify(body) })).text()
  // etcd's Go client sends a write to another member only after this text.
  assert.match(await post('kv/put', { key: 'aw==' }), /there is no connection available/)
  assert.match(await post('kv/range', { key: 'aw==', serializable: true }), /state of this member is damaged/)
  assert.match(await post('maintenance/snapshot', {}), /state of this member is damaged/)
  assert.match(await post('maintenance/status', {}), /"raftTerm".*state of this member is damaged/)
  const probes = ['livez', 'health?serializable=true', 'readyz', 'health'].map(
    async (path) => (await fetch(`${member.clientUrl}/${path}`)).status,
  )
  assert.deepEqual(await Promise.all(probes), [200, 200, 503, 503])

  await other.kill()
  await eventually('a write', () => leader.client.put('k', 'v'))
  assert.equal((await member.stop()).code, 0)
})
