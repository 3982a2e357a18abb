import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { HistoryMismatch } from './errors.ts'
import { checkCompaction, checkHash } from './hash-check.ts'
import type { RemoteMember } from './remote-member.ts'

/** Compares the source's successive hashes with the hash 1. */
async function compare(hashes: number[], { keys = 1 } = {}): Promise<number | undefined> {
  const clock = new SimulatedClock()
  const source = {
    readHash: async () => ({ hash: hashes.shift(), compactRevision: 2 }),
    range: async () => ({ count: keys }),
  }
  const { signal } = new AbortController()
  const [found] = await Promise.all([
    checkHash(source as unknown as RemoteMember, { revision: 5, expect: async () => 1, clock, signal }),
    setImmediate().then(() => clock.advance(1_000)),
  ])
  return found?.hash
}

test('a hash that differs is a mismatch only the second time, and not for a compacted source without keys', async () => {
  assert.deepEqual([await compare([1]), await compare([2, 1]), await compare([2, 2], { keys: 0 })], [1, 1, undefined])
  await assert.rejects(compare([2, 2]), HistoryMismatch)
})

test('a source that has compacted less than the copy has another history', async () => {
  const source: Partial<RemoteMember> = {
    readRevision: async () => 20,
    readCompactRevision: async (known) => Math.max(known, 10),
  }
  await checkCompaction(source as RemoteMember, 10)
  await assert.rejects(checkCompaction(source as RemoteMember, 11), HistoryMismatch)
})
