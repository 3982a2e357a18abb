import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type CallOrigin, Clients, readToken } from './clients.ts'

function callOf({ token, ...origin }: Partial<CallOrigin> & { token?: string }): CallOrigin {
  return { commonName: undefined, metadata: (name) => (name === 'token' ? token : undefined), ...origin }
}

function clientsWith(users: Record<string, string>): Clients {
  const clients = new Clients()
  clients.findUser = (call) => users[readToken(call) ?? '']
  return clients
}

for (const [origin, id] of [
  [{ token: 'Bearer t', commonName: 'web', peer: '10.0.0.7:1' }, 'user:ann'],
  [{ token: 'forged', commonName: 'web', peer: '10.0.0.7:1' }, 'cert:web'],
  [{ commonName: '', peer: '10.0.0.7:51234' }, 'address:10.0.0.7'],
  [{ peer: '2001:db8::1:51234' }, 'address:2001:db8::1'],
  [{ peer: 'unknown' }, 'local'],
  [{}, 'local'],
] as const) {
  test(`a call with ${JSON.stringify(origin)} belongs to ${id}`, () => {
    assert.equal(clientsWith({ t: 'ann' }).identify(callOf(origin)).id, id)
  })
}

test('one connection carries the calls of several users, and a token counts once the member knows it', () => {
  const users: Record<string, string> = { a: 'ann' }
  const clients = clientsWith(users)
  const connection = {}
  const idOf = (token: string): string => clients.identify(callOf({ token, connection })).id
  assert.deepEqual([idOf('a'), idOf('b')], ['user:ann', 'local'])
  users['b'] = 'bob'
  assert.deepEqual([idOf('b'), idOf('a')], ['user:bob', 'user:ann'])
})

test('a member is shared while several clients are active, however many connections one client has', () => {
  const clients = new Clients()
  for (const peer of ['10.0.0.1:1', '10.0.0.1:2']) clients.identify(callOf({ peer }))
  assert.equal(clients.isShared, false)
  clients.identify(callOf({ peer: '10.0.0.2:1' }))
  assert.equal(clients.isShared, true)
  for (let i = 0; i < 30; i++) clients.tick()
  assert.equal(clients.isShared, false)
})
