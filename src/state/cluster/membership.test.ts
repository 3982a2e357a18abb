import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { hexId } from '../../base/bytes.ts'
import { RowCounter } from '../../storage/engine/applied.ts'
import type { Engine, KeyRange, Row, WriteOp } from '../../storage/engine/engine.ts'
import { computeClusterId, memberId } from './ids.ts'
import { bootstrapMembers, type Member, Membership } from './membership.ts'
import { encodeVersion } from './protocol-level.ts'

test("ids match etcd's", () => {
  // Observed on a running etcd with one member at this URL and the default token.
  const { clusterId, members } = bootstrapMembers([{ name: 'a', peerUrls: ['http://127.0.0.1:23800'] }], 'etcd-cluster')
  assert.equal(members.map(({ id }) => hexId(id)).join(), '2e1259d415f2a040')
  assert.equal(hexId(clusterId), '48276a8f75b6a87')
})

test('ids depend on the salt, but not on the order of URLs or members', () => {
  assert.equal(memberId(['http://b:1', 'http://a:1'], 't'), memberId(['http://a:1', 'http://b:1'], 't'))
  assert.notEqual(memberId(['http://a:1'], 't'), memberId(['http://a:1'], 'u'))
  const low = 1n
  const high = 0xffff_ffff_ffff_ffffn
  assert.equal(computeClusterId([low, high]), computeClusterId([high, low]))
})

function member(id: bigint, more: Partial<Member> = {}): Member {
  return { id, name: `m${id}`, peerUrls: [`http://m${id}:2380`], clientUrls: [], isLearner: false, ...more }
}

function cluster(members: readonly Member[] = [member(1n), member(2n), member(3n)]): Membership {
  const membership = new Membership(new RowCounter())
  membership.bootstrap(77n, members)
  return membership
}

const ids = (members: readonly Member[]): bigint[] => members.map(({ id }) => id)

test('members are sorted by unsigned id', () => {
  assert.deepEqual(ids(cluster([member(1n << 63n), member(2n), member(1n)]).members()), [1n, 2n, 1n << 63n])
})

test('a member can be added, promoted, updated, named and removed', () => {
  const membership = cluster()
  const added = membership.add(member(9n, { isLearner: true, name: '' }))
  assert.deepEqual('ok' in added && ids(added.ok), [1n, 2n, 3n, 9n])
  assert.ok('ok' in membership.promote(9n))
  assert.ok('ok' in membership.update(9n, ['http://new:1']))
  assert.deepEqual(membership.updateAttributes(9n, { name: 'nine', clientUrls: ['http://c:1'] }), {
    ok: {
      id: 9n,
      name: 'nine',
      peerUrls: ['http://new:1'],
      clientUrls: ['http://c:1'],
      isLearner: false,
      volumeId: '',
      placement: Buffer.alloc(0),
    },
  })
  assert.equal(membership.member(9n)?.name, 'nine')
  const removed = membership.remove(9n)
  assert.deepEqual('ok' in removed && ids(removed.ok), [1n, 2n, 3n])
  assert.equal(membership.member(9n), undefined)
  assert.equal(membership.isRemoved(9n), true)
})

const refusals: { name: string; change: (membership: Membership) => unknown; want: string }[] = [
  { name: 'an existing id', change: (m) => m.add(member(1n, { peerUrls: ['http://x:1'] })), want: 'MemberExist' },
  {
    name: 'a URL that is taken',
    change: (m) => m.add(member(9n, { peerUrls: ['http://m2:2380'] })),
    want: 'PeerUrlExist',
  },
  { name: 'a removed id', change: (m) => m.add(member(8n)), want: 'MemberNotFound' },
  { name: 'removing a removed member', change: (m) => m.remove(8n), want: 'MemberNotFound' },
  { name: 'removing an unknown member', change: (m) => m.remove(9n), want: 'MemberNotFound' },
  { name: 'promoting a voter', change: (m) => m.promote(1n), want: 'MemberNotLearner' },
  { name: 'promoting an unknown member', change: (m) => m.promote(9n), want: 'MemberNotFound' },
  { name: 'updating to a URL that is taken', change: (m) => m.update(1n, ['http://m2:2380']), want: 'PeerUrlExist' },
  { name: 'updating a removed member', change: (m) => m.update(8n, ['http://x:1']), want: 'MemberNotFound' },
  {
    name: 'naming a removed member',
    change: (m) => m.updateAttributes(8n, { name: 'x', clientUrls: [] }),
    want: 'MemberNotFound',
  },
]
for (const { name, change, want } of refusals) {
  test(`rejected without writing anything: ${name}`, () => {
    const membership = cluster([member(1n), member(2n), member(3n), member(8n)])
    membership.remove(8n)
    membership.takeOps()
    const before = membership.members()
    assert.deepEqual(change(membership), { failed: want })
    assert.deepEqual(membership.takeOps(), [])
    assert.deepEqual(membership.members(), before)
  })
}

test('a member may keep its own URLs or reuse those of a removed member', () => {
  const membership = cluster()
  assert.ok('ok' in membership.update(1n, ['http://m1:2380', 'http://x:1']))
  membership.remove(2n)
  assert.ok('ok' in membership.add(member(9n, { peerUrls: ['http://m2:2380'] })))
})

test('the cluster version and the downgrade state can be set and cleared', () => {
  const membership = cluster()
  assert.equal(membership.version, undefined)
  assert.deepEqual(membership.setVersion('3.6.0'), { from: undefined, to: '3.6.0' })
  assert.deepEqual(membership.setVersion('3.7.0'), { from: '3.6.0', to: '3.7.0' })
  assert.deepEqual(membership.downgrade, { enabled: false, targetVersion: '' })
  membership.setDowngrade('3.6.0')
  assert.deepEqual(membership.downgrade, { enabled: true, targetVersion: '3.6.0' })
  membership.setDowngrade('')
  membership.setDowngrade('')
  assert.deepEqual(membership.downgrade, { enabled: false, targetVersion: '' })
})

/** Returns an engine that contains the result of the ops. */
function engineOf(ops: readonly WriteOp[]): Pick<Engine, 'scan'> {
  const all = new Map<string, Row>()
  for (const { key, value } of ops) {
    if (value === undefined) all.delete(key.toString('latin1'))
    else all.set(key.toString('latin1'), { key, value })
  }
  return {
    async *scan({ from, to }: KeyRange) {
      const inside = [...all.values()].filter(({ key }) => key.compare(from) >= 0 && key.compare(to) < 0)
      if (inside.length > 0) yield inside.sort((a, b) => a.key.compare(b.key))
    },
  }
}

test('the written rows restore the same membership and row counts', async () => {
  const id = fc.bigInt({ min: 1n, max: 6n })
  const version = fc.constantFrom('', '3.6.0', '3.7.0')
  const change = fc.oneof(
    fc.record({ kind: fc.constant('add' as const), id, isLearner: fc.boolean() }),
    fc.record({ kind: fc.constantFrom('remove' as const, 'promote' as const, 'name' as const), id }),
    fc.record({ kind: fc.constant('move' as const), id, to: id }),
    fc.record({ kind: fc.constant('version' as const), to: version }),
    fc.record({ kind: fc.constant('downgrade' as const), to: version }),
  )
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 30 }), async (changes) => {
      const counts = new RowCounter()
      const membership = new Membership(counts)
      membership.bootstrap(77n, [member(1n), member(1n << 63n)])
      for (const one of changes) {
        if (one.kind === 'add') membership.add(member(one.id, { isLearner: one.isLearner, name: '' }))
        else if (one.kind === 'move') membership.update(one.id, [`http://m${one.to}:1`])
        else if (one.kind === 'version') membership.setVersion(one.to)
        else if (one.kind === 'downgrade') membership.setDowngrade(one.to)
        else if (one.kind === 'remove') membership.remove(one.id)
        else if (one.kind === 'promote') membership.promote(one.id)
        else membership.updateAttributes(one.id, { name: 'x', clientUrls: ['http://c:1'] })
      }
      const restoredCounts = new RowCounter()
      const restored = new Membership(restoredCounts)
      await restored.restore(engineOf(membership.takeOps()))
      assert.deepEqual(restored.members(), membership.members())
      assert.equal(restored.clusterId, 77n)
      assert.equal(restored.version, membership.version)
      assert.deepEqual(restored.downgrade, membership.downgrade)
      for (let id = 1n; id <= 6n; id++) assert.equal(restored.isRemoved(id), membership.isRemoved(id))
      assert.deepEqual(restoredCounts.toRowCounts(), counts.toRowCounts())
    }),
  )
})

const lateVersions = [
  { name: 'does not lower the protocol level', rules: 2, want: '3.7.0' },
  { name: 'is accepted at protocol level 0, as in 03699e5', rules: 0, want: '3.0.0' },
]
for (const { name, rules, want } of lateVersions) {
  // Found by the member simulation: seed 2600094 at 83be224.
  test(`an initial cluster version that arrives late ${name}`, () => {
    const membership = new Membership(new RowCounter())
    membership.setVersion(encodeVersion('3.7.0', rules))
    assert.deepEqual(membership.setVersion('3.0.0'), { from: '3.7.0', to: want })
    assert.deepEqual([membership.version, membership.protocolLevel], [want, rules])
  })
}

test('only a downgrade lowers a protocol level that a feature has raised', () => {
  const membership = new Membership(new RowCounter())
  membership.setVersion(encodeVersion('3.7.0', 3))
  membership.setVersion(encodeVersion('3.7.0', 2))
  assert.equal(membership.protocolLevel, 3)
  membership.setDowngrade('3.6.0')
  membership.setVersion('3.6.0')
  assert.equal(membership.protocolLevel, 0)
})
