import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pollUntil } from '../../../../test/support/eventually.ts'
import { fakePeerCalls } from '../../../../test/support/fakes/peer-calls.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { emptyConfState } from '../../../consensus/raft/conf-state.ts'
import { noData } from '../../../consensus/raft/entry.ts'
import { newMessage } from '../../../consensus/raft/message.ts'
import type { StateRequest } from '../../../generated/keelson/repair.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { MemberCondition } from '../condition/member-condition.ts'
import { noRepairs } from './records.ts'
import { Repair } from './repair.ts'
import { StatelessTarget } from './stateless-target.ts'

test("a member without a state accepts only the requested snapshot, which reaches the end of the leader's log", async () => {
  const clock = new SimulatedClock()
  const confState = { ...emptyConfState, voters: [1n, 2n, 3n] }
  const log = {
    hardState: { term: 2, vote: 0n, commit: 5 },
    snapshot: { index: 5, term: 2, data: encodeConfState(confState) },
    entries: [],
    needsFastPath: false,
  }
  const condition = new MemberCondition()
  condition.report({ kind: 'stateless', damage: { message: 'it is missing', mayPass: false } })
  const requests: StateRequest[] = []
  const stop = new AbortController()
  const repair = new Repair({
    config: { autoRepair: true, name: 'a', advertisePeerUrls: [] },
    condition,
    target: new StatelessTarget(log, 1n, () => [2n, 3n], clock),
    history: noRepairs,
    peers: {
      mayLackData: () => false,
      ...fakePeerCalls((id) => ({
        condition: () => ({ condition: 'healthy', isLeader: id === 3n, lastIndex: 9 }),
        repairSend: (request) => void requests.push(request),
      })),
    },
    clock,
    logger: silentLogger,
    signal: stop.signal,
    onProgress: () => undefined,
  })
  const offer = async (from: bigint, index: number): Promise<void> => {
    const message = newMessage({ type: 'MsgSnap', to: 1n, from, snapshot: { index, term: 2, confState, data: noData } })
    await repair.accept(message, async () => stop.abort())
  }
  const stale = { reason: 'SnapshotStale' }
  await assert.rejects(offer(3n, 9), stale)
  const running = repair.run()
  await pollUntil('the state is requested', () => repair.progress.phase === 'repairing')
  assert.deepEqual(requests, [{ hasCheckedLog: false }])
  await assert.rejects(offer(2n, 9), stale)
  await assert.rejects(offer(3n, 8), stale)
  await pollUntil('the attempt has ended', () => repair.progress.phase === 'waiting')
  clock.advance(2_000)
  await pollUntil('the state is requested again', () => requests.length === 2)
  await offer(3n, 9)
  await assert.rejects(offer(3n, 9), stale)
  await running
})
