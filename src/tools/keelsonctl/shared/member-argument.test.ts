import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseMemberId } from './member-argument.ts'

const members = [
  { id: 0xa1n, name: 'first' },
  { id: 0xb2n, name: 'db1' },
  { id: 0xc3n, name: 'a1' },
  { id: 0xd4n, name: 'default' },
  { id: 0xe5n, name: 'default' },
  { id: 0xf6n, name: '' },
]

const chosen = [
  { name: 'a name selects its member', given: 'first', want: 0xa1n },
  { name: 'a name that is valid hex selects its member', given: 'db1', want: 0xb2n },
  { name: "an existing member's ID wins over another member's name", given: 'a1', want: 0xa1n },
  { name: 'an ID may have capitals and leading zeros', given: '00F6', want: 0xf6n },
  { name: 'an unknown ID is left for the cluster to reject', given: '77', want: 0x77n },
]
for (const { name, given, want } of chosen) test(name, () => assert.equal(chooseMemberId(given, members), want))

const rejected = [
  { name: 'a shared name is rejected with the IDs', given: 'default', message: /^2 members are named .*\(d4, e5\)$/ },
  { name: 'an empty word does not select an unstarted member', given: '', message: /^no member has the name or ID ""/ },
  { name: 'the start of a name selects no member', given: 'firs', message: /"firs"\n'keelsonctl member list'/ },
]
for (const { name, given, message } of rejected)
  test(name, () => assert.throws(() => chooseMemberId(given, members), { code: 128, message }))

test("a gRPC proxy's list resolves no name, and leaves an ID to the cluster", () => {
  const proxies = [{ id: 0n, name: 'host' }]
  for (const given of ['first', 'host']) assert.throws(() => chooseMemberId(given, proxies), /through a gRPC proxy/)
  assert.equal(chooseMemberId('a1', proxies), 0xa1n)
})
