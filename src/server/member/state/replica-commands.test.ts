import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { applyAndFlush, newState, openStateMachine } from '../../../../test/support/fixtures/state-machine.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { Command, type CommandInit } from '../../../generated/keelson/raft.ts'
import { ReplicaPhase, type ReplicaStateInit, type SourceChangesInit } from '../../../generated/keelson/replica.ts'
import { type EventInit, EventType } from '../../../generated/mvccpb/kv.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { encodeVersion, ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import { standaloneState, unknownTtlSeconds } from '../../../state/cluster/replica-state.ts'
import { openEngine } from '../../../storage/engine/open.ts'

const put = (
  key: string,
  modRevision: number,
  { createRevision = modRevision, version = 1, lease = 0n } = {},
): EventInit => ({
  kv: { key, value: Buffer.from('v'), createRevision, modRevision, version, lease },
})
const del = (key: string, modRevision: number): EventInit => ({ type: EventType.DELETE, kv: { key, modRevision } })

/** A state machine in the state `following`. `apply` returns the command's result, or the reason for its failure. */
async function openReplica(t: TestContext) {
  const directory = testDirectory(t)
  let outcome: unknown
  const finish = (error: { reason: string } | undefined, result: unknown) => {
    outcome = error?.reason ?? result
  }
  const open = async (isNew: boolean) => {
    const engine = await openEngine({ kind: 'rocksdb', directory, files: realFiles })
    if (isNew) await newState(engine)
    return openStateMachine(engine)
  }
  const replica = {
    machine: await open(true),
    async apply(request: CommandInit['request']) {
      await applyAndFlush(replica.machine, [{ type: 'normal', data: Command.encode({ request }) }], finish)
      return outcome
    },
    copy: (value: SourceChangesInit) => replica.apply({ case: 'sourceChanges', value }),
    change(change: ReplicaStateInit, skipRevisions = 0) {
      const before = replica.machine.membership.replica
      const state = { ...before, version: before.version + 1, ...change }
      return replica.apply({ case: 'replicaStateChange', value: { state, skipRevisions } })
    },
    /** Opening also checks the row counts. */
    async reopen() {
      await replica.machine.close()
      replica.machine = await open(false)
    },
    [Symbol.asyncDispose]: () => replica.machine.close(),
  }
  await replica.apply({ case: 'clusterVersionSet', value: { ver: encodeVersion('3.7.0', ProtocolLevel.Replica) } })
  await replica.change({ phase: ReplicaPhase.FOLLOWING, endpoints: ['http://source:2379'] })
  return replica
}

const mismatches: readonly [string, EventInit][] = [
  ['a wrong version', put('a', 3, { createRevision: 2, version: 3 })],
  ['a wrong create revision', put('a', 3, { createRevision: 1, version: 2 })],
  ['the creation of a key that exists', put('a', 3)],
  ['the deletion of a key that does not exist', del('missing', 3)],
]
for (const [name, event] of mismatches) {
  test(`a revision with ${name} is left out entirely`, async (t) => {
    await using replica = await openReplica(t)
    const result = await replica.copy({ events: [put('a', 2), put('b', 3), event, put('c', 4)] })
    assert.match((result as { mismatch: string }).mismatch, /^revision 3 /)
    await replica.reopen()
    const { revision, keyCount } = replica.machine.store
    assert.deepEqual({ revision, keyCount }, { revision: 2, keyCount: 1 })
  })
}

test('revisions are applied only in order, and one may change a key twice or thousands of keys', async (t) => {
  await using replica = await openReplica(t)
  assert.equal(await replica.copy({ events: [put('a', 3)] }), 'ReplicaStateChanged')
  await replica.copy({ events: [put('a', 2), del('a', 2), put('a', 2)] })
  assert.equal(await replica.copy({ events: [put('b', 2)] }), 'ReplicaStateChanged')
  await replica.copy({ events: Array.from({ length: 3000 }, (_, i) => put(`k${i}`, 3, { lease: 7n })) })
  assert.equal([...replica.machine.leases.keysOf(7n)].length, 3000)
  await replica.reopen()
  assert.equal(replica.machine.store.keyCount, 3001)
})

test('a large revision needs its protocol level, and is applied once and only while the cluster follows', async (t) => {
  await using replica = await openReplica(t)
  const copyLarge = (revision: number) => {
    const parts = [{ event: del('a', revision), furtherDeletes: 1 }, { event: put('d', revision, { lease: 7n }) }]
    return replica.apply({ case: 'largeRevision', value: { revision, parts } })
  }
  await replica.copy({ events: [put('a', 2), put('b', 2), put('c', 2)] })
  assert.equal(await copyLarge(3), 'NotCapable')
  const ver = encodeVersion('3.7.0', ProtocolLevel.LargeRevisions)
  await replica.apply({ case: 'protocolLevelRaise', value: { ver } })
  assert.deepEqual(await copyLarge(3), { mismatch: undefined })
  assert.equal(await copyLarge(3), 'ReplicaStateChanged')
  await replica.change({ phase: ReplicaPhase.PRIMARY })
  assert.equal(await copyLarge(4), 'ReplicaStateChanged')
  await replica.reopen()
  const { store, leases } = replica.machine
  assert.deepEqual([store.revision, store.keyCount, [...leases.keysOf(7n)]], [3, 2, ['d']])
})

test('a lease is removed only without keys, and one with an unknown TTL survives a promotion', async (t) => {
  await using replica = await openReplica(t)
  await replica.copy({ leases: [{ id: 8n, ttlSeconds: 30 }], events: [put('a', 2, { lease: 7n })] })
  await replica.copy({ revokedLeases: [7n, 8n, 9n] })
  await replica.change({ phase: ReplicaPhase.PRIMARY }, 1000)
  await replica.reopen()
  const { leases, store, membership } = replica.machine
  assert.deepEqual([...leases.list()], [{ id: 7n, ttlSeconds: unknownTtlSeconds, remainingTtlSeconds: 0 }])
  assert.deepEqual([membership.replica.promotedRevision, store.revision, store.compactRevision], [2, 1002, 1002])
})

test("the log orders clients' writes and the source's changes around each change of state", async (t) => {
  await using replica = await openReplica(t)
  const write = () => replica.apply({ case: 'put', value: { key: 'k' } })
  assert.equal(await write(), 'NotPrimary')
  assert.equal(await replica.apply({ case: 'authRoleAdd', value: { name: 'r' } }), 'AuthChangeOnReplica')
  await replica.change({ phase: ReplicaPhase.FENCING })
  assert.equal(await replica.copy({ stateVersion: 1, leases: [{ id: 1n, ttlSeconds: 5 }] }), 'ReplicaStateChanged')
  await replica.change({ phase: ReplicaPhase.PRIMARY })
  assert.equal(await replica.change({ phase: ReplicaPhase.FOLLOWING, version: 3 }), 'ReplicaStateChanged')
  assert.equal(await replica.copy({ events: [put('a', 2)] }), 'ReplicaStateChanged')
  assert.deepEqual(await write(), { revision: 2, prevKv: undefined })
  await replica.change({ phase: ReplicaPhase.DEMOTING })
  assert.equal(await write(), 'NotPrimary')
})

test("the source's users replace all earlier ones", async (t) => {
  await using replica = await openReplica(t)
  const user = (name: string) => ({ name: Buffer.from(name), password: Buffer.from('hash'), roles: ['root'] })
  const roles = [{ name: Buffer.from('root') }]
  await replica.copy({ auth: { enabled: true, revision: 9, users: [user('root'), user('old')], roles } })
  await replica.copy({ auth: { enabled: false, revision: 12, users: [user('root'), user('new')], roles: [] } })
  await replica.reopen()
  const { auth } = replica.machine
  assert.deepEqual([auth.enabled, auth.revision, auth.userNames(), auth.roleNames()], [false, 12, ['new', 'root'], []])
})

test('a downgrade waits until there is no remote cluster, and removes the row that older releases cannot read', async (t) => {
  await using replica = await openReplica(t)
  const downgrade = () => replica.apply({ case: 'downgradeInfoSet', value: { enabled: true, ver: '3.6.0' } })
  assert.equal(await downgrade(), 'DowngradeWithRemote')
  await replica.change({ phase: ReplicaPhase.PRIMARY, endpoints: [] })
  await downgrade()
  await replica.apply({ case: 'clusterVersionSet', value: { ver: '3.6.0' } })
  await replica.reopen()
  assert.equal(replica.machine.membership.replica, standaloneState)
})
