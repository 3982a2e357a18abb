import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeRevertHazard, type EndangeredRevert } from './hazard.ts'

const plain = {
  key: '/app/',
  isPrefix: true,
  revision: 5,
  dropsEndedLeases: false,
  includesLeased: false,
  largestBytes: 9,
  currentRevision: 7,
}
const rows: readonly [Partial<EndangeredRevert>, string][] = [
  [{}, '/app/'],
  [{ key: '' }, '--all'],
  [{ key: "-it's", isPrefix: false }, "--exact -- '-it'\\''s'"],
  [{ dropsEndedLeases: true }, '--drop-ended-leases /app/'],
  [{ includesLeased: true }, '--include-leased /app/'],
  [{ largestBytes: 4_000_000 }, '--max-request-bytes=8000000 /app/'],
]

test('the advised command reverts the same keys in the same way', () => {
  for (const [more, end] of rows) {
    const lines = describeRevertHazard({ ...plain, ...more }, 'cause').split('\n')
    assert.deepEqual(lines.slice(2), [
      '  keelsonctl snapshot save revert-7.db',
      `  keelsonctl revert --from-snapshot revert-7.db --to-revision 5 ${end}`,
    ])
  }
})
