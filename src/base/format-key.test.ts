import assert from 'node:assert/strict'
import { test } from 'node:test'
import { keyFromBytes } from './bytes.ts'
import { escapeKey, unescapeKey } from './format-key.ts'

test('printable text stays text, and every other byte is escaped reversibly', () => {
  for (const [bytes, expected] of [
    [Buffer.from('/café/東京 😀/'), '/café/東京 😀/'],
    [Buffer.from('é\x1b\n"\\xff'), String.raw`é\x1b\x0a\x22\x5cxff`],
    [Buffer.from('\ufeff\u202e\u00a0'), String.raw`\xef\xbb\xbf\xe2\x80\xae\xc2\xa0`],
    [Buffer.from([0x2f, 0xc3, 0xa9, 0xff]), String.raw`/\xc3\xa9\xff`],
  ] as const) {
    assert.equal(escapeKey(keyFromBytes(bytes)), expected)
    assert.equal(unescapeKey(expected), keyFromBytes(bytes))
  }
})

test('a backslash that does not start a byte is rejected', () => {
  for (const text of ['a\\', '\\n', '\\xf', '\\xfg']) assert.equal(unescapeKey(text), undefined, text)
})
