import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RequestError } from '../rules/errors.ts'
import { NotLeading, RpcError, SessionExpired } from './errors.ts'

test('instanceof tells the error classes, their subclasses and other values apart', () => {
  class Special extends RequestError {}
  const values = [
    new RequestError('NoLeader'),
    new Special('NoLeader'),
    new SessionExpired(),
    new Error(),
    null,
    'text',
  ]
  const matches = (type: abstract new (...args: never[]) => Error) => values.filter((value) => value instanceof type)
  assert.deepEqual(matches(RequestError), values.slice(0, 2))
  assert.deepEqual(matches(Special), [values[1]])
  assert.deepEqual(matches(SessionExpired), [values[2]])
  assert.deepEqual([...matches(RpcError), ...matches(NotLeading)], [])
})
