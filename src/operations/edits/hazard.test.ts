import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EditResponse, KeyChange } from '../../generated/keelson/explorer.ts'
import { findHazard } from './hazard.ts'
import type { Revert } from './model.ts'

const rows: readonly [Partial<Revert>, number, string][] = [
  [{}, 9, '/app/'],
  [{ key: '' }, 9, '--all'],
  [{ key: "-it's", prefix: false }, 9, "--exact -- '-it'\\''s'"],
  [{ dropEndedLeases: true }, 9, '--drop-ended-leases /app/'],
  [{ includeLeased: true }, 9, '--include-leased /app/'],
  [{}, 4_000_000, '--max-request-bytes=8000000 /app/'],
]

test('the advised command reverts the same keys in the same way', async () => {
  for (const [more, afterBytes, end] of rows) {
    const refusal = await findHazard([
      {
        edit: { case: 'revert', value: { key: '/app/', prefix: true, revision: 5, ...more } },
        preview: EditResponse.create({ hazard: 'cause' }),
        planRevision: 7,
        changes: [KeyChange.create({ afterBytes })],
      },
    ])
    assert.deepEqual(refusal?.split('\n').slice(2), [
      '  keelsonctl snapshot save revert-7.db',
      `  keelsonctl revert --from-snapshot revert-7.db --to-revision 5 ${end}`,
    ])
  }
})
