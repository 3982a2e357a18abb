import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { inRange, keyRange, openEnd } from '../../base/bytes.ts'
import { type Permission, PermissionType } from '../../generated/authpb/auth.ts'
import { Grants, isGrantable } from './grants.ts'

const { READ, WRITE, READWRITE } = PermissionType

function read(...ranges: readonly (readonly [string, string])[]): Grants {
  return new Grants(ranges.map(([key, rangeEnd]) => ({ permType: READ, key, rangeEnd })))
}

test('adjacent or overlapping ranges are merged, in any order', () => {
  const grants = read(['c', 'e'], ['a', 'c'], ['b', 'd'])
  assert.ok(grants.allow('read', 'a', 'e'))
  assert.ok(!grants.allow('read', 'a', 'e\0'))
  assert.ok(!read(['a', 'c'], ['d', 'e']).allow('read', 'a', 'e'))
})

test('a single key covers no larger range, but merges with adjacent ranges', () => {
  const key = read(['a', ''])
  assert.ok(key.allow('read', 'a', ''))
  assert.ok(key.allow('read', 'a', 'a\0'))
  assert.ok(!key.allow('read', 'a', 'b'))
  assert.ok(read(['a', ''], ['a\0', 'b']).allow('read', 'a', 'b'))
})

test('only an open-ended grant covers an open-ended range', () => {
  assert.ok(read(['b', openEnd]).allow('read', 'c', openEnd))
  assert.ok(read(['b', openEnd], ['a', 'c']).allow('read', 'a', openEnd))
  assert.ok(!read(['a', '\xff\xff']).allow('read', 'a', openEnd))
})

test('an inverted range is allowed if its start key is readable', () => {
  const grants = read(['b', 'e'])
  for (const rangeEnd of ['d', 'b', 'a']) assert.ok(grants.allow('read', 'd', rangeEnd), rangeEnd)
  assert.ok(!grants.allow('read', 'e', 'c'))
})

test('READ and WRITE are separate, READWRITE grants both, and an unknown type grants nothing', () => {
  const grants = new Grants([
    { permType: READ, key: 'r', rangeEnd: '' },
    { permType: WRITE, key: 'w', rangeEnd: '' },
    { permType: READWRITE, key: 'b', rangeEnd: '' },
    { permType: 7 as PermissionType, key: 'x', rangeEnd: '' },
  ])
  const allowed = (access: 'read' | 'write') => ['r', 'w', 'b', 'x'].filter((key) => grants.allow(access, key, ''))
  assert.deepEqual(allowed('read'), ['r', 'b'])
  assert.deepEqual(allowed('write'), ['w', 'b'])
})

test('only single keys and non-empty ranges can be granted', () => {
  for (const [key, rangeEnd] of [
    ['a', ''],
    ['a', 'b'],
    ['a', openEnd],
    ['\0', openEnd],
  ] as const) {
    assert.ok(isGrantable({ key, rangeEnd }), JSON.stringify([key, rangeEnd]))
  }
  for (const [key, rangeEnd] of [
    ['', ''],
    ['', openEnd],
    ['b', 'a'],
    ['a', 'a'],
  ] as const) {
    assert.ok(!isGrantable({ key, rangeEnd }), JSON.stringify([key, rangeEnd]))
  }
})

// Range bounds have up to two letters and keys up to three, so every gap between ranges contains one of these keys.
const letters = ['\0', 'a', 'b']
const words = (length: number): string[] =>
  length === 0 ? [''] : words(length - 1).flatMap((word) => ['', ...letters].map((letter) => word + letter))
const keys = [...new Set(words(3))].filter((key) => key !== '')

test('merged permissions allow a range exactly if each of its keys is allowed', async () => {
  const end = fc.constantFrom(...new Set(words(2).filter((word) => word !== '')))
  const range = fc
    .record({ key: end, rangeEnd: fc.oneof(fc.constant(''), fc.constant(openEnd), end) })
    .filter(isGrantable)
  const permission: fc.Arbitrary<Permission> = fc
    .tuple(range, fc.constantFrom(READ, WRITE, READWRITE))
    .map(([held, permType]) => ({ ...held, permType }))
  await fc.assert(
    fc.property(fc.array(permission, { maxLength: 6 }), range, (permissions, asked) => {
      const grants = new Grants(permissions)
      for (const [access, type] of [
        ['read', READ],
        ['write', WRITE],
      ] as const) {
        const isGranted = (key: string) =>
          permissions.some(
            (held) =>
              (held.permType === type || held.permType === READWRITE) &&
              inRange(keyRange(held.key, held.rangeEnd), key),
          )
        const wanted = keys.filter((key) => inRange(keyRange(asked.key, asked.rangeEnd), key)).every(isGranted)
        assert.equal(grants.allow(access, asked.key, asked.rangeEnd), wanted)
      }
    }),
    { numRuns: 2_000 },
  )
})
