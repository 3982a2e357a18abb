import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fakePeerCalls } from '../../../../test/support/fakes/peer-calls.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { FileSender } from './file-sender.ts'

function scene() {
  const clock = new SimulatedClock()
  const applied = { index: 1, term: 1, confState: Buffer.alloc(0), rows: new RowCounter().toRowCounts() }
  const sender = new FileSender({
    engine: { directory: '/', sizes: () => ({ totalBytes: 1 }) } as Engine,
    logicalBytes: () => 1,
    copies: { isWorthCopying: () => true, copy: async () => ({ directory: '/', applied, remove: async () => {} }) },
    files: new SimulatedDisk(0).start(),
    peers: fakePeerCalls(() => ({
      snapshotStatus: () => ({ isBusy: false, commit: 0, files: [] }),
      snapshotOffer: () => 'files',
    })),
    clock,
    logger: silentLogger,
  })
  /** Returns the format of each attempt. */
  const send = async (attempts: number, { to = 1n, abandons = false } = {}): Promise<string> => {
    const formats: string[] = []
    while (formats.length < attempts) {
      const opening = sender.open(to)
      clock.advance(clock.nextTimerMs ?? 0)
      const stream = await opening
      for await (const _ of stream?.chunks ?? []) if (abandons) break
      formats.push(stream === undefined ? 'rows' : 'files')
    }
    return formats.join(' ')
  }
  return { clock, sender, send }
}

test('after two failures, files alternate with rows until that member installs a snapshot', async () => {
  const { sender, send } = scene()
  assert.equal(await send(6), 'files files rows files rows files')
  assert.equal(await send(1, { to: 2n }), 'files')
  sender.onInstalled(1n)
  assert.equal(await send(3), 'files files rows')
})

test('abandoned transfers are not failures, and start a second apart', async () => {
  const { clock, send } = scene()
  const startMs = clock.monotonicMs()
  assert.equal(await send(4, { abandons: true }), 'files files files files')
  assert.equal(clock.monotonicMs() - startMs, 3_000)
})
