import assert from 'node:assert/strict'
import { test } from 'node:test'
import { waitUntilDeleted } from './key-events.ts'
import type { Namespace } from './namespace.ts'

test('after each lost watch, the key is read, and watched from the next revision while it exists', async () => {
  const reads = [
    { header: { revision: 20 }, count: 1 },
    { header: { revision: 30 }, count: 0 },
  ]
  const starts: number[] = []
  const client = {
    kv: { get: async () => reads.shift() },
    async *watch(_key: string, { startRevision }: { startRevision: number }) {
      starts.push(startRevision)
      yield { events: [] }
    },
  }
  await waitUntilDeleted(client as unknown as Namespace, 'key', 5, new AbortController().signal)
  assert.deepEqual([starts, reads], [[5, 21], []])
})
