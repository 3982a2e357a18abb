import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { RequestError } from '../../../client/index.ts'
import { adviseOnMissingLogin, followLogin } from './deployment.ts'

test("a call without a user gets advice only in a member's pod whose login has not arrived", (t) => {
  const directory = testDirectory(t)
  const inPod = { KEELSONCTL_MEMBER_URL: 'http://keelson-0.keelson-peers:2379' }
  const error = new RequestError('UserEmpty')
  assert.match(adviseOnMissingLogin(error, inPod, directory) ?? '', /has no login.*kubectl keelson/)
  assert.equal(adviseOnMissingLogin(error, {}, directory), undefined)
  assert.equal(adviseOnMissingLogin(new RequestError('PermissionDenied'), inPod, directory), undefined)
  assert.equal(adviseOnMissingLogin(error, inPod, `${directory}/not-mounted`), undefined)
  writeFileSync(`${directory}/password`, 'secret')
  assert.equal(adviseOnMissingLogin(error, inPod, directory), undefined)
})

test('a login follows its source, and keeps its password while the source fails or is empty', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] })
  const passwords = ['first', new Error('unreachable'), undefined, 'second']
  const login = await followLogin(async () => {
    const password = passwords.shift()
    if (password instanceof Error) throw password
    return password === undefined ? undefined : { user: 'root', password }
  })
  for (const expected of ['first', 'first', 'second']) {
    t.mock.timers.tick(10_000)
    await setImmediate()
    assert.equal(login?.password, expected)
  }
})
