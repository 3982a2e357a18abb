import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findParts, type RevisionSummary } from './parts.ts'

const full = { count: 10_000, deletedCount: 5000 }
const last = { count: 20, deletedCount: 10 }
const put = { count: 1, deletedCount: 0 }

const cases: readonly (readonly [string, readonly Partial<RevisionSummary>[], number, string])[] = [
  ['the last part finds the earlier ones among other writes', [full, put, full, put, put, last], 5, '0 2 5'],
  ['the first part finds the later ones', [full, put, full, put, put, last, last], 0, '0 2 5'],
  ['an edit that had room for more is complete', [{ count: 800, deletedCount: 400 }, last], 1, '1'],
  ['an edit of another folder is separate', [{ ...full, folder: '/b/' }, last], 1, '1'],
  ['the parts may be in different subfolders', [{ ...full, folder: '/a/y/' }, last], 1, '0 1'],
  ['the writes that filled a folder are no part of its rename', [{ count: 10_000, deletedCount: 0 }, full], 1, '1'],
  ['a put after a large import is separate', [{ count: 10_000, deletedCount: 0 }, put], 0, '0'],
  [
    'large values make a transaction full',
    [
      { ...put, bytes: 800_000 },
      { ...put, bytes: 800_000 },
    ],
    0,
    '0 1',
  ],
  [
    'an undo is no part of the edit that it undoes',
    [
      { ...full, keys: ['a'] },
      { ...full, keys: ['a'] },
    ],
    1,
    '1',
  ],
  ['an edit of an hour later is separate', [full, { ...last, fromMs: 3_600_000 }], 0, '0'],
]

for (const [name, fields, own, wanted] of cases) {
  test(name, async () => {
    const all = fields.map((each, revision) => ({
      revision,
      folder: '/a/x/',
      keys: [],
      bytes: 0,
      fromMs: 0,
      toMs: 0,
      ...put,
      ...each,
    }))
    const parts = await findParts(all[own] ?? assert.fail(), 1 << 20, async (side, revision) =>
      side === 'before'
        ? all.slice(Math.max(0, revision - 3), revision).reverse()
        : all.slice(revision + 1, revision + 4),
    )
    assert.equal(parts.map(({ revision }) => revision).join(' '), wanted)
  })
}
