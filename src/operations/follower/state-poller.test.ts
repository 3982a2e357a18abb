import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import type { Copy } from './copy.ts'
import type { RemoteMember } from './remote-member.ts'
import { StatePoller } from './state-poller.ts'

const { signal } = new AbortController()

/** The copy knows its leases with a TTL of 10 seconds, and the source has them with 20. */
function scene(known: bigint[], listLeases: () => Promise<bigint[]>) {
  const calls: string[] = []
  const copy: Partial<Copy> = {
    compactRevision: 3,
    listLeases: () => [...known],
    getLeaseTtl: (id) => (known.includes(id) ? 10 : undefined),
    updateLeases: async ({ granted, revoked }) => void calls.push(`grant [${[...granted.keys()]}] revoke [${revoked}]`),
    compact: async (revision) => void calls.push(`compact ${revision}`),
  }
  const source: Partial<RemoteMember> = {
    listLeases,
    readRevision: async () => 7,
    readLeaseTtls: async (ids) => new Map(ids.map((id) => [id, 20])),
  }
  const reach = async (revision: number): Promise<void> => {
    await setImmediate()
    calls.push(`reach ${revision}`)
  }
  return {
    calls,
    poller: new StatePoller({ copy: copy as Copy, source: source as RemoteMember, clock: new SimulatedClock(), reach }),
  }
}

test('a missing lease is revoked after its keys are deleted, unless it is newer than the list', async () => {
  const known = [1n, 2n]
  const { poller, calls } = scene(known, async () => {
    known.push(4n)
    return [2n, 3n]
  })
  await poller.copyLeases(signal)
  assert.deepEqual(calls, ['reach 7', 'grant [3] revoke [1]'])
})

test('a slow list of leases is not applied after a newer one', async () => {
  const lists = [setImmediate([1n]), Promise.resolve([2n])]
  const { poller, calls } = scene([], async () => lists.shift() ?? [])
  await Promise.all([poller.copyLeases(signal), poller.copyLeases(signal)])
  assert.deepEqual(calls, ['reach 7', 'grant [1] revoke []', 'reach 7', 'grant [2] revoke []'])
})

test('the TTLs of known leases are read again in rotation', async () => {
  const ids = [5n, 3n, 1n, 4n, 2n]
  const { poller, calls } = scene(ids, async () => ids)
  for (const expected of ['1,2', '3,4', '5', '1,2']) {
    await poller.copyLeases(signal, 2)
    assert.equal(calls.at(-1), `grant [${expected}] revoke []`)
  }
})

test('the copy is compacted only forward, and only once it has the revision', async () => {
  const { poller, calls } = scene([], async () => [])
  for (const revision of [3, 4]) await poller.compactTo(revision, signal)
  assert.deepEqual(calls, ['reach 3', 'reach 4', 'compact 4'])
})
