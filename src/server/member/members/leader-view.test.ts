import assert from 'node:assert/strict'
import { test } from 'node:test'
import { leaderView } from './leader-view.ts'

test('a voter that is connected and has the whole log, but does not respond, is not active', () => {
  const ids = [1n, 2n, 3n]
  const progress = new Map(ids.map((id) => [id, { match: 9 }]))
  const parts = {
    config: { electionTimeoutMs: 1_000 },
    consensus: {
      fullStatus: () => ({ role: 'leader', id: 1n, commit: 9, lastIndex: 9, progress }),
      silentMs: (id: bigint) => (id === 3n ? 5_000 : 100),
    },
    machine: { membership: { members: () => ids.map((id) => ({ id, isLearner: false })) } },
    peers: { connectivity: { isStablyConnected: () => true } },
  } as unknown as Parameters<typeof leaderView>[0]
  assert.deepEqual(leaderView(parts)?.voters.active, new Set([1n, 2n]))
})
