import assert from 'node:assert/strict'
import type { Files } from '../../../src/platform/io/files.ts'
import type { Host } from '../../../src/server/member/host.ts'
import { eventually } from '../../support/eventually.ts'
import { type Start, withRunningMember } from '../../support/starts/member-on-disk.ts'
import { findLeaks, memberDepths } from '../drained.ts'

/** These members serve no API, which owns the remaining queues. */
const withoutApi = { services: { explorerCalls: { surveys: 0, searches: 0 } }, passwords: { waiting: 0 } }
const drainMsMax = 30_000

/** Like `withRunningMember`, but the member's queues and reservations must drain before it stops. */
export function withDrainedMember<T>(files: Files, start: Start, work: (host: Host) => Promise<T>): Promise<T> {
  return withRunningMember(files, start, async (host) => {
    const result = await work(host)
    const check = (): true => {
      assert.deepEqual(findLeaks('the member', memberDepths({ host, ...withoutApi })), [])
      return true
    }
    await eventually('queues drain', check, drainMsMax)
    return result
  })
}
