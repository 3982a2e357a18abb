import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolvePeerUrls, toAdvertisedHost } from './find-peers.ts'

const table = [
  { target: 'a-0.a-peers.db.svc.cluster.local', domain: 'a-peers.db.svc', want: 'a-0.a-peers.db.svc' },
  { target: 'a-0.a-peers.db.svc.example.org.', domain: 'a-peers.db.svc', want: 'a-0.a-peers.db.svc' },
  { target: 'a-0.a-peers.db.svc.cluster.local', domain: 'a-peers', want: 'a-0.a-peers' },
  {
    target: 'a-0.a-peers.db.svc.cluster.local',
    domain: 'a-peers.db.svc.cluster.local',
    want: 'a-0.a-peers.db.svc.cluster.local',
  },
  { target: 'a-0.a-peers.db.svc.', domain: 'a-peers.db.svc', want: 'a-0.a-peers.db.svc' },
  { target: 'elsewhere.example.org.', domain: 'a-peers.db.svc', want: 'elsewhere.example.org' },
]

test('a peer found in DNS is addressed by the name that it advertises and has a certificate for', () => {
  for (const { target, domain, want } of table) assert.equal(toAdvertisedHost(target, domain), want)
})

test('without SRV records, peers are found by address, including on IPv6-only networks', async () => {
  const none = () => Promise.reject(new Error('ENODATA'))
  const dns = { resolveSrv: none, resolve4: none, resolve6: async () => ['2001:db8::7'] }
  assert.deepEqual(await resolvePeerUrls('http://a-0.a-peers:2380', dns, []), ['http://[2001:db8::7]:2380'])
})
