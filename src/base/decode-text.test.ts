import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeKeyFile, decodeTextFile, decodeUtf8 } from './decode-text.ts'

const text = 'name: müller \ufffd\r\n'
const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le')
const files = [Buffer.from(text), Buffer.from(`\ufeff${text}`), utf16, Buffer.from(utf16).swap16()]

test('a file may be UTF-8, or UTF-16 in the byte order of its BOM, and may contain U+FFFD', () => {
  for (const file of files) assert.deepEqual([decodeTextFile(file), decodeKeyFile(file)], [text, text])
})

test('invalid UTF-8 is reported at its line, also after a valid U+FFFD and at the end of the file', () => {
  const invalid = [Buffer.from('müller\n', 'latin1'), Buffer.from('€').subarray(0, 2), Buffer.from([0xef, 0xbf])]
  for (const bytes of invalid)
    assert.throws(
      () => decodeTextFile(Buffer.concat([Buffer.from(`\ufeff${text}\n`), bytes])),
      /^EncodingError: line 3 is not UTF-8: convert it to UTF-8$/,
    )
})

test('truncated UTF-16 and a lone surrogate are rejected', () => {
  for (const file of [utf16.subarray(0, -1), Buffer.from('\ufeffa\ud800b', 'utf16le')])
    assert.throws(() => decodeTextFile(file), /has a UTF-16 byte order mark but is not valid UTF-16/)
})

test('a body is UTF-8 only, and a rejected one does not affect the next', () => {
  assert.throws(() => decodeUtf8(utf16), /line 1 is not UTF-8/)
  assert.throws(() => decodeUtf8(Buffer.from('€').subarray(0, 2), 7), /line 7 is not UTF-8/)
  assert.equal(decodeUtf8(Buffer.from(`\ufeff${text}`)), text)
})

test('a key file may have a comment in another encoding', () => {
  assert.equal(decodeKeyFile(Buffer.from('# Müller\nKEY\n', 'latin1')), '# M\ufffdller\nKEY\n')
})
