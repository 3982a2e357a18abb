import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { newMessage } from '../../../consensus/raft/message.ts'
import { realEntropy } from '../../../platform/io/entropy.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { MemberCondition } from '../condition/member-condition.ts'
import type { Member } from '../member.ts'
import { Peers } from './peers.ts'

const ignore = (): undefined => undefined

function peersOf(member: () => Member): Peers {
  return new Peers({
    onOutvoted: assert.ifError,
    onWrongDirectory: assert.ifError,
    onFatal: assert.ifError,
    identity: { memberId: 1n, clusterId: 1n },
    version: '3.7.1',
    maxRequestBytes: 1024,
    clock: new SimulatedClock(),
    entropy: realEntropy,
    logger: silentLogger,
    tls: undefined,
    secret: undefined,
    tracer: undefined,
    peerUrls: () => [],
    advertisedUrls: [],
    member,
    versions: ignore,
    onRemoved: ignore,
    onSnapshotStatus: async () => ({ isBusy: false, commit: 0, files: [] }),
    onSnapshotOffer: () => Promise.resolve('rows'),
    onSnapshot: () => Promise.resolve(),
    observe: { onRoundTrip: ignore, onSnapshotSent: ignore, onSnapshotReceived: ignore },
  })
}

/** Creates a member whose snapshot transfers run until the test aborts them. */
function sender() {
  const transfers: ((error: Error) => void)[] = []
  const reports: [bigint, boolean][] = []
  const member = {
    condition: new MemberCondition(),
    sendState: () => new Promise((_, reject) => transfers.push(reject)),
    consensus: { reportSnapshot: (id: bigint, ok: boolean) => reports.push([id, ok]) },
  } as unknown as Member
  return { member, transfers, reports }
}

test("a snapshot that is skipped because the replaced member's transfer is still running is reported to the new core", async (t) => {
  const replaced = sender()
  const successor = sender()
  let running = replaced
  const peers = peersOf(() => running.member)
  t.after(() => peers.transport.close())
  const snapshot = newMessage({ type: 'MsgSnap', to: 3n })
  peers.send([snapshot])
  running = successor
  peers.send([snapshot])
  assert.equal(successor.transfers.length, 0)

  replaced.transfers[0]?.(new Error('the connection broke'))
  await new Promise(setImmediate)
  assert.deepEqual(successor.reports, [[3n, false]])
  peers.send([snapshot])
  assert.equal(successor.transfers.length, 1)
})
