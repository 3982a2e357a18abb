import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCall, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { AuthRoleAddRequest, AuthUserAddRequest } from '../../../generated/etcdserverpb/auth.ts'
import { authHandlers } from './auth.ts'

const rows = [
  { name: "etcd's maximum length", text: 'n'.repeat(32_768), taken: true },
  { name: 'one byte too long', text: 'n'.repeat(32_769), taken: false },
  { name: 'the limit is in bytes, not characters', text: 'ö'.repeat(16_385), taken: false },
]
for (const { name, text, taken } of rows) {
  test(`the name of a new user or role: ${name}`, async () => {
    const backend = fakeMemberPort()
    const handlers = authHandlers(backend)
    const calls = { role: new FakeCall(), user: new FakeCall(), certified: new FakeCall() }
    handlers.roleAdd(AuthRoleAddRequest.create({ name: text }), calls.role)
    handlers.userAdd(AuthUserAddRequest.create({ name: text, password: 'x' }), calls.user)
    handlers.userAdd(AuthUserAddRequest.create({ name: text, options: { noPassword: true } }), calls.certified)
    for (const call of Object.values(calls)) {
      await call.answered
      if (!taken) assert.match(call.failure?.message ?? '', /longer than 32768 bytes/)
    }
    assert.equal(backend.proposed.length, taken ? 3 : 0)
  })
}
