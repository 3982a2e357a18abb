/**
 * Checks that config files parse as they do in etcd, however people, editors, Windows and generators write and save
 * them.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeTextFile } from '../../base/decode-text.ts'
import { readConfigFile } from './config-file.ts'

/**
 * Uses the constructs found in etcd's example file and in Ansible and Helm output: empty keys, sections, lists, quotes
 * and exponents.
 */
const sample = `# a member
name: 'm1'
data-dir: /var/lib/etcd
wal-dir:
cors:
listen-client-urls: https://10.0.0.1:2379,https://127.0.0.1:2379
initial-cluster: m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380
strict-reconfig-check: false
max-request-bytes: 1.572864e+06
corrupt-check-time: 3600000000000
log-outputs: [stderr]
client-transport-security:
  # for clients
  cert-file: /etc/etcd/m1.pem
  allowed-cn:
  - a
  - b
  trusted-ca-file:
tls-min-version: "TLS1.2"
`
const read = (text: string) => {
  const { values, log } = readConfigFile('f', text)
  return {
    values: Object.fromEntries(values),
    log: log.map(({ msg, fields }) => `${msg} ${fields['key'] ?? ''}`.trim()),
  }
}
const want = read(sample)

test('every key in a config file is parsed to its value', () => {
  const { 'listen-client-urls': clients, ...values } = want.values
  assert.deepEqual(
    (clients as readonly { text: string }[]).map(({ text }) => text),
    ['https://10.0.0.1:2379', 'https://127.0.0.1:2379'],
  )
  assert.deepEqual(values, {
    name: 'm1',
    'data-dir': '/var/lib/etcd',
    'initial-cluster': 'm1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380',
    'strict-reconfig-check': false,
    'max-request-bytes': 1_572_864,
    'corrupt-check-time': 3_600_000,
    'log-outputs': ['stderr'],
    'cert-file': '/etc/etcd/m1.pem',
    'client-cert-allowed-cn': ['a', 'b'],
    'tls-min-version': 'TLS1.2',
  })
  assert.deepEqual(want.log, [])
})

const everyLineEnds = (end: string): Buffer => Buffer.from(sample.replaceAll('\n', end))
const saved: readonly { name: string; bytes: Buffer }[] = [
  { name: 'with a byte order mark', bytes: Buffer.from(`\ufeff${sample}`) },
  { name: 'with CRLF line endings', bytes: everyLineEnds('\r\n') },
  { name: 'with CR line endings', bytes: everyLineEnds('\r') },
  { name: 'with trailing spaces', bytes: everyLineEnds('  \n') },
  { name: 'with trailing tabs', bytes: everyLineEnds('\t\n') },
  { name: 'in UTF-16', bytes: Buffer.from(`\ufeff${sample}`, 'utf16le') },
  { name: 'in big-endian UTF-16', bytes: Buffer.from(`\ufeff${sample}`, 'utf16le').swap16() },
  { name: 'with document markers', bytes: Buffer.from(`%YAML 1.1\n---\n${sample}...\n`) },
  { name: 'with uppercase keys', bytes: Buffer.from(sample.replaceAll(/^ *[a-z-]+:/gm, (key) => key.toUpperCase())) },
]
for (const { name, bytes } of saved) {
  test(`a config file saved ${name} parses to the same values`, () =>
    assert.deepEqual(read(decodeTextFile(bytes)), want))
}

const rows: readonly { text: string; values: Record<string, unknown>; log?: readonly string[] }[] = [
  { text: 'corrupt-check-time: 1e9', values: { 'corrupt-check-time': 1000 } },
  { text: 'corrupt-check-time: 1_000_000_000', values: { 'corrupt-check-time': 1000 } },
  { text: 'log-outputs: []', values: {} },
  { text: 'client-transport-security: ~', values: {} },
  { text: 'max-txn-ops: !!int "7"', values: { 'max-txn-ops': 7 } },
  {
    text: 'peer-transport-security: &tls\n  cert-file: /c\nclient-transport-security:\n  <<: *tls',
    values: { 'peer-cert-file': '/c', 'cert-file': '/c' },
  },
  {
    text: 'name: a\nname: b',
    values: { name: 'b' },
    log: ['duplicate key in the config file; using the last value name'],
  },
  {
    text: 'name: a\n---\nname: b',
    values: { name: 'a' },
    log: ['the config file has several documents; only the first one counts'],
  },
]
for (const { text, values, log = [] } of rows) {
  test(`a config file: ${JSON.stringify(text)}`, () => assert.deepEqual(read(text), { values, log }))
}

const lines = (count: number, lineOf: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => lineOf(i)).join('\n')

test('a key that is repeated up to the limit has its last value, and one warning', () => {
  const log = ['duplicate key in the config file; using the last value name']
  assert.deepEqual(read(lines(10_000, (i) => `name: m${i}`)), { values: { name: 'm9999' }, log })
})

test('valid escapes, and backslashes outside double quotes, are read', () => {
  assert.equal(read(String.raw`name: "\\q\x41\u00fc\U0001F600\""`).values['name'], '\\qAü😀"')
  assert.equal(read('name: |-\n  "\\q"').values['name'], '"\\q"')
})

const tooLarge =
  /cannot read config file .*: Line \d+, column \d+: .* limit of 10,000 fields and list items. Check that/
const unbounded: Record<string, readonly [text: string, error: RegExp]> = {
  'too many keys': [lines(10_001, (i) => `k${i}: v`), tooLarge],
  'a list of a million items': [`items:\n${'- a\n'.repeat(1e6)}`, tooLarge],
  'too many keys without values': [`{${lines(10_001, (i) => `k${i},`)}}`, tooLarge],
  'merges that multiply': [
    `a0: &a0 {x: y}\n${lines(40, (i) => `a${i + 1}: &a${i + 1} {<<: [*a${i}, *a${i}]}`)}`,
    tooLarge,
  ],
  'a string of invalid escapes': [`a: "${'\\q'.repeat(1e6)}"`, /Line 1, column 5: invalid escape sequence/],
  'an alias that contains itself': ['a: &a {b: *a}', /nested more than 200 levels deep/],
  'deep lists': [`a:\n${'- '.repeat(9000)}b`, /cannot read config file/],
  'UTF-16 without a byte order mark': [
    Buffer.from('name: m', 'utf16le').toString(),
    /UTF-16 without a byte order mark/,
  ],
}
for (const [name, [text, error]] of Object.entries(unbounded))
  test(`a config file with ${name} is rejected`, () => assert.throws(() => read(text), error))

const misshapen: readonly (readonly [text: string, error: RegExp])[] = [
  [
    'name: a\ninitial-cluster:\n  a: http://h:1',
    /initial-cluster in \S+ at line 3, column 3: want a value .* as in "a=http/,
  ],
  ['initial-cluster:\n  - a: http://h:1', /initial-cluster .* at line 2, column 3: want a value/],
  ['{"Initial-Cluster": {}}', /Initial-Cluster .* at line 1, column 21: want a value/],
  ['data-dir: {{ dir }}', /data-dir .* at line 1, column 11: this looks like a \{\{ template \}\}/],
  ['listen-client-urls:\n- {{ url }}', /listen-client-urls .*template/],
  ['peer-transport-security: {{ tls }}', /peer-transport-security .*template/],
  ['{{ settings }}', /template/],
  ['client-transport-security:\n  cert-file: {a: b}', /client-transport-security.cert-file .* at line 2, column 14/],
  ['client-transport-security: /etc/tls', /want nested keys/],
  ['client-transport-security:\n- cert-file: /c', /want nested keys/],
  ['feature-gates:\n  LeaseCheckpoint: true', /feature-gates .* without nested keys/],
  ['experimental-initial-corrupt-check: {a: b}', /without nested keys/],
  ['data-dir: [/a, /b]', /want one value, not a list of 2/],
]
for (const [text, error] of misshapen) {
  test(`a value of the wrong shape is rejected: ${JSON.stringify(text)}`, () => assert.throws(() => read(text), error))
}

test('initial-cluster may be a list', () => {
  assert.deepEqual(read('initial-cluster:\n- a=http://h:1\n- b=http://h:2').values, {
    'initial-cluster': 'a=http://h:1,b=http://h:2',
  })
})
