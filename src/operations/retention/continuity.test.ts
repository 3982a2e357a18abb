/** The cases that are too large or too rare for real clusters. test/e2e/backup/snapshot-retention.test.ts has the others. */
import assert from 'node:assert/strict'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { findDiscontinuity } from './continuity.ts'
import { encodeFingerprint, readFingerprint } from './fingerprint.ts'
import type { Change, History } from './history.ts'

function put(main: number, createRevision: number, keyNumber = createRevision): Change {
  return { main, sub: 0, createRevision, keyNumber, keyHash: -createRevision, rowHash: -main }
}

function history(changes: readonly Change[], rest: Partial<History> = {}): History {
  const revision = changes.at(-1)?.main ?? 1
  return {
    revision,
    appliedIndex: revision,
    compactRevision: revision,
    memberIds: ['a'],
    hashMask: ~0,
    async *changes() {
      yield changes
    },
    [Symbol.asyncDispose]: async () => {},
    ...rest,
  }
}

function decode(file: Buffer): Promise<History> {
  return readFingerprint(
    { bytes: file.length, read: async (to, at) => file.copy(to, 0, at), close: async () => {} },
    '',
  )
}

const many = Array.from({ length: 20_000 }, (_, index) => put(index + 2, index + 2))
const differsBy = (revision: number) => `its history differs by revision ${revision}`
const untracked = history([put(2, 2), put(4, 4, 0)])

for (const [name, older, newer, expected] of [
  ['a replaced member continues a history', history(many), history(many, { memberIds: ['b', 'a'] }), undefined],
  [
    'other members do not continue an equal history',
    history([]),
    history([], { memberIds: ['b'] }),
    'none of its members ever belonged to this cluster',
  ],
  [
    'one other value among many is a contradiction',
    history(many),
    history(many.with(17_000, { ...put(17_002, 17_002), rowHash: 1 })),
    differsBy(17_002),
  ],
  [
    'without an origin, a history needs a surviving key',
    history([put(2, 2)]),
    history([put(5, 5)]),
    'none of its keys is left in this cluster',
  ],
  [
    'a change that only the newer snapshot has kept at the compact revision continues a history',
    history([{ ...put(3, 3), sub: 1 }]),
    history([put(3, 0), { ...put(3, 3), sub: 1 }]),
    undefined,
  ],
  ['an update of an untracked key continues a history', untracked, history([put(2, 2), put(5, 4)]), undefined],
  [
    'an unknown old key is a contradiction, even if some keys are untracked',
    untracked,
    history([put(2, 2), put(5, 3)]),
    differsBy(3),
  ],
] as const) {
  test(`${name}, with or without a fingerprint`, async () => {
    assert.equal(await findDiscontinuity(newer, older), expected)
    assert.equal(await findDiscontinuity(newer, await decode(await buffer(encodeFingerprint(older, '')))), expected)
  })
}

test('a fingerprint that is changed or cut at any byte never permits a deletion', async () => {
  const newer = history([put(9, 2)])
  const file = await buffer(encodeFingerprint(history([put(2, 2), put(3, 3)]), ''))
  const compare = async (bytes: Buffer) => findDiscontinuity(newer, await decode(bytes))
  assert.equal(await compare(file), undefined)
  for (let at = 0; at < file.length; at++) {
    for (const damaged of [file.subarray(0, at), Buffer.from(file).fill(file.readUInt8(at) ^ 1, at, at + 1)])
      assert.match((await compare(damaged).catch(String)) ?? '', /FingerprintInvalid|differs/, `byte ${at}`)
  }
})
