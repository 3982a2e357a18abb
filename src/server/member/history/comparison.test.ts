import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withDeadline } from '../../../../test/support/deadline.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { PeerCallError } from '../../../consensus/peer/peer-client.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { Comparison, type ComparisonOptions } from './comparison.ts'

test('with C-Raft, a tally waits for all connected voters, but not for a disconnected majority', async () => {
  const voters = Array.from({ length: 9 }, (_, i) => ({ id: BigInt(i + 1) }))
  const isConnected = (id: bigint): boolean => id <= 4n
  const call = (id: bigint): Promise<Buffer> =>
    new Promise((_, reject) => {
      if (isConnected(id)) setImmediate(reject, new PeerCallError('refused', 'unknown call', { status: 404 }))
    })
  const comparison = new Comparison({
    memberId: 1n,
    regions: { electionTimeoutMs: 5_000 },
    machine: { membership: { members: () => voters }, store: { state: {} }, auth: {}, leases: {} },
    peers: { call, connectivity: { isConnected } },
    clock: new SimulatedClock(),
    logger: silentLogger,
  } as unknown as ComparisonOptions)
  const { old } = await withDeadline('the tally', comparison.tally({ keys: [], withValues: true }))
  assert.deepEqual(old, [2n, 3n, 4n])
})
