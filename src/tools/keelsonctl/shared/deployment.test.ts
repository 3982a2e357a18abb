import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { followLogin } from './deployment.ts'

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
