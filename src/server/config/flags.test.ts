import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { formatGoDuration, parseDuration, parseInteger } from '../../platform/command-line/go-values.ts'
import { editDistance, suggestName } from '../../platform/command-line/suggest-name.ts'
import { configurationPage } from './configuration-page.ts'
import { aliases, type Flag, flags } from './flags.ts'
import { parseUrl, parseUrls } from './urls.ts'

for (const [name, flag] of Object.entries(flags) as [string, Flag<unknown>][]) {
  test(`the definition of --${name} is well formed`, () => {
    assert.match(name, /^[a-z0-9]+(-[a-z0-9]+)*$/)
    assert.match(flag.doc, /^[A-Za-z].*[.:,=a-z0-9]$/)
    // The displayed default must be valid input.
    const shown = flag.kind.show(flag.default)
    assert.deepEqual(flag.kind.parse(shown), flag.default)
  })
}

test('no two flags share a path in the config file', () => {
  const paths = Object.entries(flags).map(([name, flag]) => flag.file ?? name)
  assert.equal(new Set(paths).size, paths.length)
})

test('no alias has the name of a flag', () => {
  for (const alias of Object.keys(aliases)) assert.ok(!Object.hasOwn(flags, alias), alias)
})

test('docs/reference/configuration.md is up to date (npm run generate -- docs)', () => {
  const page = readFileSync(new URL('../../../docs/reference/configuration.md', import.meta.url), 'utf8')
  assert.equal(page, configurationPage())
})

const durationRows: [text: string, ms: number, shown: string][] = [
  ['0', 0, '0s'],
  ['1h', 3_600_000, '1h0m0s'],
  ['1m30s', 90_000, '1m30s'],
  ['.5s', 500, '500ms'],
  ['1.5h', 5_400_000, '1h30m0s'],
  ['-2ms', -2, '-2ms'],
  ['100us', 0.1, '100µs'],
  ['7ns', 0.000007, '7ns'],
  ['1m0.5s', 60_500, '1m0.5s'],
]
for (const [text, ms, shown] of durationRows) {
  test(`duration ${text} is ${ms} ms and is formatted as ${shown}`, () => {
    assert.ok(Math.abs(parseDuration(text) - ms) < 1e-9)
    assert.equal(formatGoDuration(ms), shown)
  })
}

for (const text of ['', '-', '5', 's', '1x', '1s2', '1,5s', '1 s', '1constructor']) {
  test(`duration ${JSON.stringify(text)} is rejected`, () => assert.throws(() => parseDuration(text), /^Error: time: /))
}

test('a formatted duration parses back to the same value', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 1e12 }), (ms) => {
      assert.equal(Math.round(parseDuration(formatGoDuration(ms))), ms)
    }),
  )
})

test("integers parse with Go's syntax in every base", async () => {
  await fc.assert(
    fc.property(fc.maxSafeInteger(), (value) => {
      const range = { min: -Number.MAX_SAFE_INTEGER, max: Number.MAX_SAFE_INTEGER }
      const sign = value < 0 ? '-' : ''
      const size = Math.abs(value)
      for (const text of [size, `0x${size.toString(16)}`, `0o${size.toString(8)}`, `0b${size.toString(2)}`]) {
        assert.equal(parseInteger(`${sign}${text}`, range), value === 0 ? 0 : value)
      }
    }),
  )
})

for (const text of ['', '1.5', '1e3', '0x', '08', 'NaN', ' 1', '٣']) {
  test(`integer ${JSON.stringify(text)} is rejected`, () => {
    assert.throws(() => parseInteger(text, { min: -10, max: 10 }), /parse error|value out of range/)
  })
}

test('URLs: IPv6, sockets, duplicates, order', () => {
  assert.deepEqual(parseUrl(' http://[::1]:2379 '), {
    scheme: 'http',
    host: '::1',
    port: 2379,
    path: '',
    text: 'http://[::1]:2379',
  })
  assert.equal(parseUrl('unix:///tmp/a.sock').path, '/tmp/a.sock')
  assert.equal(parseUrl('unixs://localhost:2379').path, 'localhost:2379')
  assert.deepEqual(
    parseUrls('http://b:1,http://a:0,http://b:1').map(({ text }) => text),
    ['http://a:0', 'http://b:1'],
  )
  for (const text of ['http://a:65536', 'http://a:x', 'http://[::1:2379', 'http://a:', 'a', 'http://', '']) {
    assert.throws(() => parseUrl(text), /^Error: URL /, text)
  }
})

const nearestRows: [given: string, want: string | undefined][] = [
  ['nmae', 'name'],
  ['data_dir', 'data-dir'],
  ['listen-client-url', 'listen-client-urls'],
  ['experimental-snapshot-catchup-entries', 'snapshot-catchup-entries'],
  ['banana', undefined],
]
for (const [given, want] of nearestRows) {
  test(`nearest to ${given}: ${want}`, () => assert.equal(suggestName(given, Object.keys(flags)), want))
}

test('edit distance is 0 for equal strings, symmetric, and at most the longer length', async () => {
  const word = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 8 })
  await fc.assert(
    fc.property(word, word, (a, b) => {
      const distance = editDistance(a, b)
      assert.equal(distance === 0, a === b)
      assert.equal(distance, editDistance(b, a))
      assert.ok(distance <= Math.max(a.length, b.length))
    }),
  )
})
