/** The Cluster service, as far as a single member can exercise it. */
import assert from 'node:assert/strict'
import { Code } from '../../src/rules/errors.ts'
import { assertRpcError, methods, regionSize, section } from './harness.ts'

const notFound = 'etcdserver: member not found'

section('1.5 Cluster', {}, (behaviour) => {
  behaviour('the member list describes the members, and its header has no revision', async ({ client }) => {
    for (const linearizable of [true, false]) {
      const { members, header } = await client.call(methods.memberList, { linearizable })
      assert.ok(members.length >= 1)
      assert.ok(members.every(({ id, peerUrls }) => id !== 0n && peerUrls.length > 0))
      assert.ok(members.some(({ id }) => id === header?.memberId))
      assert.deepEqual(
        members.map(({ id }) => id),
        members.map(({ id }) => id).toSorted((a, b) => (a < b ? -1 : 1)),
      )
      assert.equal(header?.revision, 0)
      assert.ok((header?.clusterId ?? 0n) !== 0n && (header?.raftTerm ?? 0) > 0)
    }
  })

  const urls: readonly (readonly [string, readonly string[]])[] = [
    ['none', []],
    ['without a scheme', ['127.0.0.1:1']],
    ['of another scheme', ['ftp://127.0.0.1:1']],
    ['without a port', ['http://127.0.0.1']],
    ['with a path', ['http://127.0.0.1:1/x']],
    ['one good, one bad', ['http://127.0.0.1:1', 'bad']],
    ['empty', ['']],
  ]
  for (const [name, peerUrls] of urls) {
    behaviour(`a member is not added with URLs ${name}`, async ({ client }) => {
      const call = client.call(methods.memberAdd, { peerUrls })
      await assertRpcError(call, Code.InvalidArgument, 'etcdserver: given member URLs are invalid')
    })
  }

  behaviour('a peer URL of another member is rejected', async ({ client }) => {
    const { members } = await client.call(methods.memberList, {})
    const peerUrls = members[0]?.peerUrls ?? []
    const call = client.call(methods.memberAdd, { peerUrls, isLearner: true })
    await assertRpcError(call, Code.FailedPrecondition, 'etcdserver: Peer URLs already exists')
  })

  behaviour('an unknown member is not found', async ({ client }) => {
    const id = 4_711n
    await assertRpcError(client.call(methods.memberRemove, { id }), Code.NotFound, notFound)
    await assertRpcError(
      client.call(methods.memberUpdate, { id, peerUrls: ['http://127.0.0.1:1'] }),
      Code.NotFound,
      notFound,
    )
    await assertRpcError(client.call(methods.memberPromote, { id }), Code.NotFound, notFound)
  })

  behaviour('a voter cannot be promoted', async ({ client }) => {
    const { members } = await client.call(methods.memberList, {})
    const voter = members.find(({ isLearner }) => !isLearner)
    const call = client.call(methods.memberPromote, { id: voter?.id })
    await assertRpcError(call, Code.FailedPrecondition, 'etcdserver: can only promote a learner member')
  })
})

section('1.5 Cluster: changes', { ownServer: true }, (behaviour) => {
  behaviour('the only member cannot be removed', async ({ client }, t) => {
    if (regionSize > 0) return t.skip('needs a cluster of one')
    const { members } = await client.call(methods.memberList, {})
    const call = client.call(methods.memberRemove, { id: members[0]?.id })
    const text = 'etcdserver: re-configuration failed due to not enough started members'
    // etcd sends this error without its status code.
    await assertRpcError(call, Code.Unknown, text)
  })

  behaviour('a member URL can be updated, even to an invalid URL', async ({ client }) => {
    const { members } = await client.call(methods.memberList, {})
    const [first] = members
    // In a multi-member cluster, keep the real URLs too, because this member may be the one that has to respond.
    const peerUrls = ['http://127.0.0.1:1', ...(members.length > 1 ? (first?.peerUrls ?? []) : [])]
    const updated = await client.call(methods.memberUpdate, { id: first?.id, peerUrls })
    assert.deepEqual(updated.members[0]?.peerUrls, peerUrls)
    assert.equal(updated.header?.revision, 0)
    await client.call(methods.memberUpdate, { id: first?.id, peerUrls: first?.peerUrls })
  })

  behaviour('a learner is added with sorted URLs, is not in sync, and is removed', async ({ client }) => {
    const peerUrls = ['http://127.0.0.1:1', 'http://127.0.0.1:3']
    const { length: before } = (await client.call(methods.memberList, {})).members
    const added = await client.call(methods.memberAdd, { peerUrls: peerUrls.toReversed(), isLearner: true })
    assert.deepEqual([added.member?.name, added.member?.isLearner, added.member?.peerUrls], ['', true, peerUrls])
    assert.equal(added.members.length, before + 1)
    const id = added.member?.id
    const second = client.call(methods.memberAdd, { peerUrls: ['http://127.0.0.1:2'], isLearner: true })
    await assertRpcError(second, Code.FailedPrecondition, 'etcdserver: too many learner members in cluster')
    const promote = client.call(methods.memberPromote, { id })
    const text = 'etcdserver: can only promote a learner member which is in sync with leader'
    await assertRpcError(promote, Code.FailedPrecondition, text)
    const { members } = await client.call(methods.memberRemove, { id })
    assert.equal(members.length, before)
    await assertRpcError(client.call(methods.memberRemove, { id }), Code.NotFound, notFound)
    await assertRpcError(client.call(methods.memberUpdate, { id, peerUrls }), Code.NotFound, notFound)
  })
})
