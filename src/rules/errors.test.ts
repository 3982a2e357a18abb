import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Code, codeNames, errorTable, RequestError } from './errors.ts'

test('a request error has the message and code of its table row', () => {
  const error = new RequestError('Compacted')
  assert.equal(error.message, 'etcdserver: mvcc: required revision has been compacted')
  assert.equal(error.code, Code.OutOfRange)
  assert.equal(error.reason, 'Compacted')
})

test('error messages are unique, because clients identify errors by message', () => {
  const texts = Object.values(errorTable).map(({ text }) => text)
  assert.equal(new Set(texts).size, texts.length)
})

test('status codes have the same numbers as in gRPC', () => {
  assert.equal(codeNames.length, 17)
  assert.equal(codeNames[Code.Unauthenticated], 'Unauthenticated')
})
