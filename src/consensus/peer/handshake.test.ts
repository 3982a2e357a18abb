import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  areVersionsCompatible,
  checkHandshake,
  encodeHandshake,
  type PeerIdentity,
  parseHandshake,
} from './handshake.ts'

const self: PeerIdentity = { memberId: 0x8e9e05c52164694dn, clusterId: 0xef37ad9dc622a7c4n, version: '3.7.1' }

test('a handshake round-trips through the query string', () => {
  const query = encodeHandshake(self, 0x91bc3c398fb3c146n, ['http://10.0.0.1:2380', 'http://[::1]:2380'])
  assert.deepEqual(parseHandshake(new URLSearchParams(query)), {
    memberId: self.memberId,
    clusterId: self.clusterId,
    version: '3.7.1',
    to: 0x91bc3c398fb3c146n,
    peerUrls: ['http://10.0.0.1:2380', 'http://[::1]:2380'],
  })
})

test('a caller that is not a member yet sends no ids', () => {
  const nobody = { memberId: 0n, clusterId: 0n, version: '3.7.1' }
  assert.equal(encodeHandshake(nobody, 0n), 'version=3.7.1')
  assert.deepEqual(parseHandshake(new URLSearchParams('version=3.7.1')), { ...nobody, to: 0n, peerUrls: [] })
})

for (const query of [
  '',
  'version=3',
  'version=3.7.1&from=0x1',
  'version=3.7.1&to=-1',
  'version=3.7.1&cluster=11112222333344445',
]) {
  test(`no greeting: "${query}"`, () => assert.equal(parseHandshake(new URLSearchParams(query)), undefined))
}

const welcome = { memberId: 2n, clusterId: self.clusterId, version: '3.7.0', to: self.memberId, peerUrls: [] }
const refusals = [
  { name: 'a member of this cluster', greeting: welcome, want: undefined },
  { name: 'whoever answers', greeting: { ...welcome, to: 0n }, want: undefined },
  { name: 'another cluster', greeting: { ...welcome, clusterId: 1n }, want: 412 },
  { name: 'addressed to another member', greeting: { ...welcome, to: 3n }, want: 412 },
  { name: 'sent with the id of the receiver', greeting: { ...welcome, memberId: self.memberId }, want: 412 },
  { name: 'a removed member', greeting: { ...welcome, memberId: 66n }, want: 410 },
  { name: 'a version that is too old', greeting: { ...welcome, version: '3.5.9' }, want: 412 },
  { name: 'removed from another cluster', greeting: { ...welcome, memberId: 66n, clusterId: 1n }, want: 412 },
]
for (const { name, greeting, want } of refusals) {
  test(`refusalOf: ${name}`, () => assert.equal(checkHandshake(greeting, self, (id) => id === 66n)?.status, want))
}

const versions: readonly [string, string, boolean][] = [
  ['3.7.1', '3.7.9', true],
  ['3.7.1', '3.8.0', true],
  ['3.8.0', '3.7.1', true],
  ['3.7.1', '3.9.0', false],
  ['3.7.1', '4.7.1', false],
  ['3.7.1', '3.7.2-rc.1', true],
  ['3.7.1', 'x', false],
]
for (const [one, other, want] of versions) {
  test(`areVersionsCompatible: ${one} and ${other}`, () => assert.equal(areVersionsCompatible(one, other), want))
}

test('a process that has not joined yet does not claim to belong to another cluster', () => {
  const waiting = { memberId: 0n, clusterId: 0n, version: '3.7.1' }
  const handshake = { ...waiting, memberId: 1n, clusterId: 7n, to: 2n, peerUrls: [] }
  assert.equal(checkHandshake(handshake, waiting, () => false)?.text, 'member ID mismatch')
})
