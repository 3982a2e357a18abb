import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseByteLimit, parseCountLimit } from './parse-limit.ts'

test('sizes take decimal and binary units', () => {
  const sizes = {
    '1': 1,
    '7B': 7,
    '2kB': 2000,
    '1.1 MB': 1_100_000,
    '2GiB': 2 ** 31,
    '1.5Mi': 1.5 * 2 ** 20,
    '1tib': 2 ** 40,
  }
  for (const [text, bytes] of Object.entries(sizes)) assert.equal(parseByteLimit(text), bytes, text)
})

test('zero, negative, ambiguous and unreadable limits are rejected', () => {
  for (const text of ['', '0', '0GiB', '-1', '1.5', '0.0001kB', '2G', '1e3', '0x10', 'lots', '1,000', '8192TiB']) {
    assert.throws(() => parseByteLimit(text), /expected a size/, text)
    assert.throws(() => parseCountLimit(text), /expected a whole number/, text)
  }
  assert.throws(() => parseCountLimit('9007199254740992'))
  assert.equal(parseCountLimit('100000'), 100_000)
})
