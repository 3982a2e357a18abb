import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parsePodHost, selectCluster, toMemberPods } from './member-pods.ts'

function pod(name: string, release: string, { role = 'follower', ready = 'True', container = 'keelson' } = {}) {
  return toMemberPods({
    metadata: { name, namespace: 'shop', labels: { 'app.kubernetes.io/instance': release, 'keelson/role': role } },
    spec: {
      subdomain: 'peers',
      containers: [{ name: container, args: ['--advertise-client-urls=https://$(POD_NAME)'] }],
    },
    status: { conditions: [{ type: 'Ready', status: ready }] },
  })
}

test('a ready leader comes first, and a pod that only has the label of a leader comes last', () => {
  const pods = [
    ...pod('k-0', 'k', { role: 'leader', ready: 'False' }),
    ...pod('k-10', 'k'),
    ...pod('k-2', 'k'),
    ...pod('k-3', 'k', { role: 'leader' }),
    ...pod('redis-0', 'redis', { container: 'redis' }),
  ]
  assert.deepEqual(
    selectCluster(pods, 'shop', '').map(({ url }) => url),
    [3, 2, 10, 0].map((ordinal) => `https://k-${ordinal}.peers.shop.svc:2379`),
  )
})

test('one of several clusters is never chosen silently', () => {
  const pods = [...pod('a-keelson-0', 'a'), ...pod('b-etcd-0', 'b'), ...pod('b-cache-0', 'b')]
  const select = (wanted: string) => selectCluster(pods, 'shop', wanted).map(({ name }) => name)
  assert.deepEqual(
    [select('a'), select('a-keelson'), select('b-etcd')],
    [['a-keelson-0'], ['a-keelson-0'], ['b-etcd-0']],
  )
  assert.throws(() => select(''), /several clusters: set --release to a or b-cache or b-etcd$/)
  assert.throws(() => select('b'), /several clusters: set --release to b-cache or b-etcd$/)
  assert.throws(() => select('c'), /has no release c: set --release to a or/)
  assert.throws(() => selectCluster([], 'shop', ''), /namespace shop has no Keelson pods/)
})

test("only a StatefulSet pod's name is forwarded", () => {
  for (const host of ['k-1.peers.shop.svc', 'k-1.peers.shop.svc.cluster.local']) {
    assert.deepEqual(parsePodHost(host), { pod: 'k-1', namespace: 'shop' })
  }
  for (const host of ['k-1.example.com', 'keelson.shop.svc', '10.0.0.1']) assert.equal(parsePodHost(host), undefined)
})
