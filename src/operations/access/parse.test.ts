import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeTextFile } from '../../base/decode-text.ts'
import type { PositionError } from '../key-files/syntax.ts'
import { formatDeclaration } from './export.ts'
import { parseDeclaration } from './parse.ts'

const yaml = `---
# The shop
auth:
  enabled: Yes
  users:
    007: { permissions: &own [{ prefix: /é/, access: ReadWrite }] }
    other:
      permissions: *own
quotas:
  /é/: { bytes: 500M, keys: 10 }
`

test('a declaration is read however it was saved', () => {
  const own = { permissions: [{ prefix: '/é/', access: 'readwrite' }] }
  const json = JSON.stringify(
    { auth: { enabled: true, users: { '007': own, other: own } }, quotas: { '/é/': { bytes: 5e8, keys: 10 } } },
    null,
    '\t',
  )
  for (const text of [yaml, json]) {
    const crlf = text.replaceAll('\n', '\r\n')
    for (const file of [Buffer.from(text), Buffer.from(`\ufeff${crlf}`), Buffer.from(`\ufeff${crlf}`, 'utf16le')]) {
      const { enablesAuth, users, quotas } = parseDeclaration(decodeTextFile(file), undefined)
      assert.deepEqual([enablesAuth, [...users.keys()]], [true, ['007', 'other', 'root']])
      assert.deepEqual(users.get('other')?.permissions, [{ permType: 2, key: '/\xc3\xa9/', rangeEnd: '/\xc3\xa90' }])
      assert.deepEqual([...quotas], [['/\xc3\xa9/', { bytes: 500_000_000, keys: 10, writeBytesPerSecond: 0 }]])
    }
  }
})

const user = (fields: string): string => `auth:\n  users:\n    shop:\n      ${fields}\n`

for (const [text, expected] of [
  ['# nothing\n', /^Line 1, .*the file is empty/],
  ['auth:\n  user: {}\n', /^Line 2, column 3: auth.user is unknown. Write users/],
  ['auth:\n  users:\n    a:\n    a:\n', /^Line 4, .*auth.users.a appears twice/],
  ['auth: { roles: { root: {} } }', /auth.roles.root has a reserved name/],
  ['auth: { enabled: maybe }', /must be true or false, got "maybe"/],
  [user('password: sesame'), /^Line 4, (?!.*sesame).*Use passwordFile or passwordEnv/],
  [user('{ passwordEnv: A, certificate: true }'), /can have only one of/],
  [user('roles: readers'), /^Line 4, .*roles must be a list/],
  [
    user('permissions: [{ prefix: /a, access: all }]'),
    /^Line 4, .*permissions\[0\].access must be read, write or readwrite, got "all"/,
  ],
  [user('permissions: [{ prefix: , access: read }]'), /needs either a prefix, or a key/],
  [user('permissions: [{ key: b, rangeEnd: a, access: read }]'), /covers no key/],
  ['quotas:\n  /a: { bytes: 1 gig }', /^Line 2, .*quotas.\/a.bytes is "1 gig": expected a size/],
  ['quotas:\n  /a: {}\n', /needs one of bytes/],
  ['quotas: { /a: { keys: 1, <<: { keys: 2 } } }', /<< repeats an earlier field/],
  ['auth: { users: { "a\\nb": 1 } }', /auth.users."a\\x0ab" must be a mapping/],
  ['- a\n'.repeat(100_001), /^Line 100001, column 1: the file exceeds the limit of 100,000/],
  [`a: &a [${'x,'.repeat(400)}]\nb: [${'*a,'.repeat(400)}]`, /^Line 2, .*aliases expanded.*100,000/],
  [`a: &a ${'x'.repeat(20_000)}\nb: [${'*a,'.repeat(400)}]`, /^Line 2, .*aliases expanded.*4 MiB/],
  ['['.repeat(1000), /nested more than 200 levels/],
  ['{}\n---\n{}\n', /^Line 3, .*a second document/],
] as const) {
  test(`an invalid declaration is rejected: ${expected.source}`, () => {
    assert.throws(
      () => parseDeclaration(text, 'yaml'),
      (error: PositionError) => {
        assert.match(error.describe(text), expected)
        return true
      },
    )
  })
}

test('JSON has the same limit as YAML', () => {
  assert.throws(() => parseDeclaration(`[${'1,'.repeat(100_000)}1]`, 'json'), /exceeds the limit of 100,000/)
})

test('nulls, merge keys, numbers and booleans mean what they mean in the values of the chart', () => {
  const { users, roles, quotas, warnings } = parseDeclaration(
    `auth: { users: { gone: null, api: { certificate: y } }, roles: { gone: } }
quotas:
  /gone: ~
  /a: &a { bytes: 2K, keys: 1e3 }
  /b: { <<: [*a, { bytes: 1 }], keys: 10_000 }`,
    'yaml',
  )
  assert.deepEqual([[...users.keys()], users.get('api')?.login, roles.size], [['api'], 'certificate', 0])
  assert.deepEqual(
    [...quotas].map(([prefix, { bytes, keys }]) => `${prefix} ${bytes} ${keys}`),
    ['/a 2000 1000', '/b 2000 10000'],
  )
  assert.equal(warnings.filter((text) => text.includes('gone is null')).length, 3)
})

test('a prefix that ends in * gets a warning', () => {
  const text = `${user('permissions: [{ prefix: /a/*, access: read }]')}quotas: { /b*: { keys: 1 }, /*/c: { keys: 1 } }`
  assert.match(
    parseDeclaration(text, 'yaml').warnings.join('\n'),
    /^auth.users.shop.*not a wildcard.*"\/a\/".*\nquotas.*"\/b".*$/,
  )
})

test('an export has no control characters, and its names are read back unchanged', () => {
  const names = ['<<', 'no', 'null', '"root"', '*a', 'a: b', 'a\nb', '\x1b[8m', '\x9b\x85', '\u202e\u2028', '__proto__']
  const users = Object.fromEntries(names.map((name) => [name, { roles: [name] }]))
  for (const format of ['json', 'yaml'] as const) {
    const text = formatDeclaration({ auth: { users } }, format)
    assert.match(text, /^[ -~\n]+$/)
    assert.match(text, /"no":/)
    const read = [...parseDeclaration(text, format).users].map(([name, { roles }]) => [name, ...roles])
    assert.deepEqual(
      read,
      names.map((name) => [name, name]),
    )
  }
})
