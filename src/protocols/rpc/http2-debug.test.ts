import assert from 'node:assert/strict'
import test from 'node:test'
import { headerField } from './http2/header-field.ts'
import { createHeaderPrinter } from './http2-debug.ts'

test('GODEBUG=http2debug=2 prints each header field as Go does, including quotes and raw bytes', () => {
  const lines: string[] = []
  const print = createHeaderPrinter('gctrace=0,http2debug=2', (line) => lines.push(line))
  print?.([headerField(':authority', 'localhost:2379'), headerField('x-odd', 'a "b" \xff')])
  const [first = '', second = ''] = lines
  assert.match(first, /^\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d http2: decoded hpack field header field ":authority" = /)
  assert.ok(first.endsWith(' = "localhost:2379"\n'), first)
  assert.ok(second.endsWith(' "x-odd" = "a \\"b\\" \\xff"\n'), second)
})

for (const godebug of [undefined, '', 'http2debug=1', 'http2debug=20', 'http2client=0']) {
  test(`GODEBUG=${godebug} installs no listener`, () => {
    assert.equal(createHeaderPrinter(godebug), undefined)
  })
}
