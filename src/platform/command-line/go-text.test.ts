import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { formatByteSize } from '../../base/format-size.ts'
import { escapedHex, formatLeaseId, parseInt64, parseLeaseId, parseMemberId, quote, unquote } from './go-text.ts'

const quoted = [
  { name: 'plain text', bytes: Buffer.from('foo bar'), want: '"foo bar"' },
  { name: 'letters of any script', bytes: Buffer.from('é日本'), want: '"é日本"' },
  { name: 'quotes, backslashes and tabs', bytes: Buffer.from('a"b\\c\t\n'), want: '"a\\"b\\\\c\\t\\n"' },
  { name: 'invalid UTF-8 bytes', bytes: Buffer.of(0x61, 0xff, 0xc3), want: '"a\\xff\\xc3"' },
  { name: 'control characters', bytes: Buffer.of(0, 1, 0x7f), want: '"\\x00\\x01\\x7f"' },
  { name: 'a non-printing character', bytes: Buffer.from('\u200b'), want: '"\\u200b"' },
  { name: 'overlong encodings, which are invalid UTF-8', bytes: Buffer.of(0xc0, 0x80), want: '"\\xc0\\x80"' },
]

for (const { name, bytes, want } of quoted) test(`quote: ${name}`, () => assert.equal(quote(bytes), want))

test('unquote reverses quote for any bytes', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
      assert.deepEqual(unquote(quote(bytes).slice(1, -1)), Buffer.from(bytes))
    }),
  )
})

test('unquote rejects an escape that Go does not support', () => {
  assert.throws(() => unquote('\\q'), /unknown escape/)
})

const sizes = [
  { bytes: 0, want: '0 B' },
  { bytes: 9, want: '9 B' },
  { bytes: 544, want: '544 B' },
  { bytes: 3300, want: '3.3 kB' },
  { bytes: 20480, want: '20 kB' },
  { bytes: 2147483648, want: '2.1 GB' },
]

for (const { bytes, want } of sizes)
  test(`${bytes} bytes are shown as ${want}`, () => assert.equal(formatByteSize(bytes), want))

test("ids are parsed as 64-bit hex, and invalid ones are rejected with Go's messages", () => {
  assert.equal(parseMemberId('ffffffffffffffff'), 2n ** 64n - 1n)
  assert.throws(() => parseMemberId('zz'), { message: 'strconv.ParseUint: parsing "zz": invalid syntax' })
  assert.throws(() => parseMemberId('-1'), { message: 'strconv.ParseUint: parsing "-1": invalid syntax' })
  assert.throws(() => parseLeaseId('ffffffffffffffff'), {
    message: 'strconv.ParseInt: parsing "ffffffffffffffff": value out of range',
  })
  assert.equal(parseInt64('-5'), -5n)
})

test('lease ids are formatted as 16 hex digits, and bytes as hex escapes', () => {
  assert.equal(formatLeaseId(0x77n), '0000000000000077')
  assert.equal(escapedHex(Buffer.from('é')), '\\xc3\\xa9')
})
