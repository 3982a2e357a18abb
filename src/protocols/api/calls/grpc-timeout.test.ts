import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseTimeout } from './grpc-timeout.ts'

test('a timeout is a decimal number and a unit', () => {
  const parsed = ['0m', '007S', '99999999m', '2H', '4999000u'].map(parseTimeout)
  assert.deepEqual(parsed, [{ ms: 0 }, { ms: 7000 }, { ms: 99_999_999 }, { ms: 7_200_000 }, { ms: 4999 }])
})

test('any other character among the digits is an error that quotes them', () => {
  for (const digits of ['-1', '+1', '1.5', '1e3', ' 1', '1/', ':1']) {
    assert.deepEqual(parseTimeout(`${digits}S`), { error: `strconv.ParseUint: parsing "${digits}": invalid syntax` })
  }
})
