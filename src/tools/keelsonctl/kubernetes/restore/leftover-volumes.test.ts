import assert from 'node:assert/strict'
import { test } from 'node:test'
import { selectLeftoverClaims } from './leftover-volumes.ts'

test("only the StatefulSet's own claims that have a volume and no pod are left over", () => {
  const spec = { volumeName: 'volume' }
  const bound = ['data-k-0', 'data-k-1', 'data-k-2', 'data-k-10', 'data-k-2-0', 'data-other-3', 'k-backup']
  const claims = [
    ...bound.map((name) => ({ metadata: { name }, spec })),
    { metadata: { name: 'data-k-3' }, spec: {} },
    { metadata: { name: 'data-k-4', deletionTimestamp: new Date(0) }, spec },
  ]
  assert.deepEqual(selectLeftoverClaims(claims, ['data-k-0', 'data-k-1']), ['data-k-2', 'data-k-10'])
})
