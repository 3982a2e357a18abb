/** How `CallAdmission` treats a login, with which the Go client begins a stream. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCall, FakeTimers, fakeMemberPort } from '../../../../test/support/fakes/api.ts'
import { AuthenticateRequest, AuthService } from '../../../generated/etcdserverpb/auth.ts'
import { RequestError } from '../../../rules/errors.ts'
import { CallAdmission } from './call-admission.ts'

function admitLogin(leaderlessMs: number): unknown {
  const member = fakeMemberPort({ hasLeader: () => false, leaderlessMs: () => leaderlessMs })
  const admission = new CallAdmission(member, new FakeTimers(), { onClientRequest: () => {} })
  const request = AuthenticateRequest.create({ name: 'root', password: 'secret' })
  const rejection = admission.unary(AuthService.methods.authenticate, request, new FakeCall({ hasleader: 'true' }))
  return rejection instanceof RequestError ? rejection.reason : rejection
}

test('a login that requires a leader is accepted during an election, and rejected after three election timeouts', () => {
  assert.equal(admitLogin(2_999), undefined)
  assert.equal(admitLogin(3_000), 'NoLeader')
})
