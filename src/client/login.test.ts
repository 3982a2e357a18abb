import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RequestError } from '../rules/errors.ts'
import { Login } from './login.ts'

const stale = new RequestError('InvalidAuthToken')
const grant = (token: string) => async () => ({ token })

test('a late rejection of an old token does not discard its replacement', async () => {
  const login = new Login()
  await login.refresh(undefined, grant('old'))
  assert.deepEqual([login.reject(stale, 'old'), login.isCurrent], [true, false])
  await login.refresh(undefined, grant('new'))
  assert.deepEqual([login.reject(stale, 'old'), login.isCurrent, login.token], [true, true, 'new'])
})

test('only an error about the token discards it', async () => {
  const login = new Login()
  for (const reason of ['InvalidAuthToken', 'AuthOldRevision', 'UserEmpty', 'Timeout'] as const) {
    await login.refresh(undefined, grant('token'))
    const isStale = reason !== 'Timeout'
    assert.deepEqual([login.reject(new RequestError(reason), 'token'), login.isCurrent], [isStale, !isStale], reason)
  }
})

test('a denial causes a login only if the call had no token', async () => {
  const login = new Login()
  const denial = new RequestError('PermissionDenied')
  await login.refresh(undefined, () => Promise.reject(new RequestError('AuthNotEnabled')))
  assert.deepEqual([login.reject(denial, undefined), login.isCurrent], [true, false])
  await login.refresh(undefined, grant('token'))
  assert.deepEqual([login.reject(denial, 'token'), login.isCurrent], [false, true])
})

test('calls to one endpoint share a login, which does not delay other endpoints', async () => {
  const login = new Login()
  const hung = login.refresh('a', () => new Promise(() => {}))
  assert.equal(login.refresh('a', grant('unused')), hung)
  await login.refresh('b', grant('token'))
  assert.equal(login.token, 'token')
})

test('a failed login can be repeated, and the token is dropped once authentication is disabled', async () => {
  const login = new Login()
  await assert.rejects(
    login.refresh('a', () => Promise.reject(new RequestError('Timeout'))),
    { reason: 'Timeout' },
  )
  assert.equal(login.isCurrent, false)
  await login.refresh('a', grant('token'))
  await login.refresh('a', () => Promise.reject(new RequestError('AuthNotEnabled')))
  assert.deepEqual([login.token, login.isCurrent], [undefined, true])
})
