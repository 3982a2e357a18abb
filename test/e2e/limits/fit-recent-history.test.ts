/** Below the whole memory budget, `--compact-to-fit` removes recent revisions only for a request that needs their memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { methods, type TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { defaultLimitMs } from '../../support/deadline.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { assertSameState, startReplica } from '../../support/replica.ts'
import {
  assertNoAlarmWasRaised,
  countFitCompactions,
  fillReserve,
  loadRange,
  rewrite,
  smallMemoryFlags,
} from '../../support/rewrite-load.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

/** A request waits until a compaction has deleted 120,000 revisions, which can take more than 15 seconds on a busy machine. */
const longRequestTimeout = '--election-timeout=30000'
const args = [...smallMemoryFlags, longRequestTimeout, '--compact-to-fit=if-new', '--bcrypt-cost=4']
const full = { skip: fullFormOnly }
const firstKey = '/load/000000000'

/** Two lists of all keys need as much memory as their delete. */
function listTwice(client: TestClient, options: { revision?: number | undefined; limit?: number }) {
  const list = { request: { case: 'requestRange', value: { ...loadRange, ...options } } } as const
  return client.call(methods.txn, { success: [list, list] })
}

async function enableAuth(client: TestClient): Promise<{ metadata: { token: string } }> {
  await client.call(AuthService.methods.userAdd, { name: 'root', password: 'secret' })
  await client.call(AuthService.methods.roleAdd, { name: 'root' })
  await client.call(AuthService.methods.userGrantRole, { user: 'root', role: 'root' })
  await client.call(AuthService.methods.authEnable, {})
  const { token } = await client.call(AuthService.methods.authenticate, { name: 'root', password: 'secret' })
  return { metadata: { token } }
}

test(
  'recent revisions stay until a permitted request needs their memory, and then only the oldest go',
  full,
  async () => {
    await using cluster = await startCluster({ members: 1, args })
    const { client } = cluster.member(0)
    const rounds = await fillReserve(client)
    // Each of these waits for a survey of the history.
    await assert.rejects(listTwice(client, { revision: rounds[0] }), /history holds/)
    await assert.rejects(listTwice(client, { revision: rounds[5], limit: 40_000 }), /history holds/)
    const root = await enableAuth(client)
    await assert.rejects(client.call(methods.deleteRange, loadRange), /user name is empty/)
    await assert.rejects(listTwice(client, {}), /user name is empty/)
    assert.equal(countFitCompactions(cluster), 0)

    const most = { ...loadRange, rangeEnd: '/load/00003' }
    assert.equal((await client.call(methods.deleteRange, most, root)).deleted, 30_000)
    assert.notEqual(countFitCompactions(cluster), 0)
    assert.equal((await client.call(methods.range, { key: firstKey, revision: rounds[2] }, root)).count, 1)
  },
)

test('a follower gets the memory for a list and for a delete, beside a writer', full, async () => {
  await using cluster = await startCluster({ args })
  const leader = await cluster.leader()
  const [{ client } = assert.fail()] = await cluster.followers()
  const rounds = await fillReserve(leader.client)
  assert.equal(String(await client.get(firstKey, rounds[0])), 'v')
  assert.equal((await listTwice(client, { revision: rounds[5] })).responses.length, 2)
  assert.equal(String(await client.get(firstKey, rounds[4])), 'v')

  await fillReserve(leader.client)
  let isDone = false
  const write = async (): Promise<void> => {
    while (!isDone) await leader.client.put('/heartbeat', 'x')
  }
  const deleting = client.call(methods.deleteRange, loadRange).finally(() => {
    isDone = true
  })
  const [{ deleted }] = await Promise.all([deleting, write(), write()])
  assert.equal(deleted, 40_000)
  assertNoAlarmWasRaised(cluster)
})

test('a replica copies a delete for which its source had to compact', full, async () => {
  await using source = await startCluster({ members: 1, args })
  await using replica = await startReplica(source.endpoints, { args })
  await using sourceClient = new Client({ endpoints: source.endpoints, requestTimeoutMs: defaultLimitMs })
  await using replicaClient = new Client({ endpoints: replica.endpoints, requestTimeoutMs: defaultLimitMs })
  await fillReserve(source.member(0).client)
  await assertSameState(sourceClient, replicaClient)
  assert.equal((await replica.member(0).client.call(methods.deleteRange, loadRange)).deleted, 40_000)
  await assertSameState(sourceClient, replicaClient)
})

test('a mistaken delete that fills the reserve for requests can be reverted', full, async () => {
  await using cluster = await startCluster({ members: 1, args })
  const { client, endpoint } = cluster.member(0)
  const revision = await rewrite([client], { keys: 115_000, valueBytes: 1, keysPerWrite: 1000 }, 115_000)
  for (const digit of [0, 1, 2, 3, 4, 5, 6])
    await client.call(methods.deleteRange, { key: `/load/0000${digit}`, rangeEnd: `/load/0000${digit + 1}` })
  await client.put('/heartbeat', 'x')
  const { status, stderr } = await runKeelsonctl([
    'revert',
    '/load/',
    `--to-revision=${revision}`,
    `--endpoints=${endpoint}`,
  ])
  assert.equal(status, 0, stderr)
  assert.equal((await client.call(methods.range, { ...loadRange, countOnly: true })).count, 115_000)
  assert.equal(countFitCompactions(cluster), 0)
})
