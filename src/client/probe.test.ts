import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ProbeToken } from './probe.ts'

test('a rejected token stays withheld, even if the rejection of an older one arrives later', () => {
  let current = 'second'
  const token = new ProbeToken(() => current)
  token.reject('second')
  token.reject('first')
  assert.equal(token.value, undefined)
  current = 'third'
  assert.equal(token.value, 'third')
})
