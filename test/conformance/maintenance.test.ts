/**
 * The Maintenance service on a single member: status, alarms, hashes, snapshots, leadership transfer and downgrades.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { AlarmAction, AlarmType, DowngradeAction } from '../../src/generated/etcdserverpb/maintenance.ts'
import { Code } from '../../src/rules/errors.ts'
import type { TestClient } from '../support/client.ts'
import { assertRpcError, isLeaderEndpoint, methods, revisionOf, section } from './harness.ts'

async function memberId(client: TestClient): Promise<bigint> {
  const { header } = await client.call(methods.status, {})
  assert.ok(header !== undefined)
  return header.memberId
}

section('1.6 Status', {}, (behaviour) => {
  behaviour('version, sizes, leader and indexes', async ({ client, prefix }) => {
    const now = revisionOf(await client.put(prefix(), 'x'))
    const status = await client.call(methods.status, {})
    assert.match(status.version, /^3\.7\.\d+$/)
    const { members } = await client.call(methods.memberList, {})
    assert.ok(members.some(({ id }) => id === status.leader))
    assert.equal(revisionOf(status), now)
    assert.ok(status.raftIndex >= status.raftAppliedIndex && status.raftAppliedIndex > 1)
    assert.equal(status.raftTerm, status.header?.raftTerm)
    assert.ok(status.dbSize > 0 && status.dbSizeInUse > 0 && status.dbSize >= status.dbSizeInUse)
    assert.deepEqual([status.isLearner, status.errors], [false, []])
    assert.equal(status.storageVersion, '3.7.0')
  })
})

section('1.6 Alarm', {}, (behaviour) => {
  behaviour('an alarm is raised, listed, raised again, and cleared only by an exact match', async ({ client }) => {
    const id = await memberId(client)
    const alarm = AlarmType.NOSPACE
    const raise = { action: AlarmAction.ACTIVATE, memberId: id, alarm }
    assert.deepEqual((await client.call(methods.alarm, raise)).alarms, [{ memberId: id, alarm }])
    try {
      assert.deepEqual((await client.call(methods.alarm, raise)).alarms, [{ memberId: id, alarm }])
      assert.deepEqual((await client.call(methods.alarm, {})).alarms, [{ memberId: id, alarm }])
      assert.deepEqual((await client.call(methods.alarm, { alarm: AlarmType.CORRUPT })).alarms, [])
      const clear = async (what: { memberId?: bigint; alarm?: AlarmType }): Promise<number> =>
        (await client.call(methods.alarm, { action: AlarmAction.DEACTIVATE, ...what })).alarms.length
      assert.equal(await clear({}), 0)
      assert.equal(await clear({ alarm }), 0)
      assert.equal(await clear({ memberId: id }), 0)
      const { errors } = await client.call(methods.status, {})
      assert.equal(errors.length, 1)
      // Protobuf's text format may use one space or two.
      assert.match(errors[0] ?? '', new RegExp(`^memberID:${id} +alarm:NOSPACE$`))
    } finally {
      await client.call(methods.alarm, { action: AlarmAction.DEACTIVATE, memberId: id, alarm })
    }
    assert.deepEqual((await client.call(methods.alarm, {})).alarms, [])
  })

  behaviour('an alarm without a member id appears in the status without one', async ({ client }) => {
    const alarm = AlarmType.NOSPACE
    await client.call(methods.alarm, { action: AlarmAction.ACTIVATE, alarm })
    try {
      assert.deepEqual((await client.call(methods.status, {})).errors, ['alarm:NOSPACE'])
    } finally {
      await client.call(methods.alarm, { action: AlarmAction.DEACTIVATE, alarm })
    }
  })

  behaviour('activating an alarm of type NONE has no effect', async ({ client }) => {
    const { alarms } = await client.call(methods.alarm, { action: AlarmAction.ACTIVATE, memberId: 1n })
    assert.deepEqual(alarms, [])
  })
})

section('10.1 NOSPACE', {}, (behaviour) => {
  behaviour(
    'writes that add data are rejected, and reads, deletes and compactions are served',
    async ({ client, prefix }) => {
      const key = prefix()
      const text = 'etcdserver: mvcc: database space exceeded'
      await client.put(key, '1')
      const now = revisionOf(await client.put(key, '2'))
      const { id: lease } = await client.call(methods.leaseGrant, { ttl: 60 })
      const id = await memberId(client)
      await client.call(methods.alarm, { action: AlarmAction.ACTIVATE, memberId: id, alarm: AlarmType.NOSPACE })
      try {
        const put = { key, value: Buffer.from('x') }
        await assertRpcError(client.call(methods.put, put), Code.ResourceExhausted, text)
        await assertRpcError(client.call(methods.leaseGrant, { ttl: 60 }), Code.ResourceExhausted, text)
        const success = [{ request: { case: 'requestPut' as const, value: put } }]
        await assertRpcError(client.call(methods.txn, { success }), Code.ResourceExhausted, text)
        assert.equal((await client.get(key))?.toString(), '2')
        await client.call(methods.txn, { success: [{ request: { case: 'requestRange', value: { key } } }] })
        await client.call(methods.compact, { revision: now })
        await client.call(methods.txn, { success: [{ request: { case: 'requestDeleteRange', value: { key } } }] })
        await client.call(methods.leaseRevoke, { id: lease })
      } finally {
        await client.call(methods.alarm, { action: AlarmAction.DEACTIVATE, memberId: id, alarm: AlarmType.NOSPACE })
      }
      await client.put(key, 'x')
    },
  )
})

section('10.1 CORRUPT', {}, (behaviour) => {
  behaviour('all writes are rejected, and reads are served', async ({ client, prefix }) => {
    const key = prefix()
    const text = 'etcdserver: corrupt cluster'
    await client.put(key, '1')
    const { id: lease } = await client.call(methods.leaseGrant, { ttl: 60 })
    const id = await memberId(client)
    await client.call(methods.alarm, { action: AlarmAction.ACTIVATE, memberId: id, alarm: AlarmType.CORRUPT })
    try {
      await assertRpcError(client.put(key, 'x'), Code.DataLoss, text)
      await assertRpcError(client.call(methods.deleteRange, { key }), Code.DataLoss, text)
      await assertRpcError(client.call(methods.compact, { revision: 1 }), Code.DataLoss, text)
      await assertRpcError(client.call(methods.leaseGrant, { ttl: 60 }), Code.DataLoss, text)
      await assertRpcError(client.call(methods.leaseRevoke, { id: lease }), Code.DataLoss, text)
      assert.equal((await client.get(key))?.toString(), '1')
      await client.call(methods.txn, { success: [{ request: { case: 'requestRange', value: { key } } }] })
      await client.call(methods.status, {})
    } finally {
      await client.call(methods.alarm, { action: AlarmAction.DEACTIVATE, memberId: id, alarm: AlarmType.CORRUPT })
    }
    await client.put(key, 'x')
  })
})

section('1.6 Hash and HashKV', {}, (behaviour) => {
  behaviour('the hash covers the data up to a revision', async ({ client, prefix }) => {
    const key = prefix()
    const first = revisionOf(await client.put(key, '1'))
    const then = await client.call(methods.hashKv, { revision: first })
    assert.deepEqual([revisionOf(then), then.hashRevision], [first, first])
    const now = revisionOf(await client.put(key, '2'))
    const again = await client.call(methods.hashKv, { revision: first })
    assert.equal(again.hash, then.hash)
    assert.equal(revisionOf(again), now)
    const newest = await client.call(methods.hashKv, {})
    assert.deepEqual([newest.hashRevision, newest.hash !== then.hash], [now, true])
  })

  behaviour('future and compacted revisions are rejected', async ({ client, prefix }) => {
    const key = prefix()
    const old = revisionOf(await client.put(key, '1'))
    const now = revisionOf(await client.put(key, '2'))
    await client.call(methods.compact, { revision: now, physical: true })
    const compacted = 'etcdserver: mvcc: required revision has been compacted'
    await assertRpcError(client.call(methods.hashKv, { revision: old }), Code.OutOfRange, compacted)
    const future = 'etcdserver: mvcc: required revision is a future revision'
    await assertRpcError(client.call(methods.hashKv, { revision: now + 1 }), Code.OutOfRange, future)
  })

  behaviour('the whole store can be hashed', async ({ client }) => {
    const { hash, header } = await client.call(methods.hash, {})
    assert.ok(hash > 0 && header !== undefined)
  })
})

section('1.6 HashKV of a history', { ownServer: true }, (behaviour) => {
  behaviour('the hash equals the one that etcd computes', async ({ client }) => {
    await client.put('a', '1')
    await client.put('b', '2')
    await client.put('a', '3')
    await client.call(methods.deleteRange, { key: 'b' })
    await client.put('c', '4')
    const hashes: number[] = []
    const take = async (revision: number): Promise<void> => {
      hashes.push((await client.call(methods.hashKv, { revision })).hash)
    }
    await take(4)
    await take(0)
    await client.call(methods.compact, { revision: 5, physical: true })
    await take(0)
    assert.deepEqual(hashes, [2_069_675_932, 2_750_537_463, 168_415_639])
  })
})

section('1.6 HashKV of an empty store with a history', { args: ['--max-txn-ops=127'] }, (behaviour) => {
  behaviour('the hash excludes a compacted tombstone', async ({ client }) => {
    const hashes: number[] = []
    const take = async (revision: number): Promise<void> => {
      hashes.push((await client.call(methods.hashKv, { revision })).hash)
    }
    await client.put('a', '1')
    await client.call(methods.deleteRange, { key: 'a' })
    await take(3)
    await client.call(methods.compact, { revision: 3, physical: true })
    await take(0)
    await client.put('b', '1')
    await client.call(methods.deleteRange, { key: 'b' })
    await take(0)
    await client.call(methods.compact, { revision: 5, physical: true })
    await take(5)
    await take(0)
    await take(-1)
    const ofNothing = 1_084_519_789
    assert.deepEqual(hashes, [3_520_211_144, ofNothing, 789_700_534, 789_700_534, ofNothing, ofNothing])
  })
})

section('1.6 HashKV at a compaction', { args: ['--feature-gates=CompactHashCheck=true'] }, (behaviour) => {
  behaviour(
    'the hash from before a compaction is kept, with the earlier compaction revision',
    async ({ client, prefix }) => {
      const key = prefix()
      await client.put(key, '1')
      const revision = revisionOf(await client.call(methods.deleteRange, { key }))
      const { hash, compactRevision } = await client.call(methods.hashKv, { revision })
      await client.put(key, '2')
      await client.call(methods.compact, { revision, physical: true })
      const after = await client.call(methods.hashKv, { revision })
      assert.deepEqual([after.hash, after.compactRevision, after.hashRevision], [hash, compactRevision, revision])
    },
  )
})

section('1.6 Defragment, MoveLeader, Snapshot', {}, (behaviour) => {
  behaviour('a defragmentation responds without a header, and loses no data', async ({ client, prefix }) => {
    const key = prefix()
    await client.put(key, 'x')
    assert.equal((await client.call(methods.defragment, {})).header, undefined)
    assert.equal((await client.get(key))?.toString(), 'x')
  })

  behaviour('leadership cannot be transferred to an unknown member', async ({ client }) => {
    const why = (await isLeaderEndpoint(client)) ? 'bad leader transferee' : 'not leader'
    const call = client.call(methods.moveLeader, { targetId: 4_711n })
    await assertRpcError(call, Code.FailedPrecondition, `etcdserver: ${why}`)
  })

  behaviour(
    'a snapshot is a stream of blobs with decreasing remaining bytes, followed by its digest',
    async ({ client }) => {
      const digest = createHash('sha256')
      let payload = 0
      let last: { blob: Buffer; remainingBytes: number } | undefined
      for await (const { header, blob, remainingBytes, version } of client.serverStream(methods.snapshot, {})) {
        assert.equal(header, undefined)
        assert.equal(version, '3.7.0')
        if (last !== undefined) {
          assert.equal(last.remainingBytes - blob.length >= 0 || remainingBytes === 0, true)
          digest.update(last.blob)
          payload += last.blob.length
        }
        last = { blob, remainingBytes }
      }
      assert.equal(last?.remainingBytes, 0)
      assert.equal(last?.blob.toString('hex'), digest.digest('hex'))
      assert.equal(payload % 512, 0)
    },
  )
})

section('1.6 Downgrade', {}, (behaviour) => {
  const validate = DowngradeAction.VALIDATE
  behaviour('only a downgrade by one minor version is valid', async ({ client }) => {
    const { version, header } = await client.call(methods.downgrade, { action: validate, version: '3.6' })
    assert.equal(version, '3.7')
    assert.ok(header !== undefined)
    await client.call(methods.downgrade, { action: validate, version: '3.6.0' })
    const invalid = 'etcdserver: invalid downgrade target version'
    for (const wrong of ['3.7', '3.5', '3.8', '4.0']) {
      await assertRpcError(
        client.call(methods.downgrade, { action: validate, version: wrong }),
        Code.InvalidArgument,
        invalid,
      )
    }
    const format = 'etcdserver: wrong downgrade target version format'
    for (const wrong of ['', 'x', '3']) {
      await assertRpcError(
        client.call(methods.downgrade, { action: validate, version: wrong }),
        Code.InvalidArgument,
        format,
      )
    }
  })

  behaviour('canceling succeeds when no downgrade is in progress', async ({ client }) => {
    await client.call(methods.downgrade, { action: DowngradeAction.CANCEL })
  })

  behaviour('an unknown action is rejected', async ({ client }) => {
    const call = client.call(methods.downgrade, { action: 7 as DowngradeAction, version: '3.6' })
    await assertRpcError(call, Code.Unknown, 'etcdserver: unknown method')
  })
})
