import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Code } from '../../../rules/errors.ts'
import { RpcError } from './request-context.ts'

test('a cluster that does not respond in time gives a 503, whatever the request', () => {
  for (const code of [Code.Unavailable, Code.DeadlineExceeded]) {
    assert.equal(new RpcError({ code, message: 'context deadline exceeded' }).status, 503)
  }
})
