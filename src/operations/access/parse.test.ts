import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeFile } from '../key-files/documents.ts'
import type { PositionError } from '../key-files/syntax.ts'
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
      const { enablesAuth, users, quotas } = parseDeclaration(decodeFile(file), undefined)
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
  ['auth: { roles: { root: } }', /auth.roles.root has a reserved name/],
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
  ['quotas:\n  /a:\n', /needs one of bytes/],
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
