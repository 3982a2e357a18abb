import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { DiskStallDetector } from './disk-stall-detector.ts'
import { DiskStallHandler } from './disk-stall-handler.ts'

const heartbeatIntervalMs = 100
const patience = 20

/** Creates a leader. `hangs` returns the number of stalled ticks after which it transfers leadership. */
function leader() {
  const disk = new DiskStallDetector(patience)
  let tries = 0
  let ticks = 0
  const member = new DiskStallHandler({
    disk,
    logger: silentLogger,
    heartbeatIntervalMs,
    isLeader: () => true,
    hasDiskFailed: () => false,
    hasUncommittedEntries: () => true,
    propose: () => assert.fail('the cluster is not idle'),
    stepDown: async () => void tries++,
  })
  const tick = async (): Promise<void> => {
    ticks++
    disk.tick({ commit: 9, durable: 5, progress: 5 })
    member.tick()
    await undefined
  }
  const triesAgain = async (): Promise<number> => {
    const from = ticks
    const before = tries
    while (tries === before && ticks < from + 1_000) await tick()
    return ticks - from
  }
  return {
    triesAgain,
    hangs: async (): Promise<number> => {
      disk.began('log')
      const after = await triesAgain()
      disk.ended('log')
      return after
    },
    works: async (ms: number): Promise<void> => {
      for (let at = 0; at < ms; at += heartbeatIntervalMs) await tick()
    },
    disk,
  }
}

test('a held-back leader waits longer before each transfer, and the backoff resets after a long time', async () => {
  const { hangs, works } = leader()
  const waited: number[] = []
  for (let time = 0; time < 4; time++) {
    waited.push(await hangs())
    await works(60_000)
  }
  assert.deepEqual(waited, [patience, 2 * patience, 4 * patience, 4 * patience])
  await works(600_000)
  assert.equal(await hangs(), patience)
})

test('a leader retries if the leadership transfer fails', async () => {
  const { disk, triesAgain } = leader()
  disk.began('log')
  assert.deepEqual([await triesAgain(), await triesAgain()], [patience, 2 * patience])
})

test('a failed write is not logged as a disk that does not respond', (t) => {
  const warn = t.mock.method(silentLogger, 'warn')
  const warnings = [true, false].map((hasFailed) => {
    const disk = new DiskStallDetector(1)
    disk.began('log')
    disk.tick({ commit: 5, durable: 5, progress: 5 })
    new DiskStallHandler({
      disk,
      logger: silentLogger,
      heartbeatIntervalMs,
      isLeader: () => false,
      hasDiskFailed: () => hasFailed,
      hasUncommittedEntries: () => true,
      propose: () => assert.fail('the cluster is not idle'),
      stepDown: async () => undefined,
    }).tick()
    return warn.mock.callCount()
  })
  assert.deepEqual(warnings, [0, 1])
})
