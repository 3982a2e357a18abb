import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLogger } from '../../platform/telemetry/log.ts'
import { Termination } from './termination.ts'

test('a former leader asks for a permit only once it knows its successor', async () => {
  let nowMs = 0
  const clock = {
    monotonicMs: () => nowMs,
    setTimer(ms: number, run: () => void) {
      nowMs += ms
      setImmediate(run)
      return { cancel: () => undefined }
    },
  }
  // Without a controller, the first attempt is after five seconds.
  const member = {
    hasLeader: () => nowMs >= 15_000,
    leadership: { stepDown: async () => undefined },
    cluster: { leaderView: () => undefined },
    consensus: { leader: 3n },
    machine: { membership: { member: () => ({ peerUrls: ['http://successor:2380'] }) } },
  }
  const askedMs: number[] = []
  const leave = async () => {
    askedMs.push(nowMs)
    return { granted: true }
  }
  const logger = createLogger({ level: 'fatal', format: 'json', outputs: [], caller: 'test' })
  const host = { clock, logger, config: { electionTimeoutMs: 5_000 } }
  const options = { controllerUrls: [], graceMs: 600_000, leaveTimeoutMs: 60_000, host }
  const pod = { member: () => member as never, memberId: () => 1n, isRemoved: () => false }
  assert.equal(await new Termination(options as never, { leave } as never, pod).delayShutdown(), 'stop')
  assert.deepEqual(askedMs, [15_000])
})
