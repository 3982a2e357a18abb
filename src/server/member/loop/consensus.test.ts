import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Log as RaftLog } from '../../../consensus/raft/log.ts'
import { type Message, newMessage } from '../../../consensus/raft/message.ts'
import { RawNode } from '../../../consensus/raft/raw-node.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { findings } from '../condition/findings.fixture.ts'
import { MemberCondition } from '../condition/member-condition.ts'
import { limits } from '../limits.ts'
import { hasProposalId, readCommandTerm, readEpoch, readLowWatermark, readSequence } from './command-prefix.ts'
import { Consensus } from './consensus.ts'
import type { ConsensusOptions } from './consensus-options.ts'
import { groupCommitBytes, groupCommitEntries } from './group-commit.ts'
import { commitNoticeStreakMin } from './outbox.ts'
import { Proposals } from './proposals.ts'
import { LinearizableReads } from './reads.ts'

const electionTicks = 10

/** Creates member 1 of three, or of five with the fast path, and records the messages that it sends. */
function member(
  apply: ConsensusOptions['apply'] = () => undefined,
  { groupsCommits = false, fast = false, logger = silentLogger, condition = new MemberCondition() } = {},
) {
  const voters = fast ? [1n, 2n, 3n, 4n, 5n] : [1n, 2n, 3n]
  const confState = { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false }
  const snapshot = { index: 1, term: 1, confState, data: Buffer.alloc(0) }
  const raftLog = new RaftLog({ snapshot, entries: [], hardState: { term: 1, vote: 0n, commit: 1 } })
  const node = new RawNode({
    id: 1n,
    electionTicks,
    heartbeatTicks: 1,
    log: raftLog,
    preVote: false,
    checkQuorum: false,
    maxUncommittedEntriesSize: 2 ** 20,
    random: () => 0,
    ...(fast && { fastPath: { window: 64, maxEntryBytes: 1000, maxInflight: 16, maxPending: 8, idOf: String } }),
  })
  const sent: Message[] = []
  /** The messages that have left before the end of their task. */
  const flushed: Message[] = []
  const written: number[] = []
  const clock = { nowMs: 0, timers: new Set<() => void>() }
  const disk = { synced: Promise.resolve(), syncs: 0 }
  const proposals = new Proposals({ memberId: 1n, wallMs: 0 })
  const consensus = new Consensus({
    condition,
    memberId: 1n,
    node,
    raftLog,
    log: {
      append: async ({ entries, mustSync }) => {
        written.push(entries.length)
        if (!mustSync) return
        disk.syncs++
        await disk.synced
      },
      markSnapshot: async () => undefined,
      release: async () => undefined,
      close: async () => undefined,
    },
    proposals,
    reads: new LinearizableReads({ timeoutMs: 14_000, contextPrefix: '', soon: setImmediate }),
    requestTimeoutMs: 7_000,
    heartbeatIntervalMs: 100,
    electionTimeoutMs: 1_000,
    maxRequestBytes: 2 ** 21,
    groupsCommits: () => groupsCommits,
    logger,
    nowMs: () => clock.nowMs,
    soon: setImmediate,
    setTimer: (_, run) => {
      clock.timers.add(run)
      return { cancel: () => clock.timers.delete(run) }
    },
    apply,
    applyProgress: () => 0,
    send: (messages) => sent.push(...messages),
    flush: () => flushed.splice(0, flushed.length, ...sent),
    onLeader: () => undefined,
    onDiskFailure: assert.fail,
    onFatal: (error) => assert.fail(String(error)),
  })
  consensus.start()
  const settled = async () => {
    for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setImmediate(resolve))
  }
  return { consensus, node, proposals, sent, flushed, written, settled, clock, disk }
}

/** Like `member`, but as the leader in term 2. */
async function leader(options = {}, apply?: ConsensusOptions['apply']) {
  const { consensus, node, sent, flushed, settled, clock, disk } = member(apply, options)
  consensus.campaign()
  await settled()
  consensus.step(newMessage({ type: 'MsgVoteResp', from: 2n, to: 1n, term: 2 }))
  await settled()
  assert.equal(consensus.role, 'leader')
  /** Counts how often an entry with this data was sent to member 2. */
  const appended = (data: string): number =>
    sent.filter(({ type, to, entries }) => {
      return type === 'MsgApp' && to === 2n && entries.some((entry) => entry.data.toString() === data)
    }).length
  const forward = (data: string): void => {
    const entries = [{ term: 0, index: 0, type: 'normal' as const, data: Buffer.from(data) }]
    consensus.step(newMessage({ type: 'MsgProp', from: 3n, to: 1n, entries }))
  }
  // Acknowledge the new leader's probe so that appends are sent.
  const acknowledge = (): void => {
    const { lastIndex } = consensus.fullStatus()
    consensus.step(newMessage({ type: 'MsgAppResp', from: 2n, to: 1n, term: 2, index: lastIndex }))
  }
  acknowledge()
  await settled()
  return { consensus, node, sent, flushed, settled, clock, disk, forward, appended, acknowledge }
}

test('a proposal forwarded during a leadership transfer is accepted if the transfer fails, even a large one', async () => {
  const { consensus, settled, forward, appended } = await leader()
  const held = 'held'.repeat(limits.deferredProposals.bound / 4 + 1)
  consensus.transferLeader(3n)
  forward(held)
  await settled()
  assert.equal(appended(held), 0, 'the log stands still while the transferee catches up')
  for (let tick = 0; tick <= electionTicks; tick++) consensus.tick()
  await settled()
  assert.equal(consensus.role, 'leader')
  assert.equal(appended(held), 1)
})

test('a read that arrives during a round gets the next round without waiting for a tick or a message', async () => {
  const { consensus, sent, settled } = member()
  const requests = () => sent.filter(({ type }) => type === 'MsgReadIndex')
  consensus.step(newMessage({ type: 'MsgHeartbeat', from: 2n, to: 1n, term: 1 }))
  for (let i = 0; i < 2; i++) {
    consensus.linearize(() => undefined)
    await settled()
  }
  assert.equal(requests().length, 1)
  const context = requests()[0]?.context ?? ''
  consensus.step(newMessage({ type: 'MsgReadIndexResp', from: 2n, to: 1n, term: 1, index: 1, context }))
  await settled()
  assert.equal(requests().length, 2)
})

test('a follower is notified at once when its own write commits, even while commit notices are delayed', async () => {
  const { consensus, sent, settled, acknowledge } = await leader()
  const isToldOfWrite = async (from: bigint): Promise<boolean> => {
    const entries = [{ term: 0, index: 0, type: 'normal' as const, data: Buffer.from('x') }]
    consensus.step(newMessage({ type: 'MsgProp', from, to: 1n, entries }))
    await settled()
    acknowledge()
    await settled()
    return sent.some(({ to, commit }) => to === 2n && commit === consensus.status().lastIndex)
  }
  for (let i = 0; i < commitNoticeStreakMin; i++) await isToldOfWrite(3n)
  assert.deepEqual([await isToldOfWrite(3n), await isToldOfWrite(2n)], [false, true])
})

test('a proposal forwarded to a leader with too much uncommitted is accepted once there is capacity', async () => {
  const { consensus, settled, forward, appended, acknowledge } = await leader()
  const first = '1'.repeat(700 * 1024)
  const second = '2'.repeat(700 * 1024)
  forward(first)
  forward(second)
  await settled()
  assert.deepEqual([appended(first), appended(second)], [1, 0])
  acknowledge()
  await settled()
  consensus.tick()
  await settled()
  assert.equal(appended(second), 1)
})

test('a proposal forwarded during a leadership transfer is dropped when the term changes', async () => {
  const { consensus, settled, forward, appended, sent } = await leader()
  consensus.transferLeader(3n)
  forward('lost')
  consensus.step(newMessage({ type: 'MsgHeartbeat', from: 3n, to: 1n, term: 3 }))
  await settled()
  assert.equal(consensus.role, 'follower')
  assert.equal(appended('lost'), 0)
  assert.ok(!sent.some(({ type }) => type === 'MsgProp'), 'its proposer proposes it again')
})

test('an uncommitted write times out if a leader accepted it, and exceeds its deadline if none did', async () => {
  const { consensus, settled, clock } = await leader()
  const ended: (string | undefined)[] = []
  const revoke = (): void =>
    consensus.propose({ case: 'leaseRevoke', value: { id: 1n } }, (error) => ended.push(error?.reason))
  revoke()
  await settled()
  consensus.step(newMessage({ type: 'MsgVote', from: 3n, to: 1n, term: 3, index: 9, logTerm: 2 }))
  await settled()
  assert.equal(consensus.leader, 0n)
  revoke()
  consensus.linearizeWithWriteErrors((error) => ended.push(error?.reason))
  await settled()
  clock.nowMs = 7_001
  consensus.tick()
  assert.deepEqual(ended, ['Timeout', 'DeadlineExceeded', 'DeadlineExceeded'])
})

test('a stopped member writes nothing, because its log may have been replaced', async () => {
  const { consensus, sent, written, settled } = member()
  const entries = [{ term: 2, index: 2, type: 'normal' as const, data: Buffer.alloc(0) }]
  consensus.step(newMessage({ type: 'MsgApp', from: 2n, to: 1n, term: 2, index: 1, logTerm: 1, entries, commit: 1 }))
  await consensus.stop()
  const before = written.length
  const acknowledged = sent.length
  await settled()
  assert.deepEqual([written.length, sent.length], [before, acknowledged])
})

test('a follower forwards proposals in bounded messages, and rejects those it cannot queue', async () => {
  const { consensus, sent, settled } = member()
  consensus.step(newMessage({ type: 'MsgHeartbeat', from: 2n, to: 1n, term: 2 }))
  await settled()
  const refused: string[] = []
  const put = (bytes: number): void => {
    const value = {
      key: 'k',
      value: Buffer.alloc(bytes),
      lease: 0n,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: false,
    }
    consensus.propose({ case: 'put', value }, (error) => refused.push(error?.reason ?? ''))
  }
  const kib = 1024
  const mib = 2 ** 20
  for (const bytes of [kib, kib, 700 * kib, 700 * kib, 2 * mib - kib, kib]) put(bytes)
  await settled()
  const counts = sent.filter(({ type }) => type === 'MsgProp').map(({ entries }) => entries.length)
  assert.deepEqual(counts, [3, 1, 1, 1])
  for (let i = 0; i < 32; i++) put(mib)
  await settled()
  assert.deepEqual(new Set(refused), new Set(['TooManyRequests']))
  assert.equal(consensus.proposer.refused.forwarded, refused.length)
})

test('with an apply backlog above 5,000 entries, proposals are rejected until applying catches up', async () => {
  let applied: () => void = () => undefined
  const { consensus, settled } = member(() => new Promise((resolve) => (applied = resolve)))
  const append = async (from: number, to: number): Promise<void> => {
    const entries = Array.from({ length: to - from }, (_, i) => {
      return { term: 2, index: from + 1 + i, type: 'normal' as const, data: Buffer.alloc(0) }
    })
    const logTerm = from === 1 ? 1 : 2
    consensus.step(newMessage({ type: 'MsgApp', from: 2n, to: 1n, term: 2, index: from, logTerm, entries, commit: to }))
    await settled()
  }
  const ended: (string | undefined)[] = []
  const revoke = async (): Promise<void> => {
    consensus.propose({ case: 'leaseRevoke', value: { id: 1n } }, (error) => ended.push(error?.reason))
    await settled()
  }
  await append(1, 5_001)
  await revoke()
  assert.deepEqual(ended, [], 'etcd counts from the same number on')
  await append(5_001, 5_002)
  await revoke()
  assert.deepEqual([ended, consensus.proposer.refused.applyBacklog], [['TooManyRequests'], 1])
  while (consensus.status().applied < 5_002) {
    applied()
    await settled()
  }
  await revoke()
  assert.deepEqual(ended, ['TooManyRequests'])
})

/** Creates a follower of member 2 in term 2. */
async function follower() {
  const parts = member()
  const { consensus, sent, settled } = parts
  consensus.step(newMessage({ type: 'MsgHeartbeat', from: 2n, to: 1n, term: 2 }))
  const ended: (string | undefined)[] = []
  /** Returns the proposals forwarded to the leader since the last call. */
  const forwarded = async (): Promise<Buffer[]> => {
    await settled()
    return sent.splice(0).flatMap(({ entries }) => entries.map(({ data }) => data))
  }
  const write = async (): Promise<Buffer> => {
    consensus.propose({ case: 'leaseRevoke', value: { id: 1n } }, (error) => ended.push(error?.reason))
    return (await forwarded())[0] ?? assert.fail('a write is forwarded')
  }
  return { ...parts, ended, forwarded, write }
}

test("the first applied write sets a member's epoch, and a proposal id carries the lowest pending sequence", async () => {
  const { proposals, write } = await follower()
  proposals.take(await write(), 7)
  const first = await write()
  const second = await write()
  proposals.take(first, 8)
  proposals.newId()
  const ids = [first, second, await write()].map(
    (data) => `${readEpoch(data)} ${readSequence(data)} ${readLowWatermark(data)}`,
  )
  assert.deepEqual(ids, ['7 0 0', '7 1 0', '7 2 1'])
})

test('a forwarded write is resent once per election timeout, but only if it has a proposal id', async () => {
  const { consensus, proposals, clock, write, forwarded } = await follower()
  await write()
  proposals.take(await write(), 7)
  const lost = await write()
  const again: Buffer[][] = []
  for (clock.nowMs of [900, 1_100, 1_200, 2_200]) {
    consensus.tick()
    again.push(await forwarded())
  }
  assert.deepEqual(again, [[], [lost], [], [lost]])
})

test('a write that is waiting to be resent is not reported as never accepted', async () => {
  const { consensus, proposals, clock, write, ended } = await follower()
  proposals.take(await write(), 7)
  await write()
  consensus.proposer.onTermApplied(3)
  clock.nowMs = 7_001
  consensus.tick()
  assert.deepEqual(ended, ['Timeout'])
})

test('a write from before the epoch gets an id when it is proposed again, and later writes keep it pending', async () => {
  const { consensus, proposals, write, forwarded } = await follower()
  const first = await write()
  await write()
  proposals.take(first, 7)
  await write()
  consensus.proposer.onTermApplied(3)
  const sent = [...(await forwarded()), await write()]
  assert.deepEqual(sent.map(hasProposalId), [true, true, true])
  assert.deepEqual(sent.map(readSequence), [1, 0, 2])
  assert.deepEqual(sent.map(readLowWatermark), [0, 0, 0])
  for (const data of sent) assert.ok(proposals.take(data))
  assert.equal(proposals.bytes, 0)
})

test('when proposal ids are disabled, each pending write is proposed once, bound to the term', async () => {
  const { consensus, proposals, write, forwarded } = await follower()
  proposals.take(await write(), 7)
  await write()
  consensus.propose({ case: 'leaseRevoke', value: { id: 2n } }, () => undefined)
  consensus.proposer.onProposalIdsDisabled()
  const again = await forwarded()
  assert.deepEqual(again.map(readCommandTerm), [2, 2])
  for (const data of again) assert.ok(proposals.take(data))
  assert.equal(proposals.bytes, 0)
  assert.equal(hasProposalId(await write()), false)
})

test('a membership change is applied only once its commit index is durable, but other entries do not wait', async () => {
  const applied: string[] = []
  const { consensus, settled, disk } = member((entries) => void applied.push(...entries.map(({ type }) => type)))
  const fromLeader = { from: 2n, to: 1n, term: 2 }
  const entries = (['normal', 'confChangeV2'] as const).map((type, i) => ({
    term: 2,
    index: 2 + i,
    type,
    data: Buffer.alloc(0),
  }))
  consensus.step(newMessage({ ...fromLeader, type: 'MsgApp', index: 1, logTerm: 1, entries }))
  await settled()
  let endSync = (): void => undefined
  disk.synced = new Promise((resolve) => {
    endSync = resolve
  })
  for (const commit of [2, 3]) {
    consensus.step(newMessage({ ...fromLeader, type: 'MsgHeartbeat', commit }))
    await settled()
    assert.deepEqual(applied, ['normal'])
  }
  endSync()
  await settled()
  assert.deepEqual(applied, ['normal', 'confChangeV2'])
})

test('a follower that is catching up accepts committed entries no faster than it applies them', async () => {
  let resume = (): void => {}
  const paused = new Promise<void>((resolve) => {
    resume = resolve
  })
  const { consensus, sent, settled } = member(() => paused)
  const data = Buffer.alloc(2 ** 20)
  const fromLeader = { from: 2n, to: 1n, term: 1 }
  for (let index = 1; index < 60; index++) {
    const entries = [{ term: 1, index: index + 1, type: 'normal' as const, data }]
    consensus.step(newMessage({ type: 'MsgApp', ...fromLeader, index, logTerm: 1, entries, commit: 1_000 }))
  }
  consensus.step(newMessage({ type: 'MsgHeartbeat', ...fromLeader }))
  await settled()
  assert.equal(consensus.status().lastIndex, 33)
  assert.ok(sent.some(({ type }) => type === 'MsgHeartbeatResp'))
  resume()
  await settled()
  assert.equal(consensus.status().applied, 60)
  assert.ok(!sent.some(({ reject }) => reject))
})

/** A leader whose first appends have not been acknowledged. */
async function leaderWithAppendInFlight() {
  const parts = await leader({ groupsCommits: true })
  for (let appends = 1; appends <= groupCommitEntries; appends++) {
    parts.forward('first')
    await parts.settled()
    assert.equal(parts.appended('first'), appends, 'a leader with few uncommitted entries appends at once')
  }
  return parts
}

test('proposals that arrive while an append is uncommitted share the next append and its sync', async () => {
  const { consensus, settled, disk, forward, appended, acknowledge } = await leaderWithAppendInFlight()
  const { lastIndex } = consensus.status()
  const { syncs } = disk
  forward('second')
  await settled()
  consensus.propose({ case: 'leaseRevoke', value: { id: 1n } }, () => undefined)
  await settled()
  assert.equal(consensus.status().lastIndex, lastIndex)
  acknowledge()
  await settled()
  assert.deepEqual([consensus.status().lastIndex, disk.syncs, appended('second')], [lastIndex + 2, syncs + 1, 1])
})

test('the commit notice leaves before the leader applies the entry', async () => {
  let onApply = () => undefined
  const { consensus, flushed, settled, forward, acknowledge } = await leader({}, () => onApply())
  forward('write')
  await settled()
  let notifiedCommit: number | undefined
  onApply = () => {
    notifiedCommit = flushed.findLast(({ to }) => to === 2n)?.commit
  }
  acknowledge()
  await settled()
  assert.equal(notifiedCommit, consensus.status().lastIndex)
})

test('proposals stop waiting for an uncommitted append after the group commit delay', async () => {
  const { settled, clock, forward, appended } = await leaderWithAppendInFlight()
  forward('second')
  await settled()
  assert.equal(appended('second'), 0)
  for (const run of clock.timers) run()
  await settled()
  assert.equal(appended('second'), 1)
})

test('a large proposal does not wait for a group commit, and does not overtake those that wait', async () => {
  const { consensus, settled, forward } = await leaderWithAppendInFlight()
  const { lastIndex } = consensus.status()
  forward('second')
  forward('x'.repeat(groupCommitBytes))
  await settled()
  const sizes = [1, 2].map((offset) => consensus.entry(lastIndex + offset)?.data.length)
  assert.deepEqual(sizes, ['second'.length, groupCommitBytes])
})

test('during a leadership transfer, a forwarded proposal does not retry all the earlier ones', async (t) => {
  const { consensus, node, forward } = await leader({ groupsCommits: true })
  consensus.transferLeader(3n)
  const step = t.mock.method(node, 'step')
  for (let i = 0; i < 100; i++) forward(`proposal ${i}`)
  assert.equal(step.mock.callCount(), 100)
})

test('a follower does not sync a new commit index, but acknowledges it only after the entries are durable', async () => {
  const { consensus, sent, settled, disk } = member()
  const { promise, resolve } = deferredSync()
  disk.synced = promise
  const fromLeader = { type: 'MsgApp', from: 2n, to: 1n, term: 1, logTerm: 1 } as const
  const entries = [{ term: 1, index: 2, type: 'normal' as const, data: Buffer.alloc(0) }]
  consensus.step(newMessage({ ...fromLeader, index: 1, entries, commit: 1 }))
  await settled()
  consensus.step(newMessage({ ...fromLeader, index: 2, commit: 2 }))
  await settled()
  assert.equal(sent.length, 0)
  resolve()
  await settled()
  assert.deepEqual([sent[0]?.type, sent[0]?.index, disk.syncs], ['MsgAppResp', 2, 1])
})

test('a vote in the current term is synced before it is sent', async () => {
  const { consensus, sent, settled, disk } = member()
  const { promise, resolve } = deferredSync()
  disk.synced = promise
  consensus.step(newMessage({ type: 'MsgVote', from: 2n, to: 1n, term: 1, index: 1, logTerm: 1 }))
  await settled()
  assert.equal(sent.length, 0)
  resolve()
  await settled()
  assert.deepEqual([sent[0]?.type, sent[0]?.reject], ['MsgVoteResp', false])
})

test('a repeated fast vote is sent only once the commit index that it reports is durable', async () => {
  const { consensus, sent, settled, disk } = member(undefined, { fast: true })
  const entry = { term: 1, index: 2, type: 'normal' as const, data: Buffer.from('v') }
  const fromLeader = { type: 'MsgApp', from: 2n, to: 1n, term: 1, logTerm: 1 } as const
  const proposal = newMessage({ type: 'MsgFastProp', from: 3n, to: 1n, term: 1, index: 3, entries: [entry] })
  const reported = () => sent.filter(({ type }) => type === 'MsgFastVote').map(({ commit }) => commit)
  consensus.step(newMessage({ ...fromLeader, index: 1, commit: 1, entries: [{ ...entry, data: Buffer.from('u') }] }))
  consensus.step(proposal)
  await settled()
  const { promise, resolve } = deferredSync()
  disk.synced = promise
  consensus.step(newMessage({ ...fromLeader, index: 2, commit: 2 }))
  consensus.step(proposal)
  await settled()
  assert.deepEqual(reported(), [1])
  resolve()
  await settled()
  assert.deepEqual(reported(), [1, 2])
})

function deferredSync() {
  let resolve = (): void => {}
  const promise = new Promise<void>((onSynced) => {
    resolve = onSynced
  })
  return { promise, resolve }
}

test('heartbeats tell a follower which of its applied entries all members have', async () => {
  const sender = await leader()
  const announcedAfterAck = async (from: bigint): Promise<number | undefined> => {
    sender.consensus.step(newMessage({ type: 'MsgAppResp', from, to: 1n, term: 2, index: 2 }))
    await sender.settled()
    sender.consensus.tick()
    await sender.settled()
    return sender.sent.findLast(({ type }) => type === 'MsgHeartbeat')?.index
  }
  assert.deepEqual([await announcedAfterAck(2n), await announcedAfterAck(3n)], [0, 2])

  const { consensus } = member()
  const learned = [0, 1, 2].map((index) => {
    consensus.step(newMessage({ type: 'MsgHeartbeat', from: 2n, to: 1n, term: 2, index }))
    return consensus.replicatedIndex
  })
  assert.deepEqual(learned, [0, 1, 1])
})

test("a peer's messages are processed at once, unless other input is waiting", async () => {
  const { consensus, sent, settled } = member()
  const receiveHeartbeat = () =>
    consensus.receive(() => consensus.step(newMessage({ type: 'MsgHeartbeat', from: 2n, to: 1n, term: 1 })))
  await settled()
  receiveHeartbeat()
  assert.equal(sent.length, 1)
  consensus.wake()
  receiveHeartbeat()
  assert.equal(sent.length, 1)
  await settled()
  assert.equal(sent.length, 2)
})

test("a leader logs etcd's warning for each follower when a heartbeat is more than one interval late", async () => {
  const lines: unknown[] = []
  const warn = (message: string, fields: object) => lines.push([message.split(';')[0], fields])
  const { consensus, clock } = await leader({ logger: { warn } })
  for (const elapsedMs of [100, 200, 350, 100]) {
    clock.nowMs += elapsedMs
    consensus.tick()
  }
  const fields = { 'heartbeat-interval': '100ms', 'expected-duration': '200ms', 'exceeded-duration': '150.000ms' }
  assert.deepEqual(
    lines,
    ['2', '3'].map((to) => ['leader failed to send out heartbeat on time', { to, ...fields }]),
  )
  assert.equal(consensus.lateHeartbeats, 1)
})

for (const name of ['agreed', 'damaged', 'halted', 'diskFailed', 'outvoted'] as const) {
  test(`after the finding ${name}, the loop votes, acknowledges and applies only as the condition permits`, async (t) => {
    const condition = new MemberCondition()
    const apply = t.mock.fn(() => undefined)
    const { consensus, sent, settled } = member(apply, { condition })
    const receive = (message: Partial<Message> & Pick<Message, 'type'>): Promise<void> => {
      consensus.step(newMessage({ from: 2n, to: 1n, term: 2, ...message }))
      return settled()
    }
    const entryAt = (index: number) => [{ term: 2, index, type: 'normal' as const, data: Buffer.alloc(0) }]
    await receive({ type: 'MsgApp', index: 1, logTerm: 1, entries: entryAt(2) })
    sent.length = 0
    condition.report(findings[name])
    await receive({ type: 'MsgApp', index: 2, logTerm: 2, entries: entryAt(3), commit: 2 })
    await receive({ type: 'MsgVote', term: 3, index: 3, logTerm: 2 })
    consensus.tick()
    consensus.campaign()
    await settled()
    const { votes, applies } = condition.permits
    const hasSent = (wanted: string): boolean => sent.some(({ type }) => type === wanted)
    assert.deepEqual(['MsgAppResp', 'MsgVoteResp', 'MsgVote'].map(hasSent), [votes, votes, votes && applies])
    assert.equal(apply.mock.callCount() > 0, applies)
  })
}
