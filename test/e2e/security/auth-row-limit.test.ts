import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { TestServer } from '../../../src/testing/index.ts'
import { fullFormOnly } from '../../support/full-form.ts'

test('the size of a role is limited before authentication is enabled', { skip: fullFormOnly }, async () => {
  await using server = await TestServer.start()
  await using client = new Client({ endpoints: server.endpoints })
  const grant = (i: number) => client.auth.grantPermission('r', 'read', String(i % 10).repeat(2 ** 20 - 16 + i))
  await client.auth.addRole('r')
  for (let i = 0; i < 16; i++) await grant(i)
  await assert.rejects(grant(16), /longer than 16 MiB/)
})
