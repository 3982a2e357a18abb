import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Counters, findContradiction } from './counters.ts'

const before: Counters = { revision: 10, keys: 4, authRevision: 2, leases: 1, leaseGrants: 0 }
const cases: [name: string, peer: Partial<Counters>, after: Partial<Counters>, found?: string][] = [
  ['equal readings', { leaseGrants: 9 }, {}],
  ['writes between the readings', { revision: 11, keys: 9 }, { revision: 12 }],
  ['a paused apply', { keys: undefined }, {}],
  ['a lease that came and went', { leases: 2 }, { leaseGrants: 1 }],
  ['a revoked lease', {}, { leases: 0 }],
  ['a new user', {}, { authRevision: 3 }],
  ['an older peer', { revision: 9 }, { revision: 12 }, 'is at revision 9 instead of 10'],
  ['a newer peer', { revision: 13 }, { revision: 12 }, 'is at revision 13 instead of 12'],
  ['other keys', { keys: 5 }, {}, 'has 5 keys instead of 4 at revision 10'],
  ['other users', { authRevision: 3 }, {}, 'is at auth revision 3 instead of 2'],
  ['other leases', { leases: 0 }, {}, 'has 0 leases instead of 1'],
]

for (const [name, peer, after, found] of cases) {
  test(`one history ${found === undefined ? 'explains' : 'cannot explain'} ${name}`, () => {
    assert.equal(findContradiction(before, { ...before, ...peer }, { ...before, ...after }), found)
  })
}
