import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parsePodName, podFromPeerUrl } from './stateful-set-pod.ts'

const rows = [
  { url: 'http://keelson-0.peers.db.svc.cluster.local:2380', want: { set: 'keelson', ordinal: 0 } },
  { url: 'https://a-b-10.x:2380', want: { set: 'a-b', ordinal: 10 } },
  { url: 'https://a-b-10:2380', want: { set: 'a-b', ordinal: 10 } },
  { url: 'http://keelson-07.x:2380', want: undefined },
  { url: 'http://keelson.x:2380', want: undefined },
  { url: 'http://10.0.0.1:2380', want: undefined },
  { url: 'http://[::1]:2380', want: undefined },
  { url: 'unix:///tmp/a-1', want: undefined },
]
for (const { url, want } of rows) {
  test(`${url} leads to ${want === undefined ? 'no slot' : `${want.set}, ${want.ordinal}`}`, () => {
    assert.deepEqual(podFromPeerUrl(url), want)
  })
}

test('ordinals sort numerically', () => {
  const names = ['k-10', 'k-9', 'k-2']
  const sorted = names.map((name) => parsePodName(name)?.ordinal ?? -1).sort((a, b) => a - b)
  assert.deepEqual(sorted, [2, 9, 10])
})
