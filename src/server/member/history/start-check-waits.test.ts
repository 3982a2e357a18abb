/** The outcomes, messages and waits of a `StartCheck`. Member 1 has applied the entries up to index 10, which hold one key. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fakePeerCalls } from '../../../../test/support/fakes/peer-calls.ts'
import { putOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { Timeline } from '../../../../test/support/starts/timeline.ts'
import type { PeerCaller } from '../../../consensus/peer/calls.ts'
import { clusterMismatch } from '../../../consensus/peer/handshake.ts'
import { PeerCallError } from '../../../consensus/peer/peer-client.ts'
import { sleep } from '../../../platform/io/clock.ts'
import { MemberCondition } from '../condition/member-condition.ts'
import { Comparison, type ComparisonOptions } from './comparison.ts'
import { StartCheck, type StartCheckOptions } from './start-check.ts'

/** `behind` has never held a key, and neither has `startedOver`, which has applied more entries. */
const positions = {
  same: { appliedIndex: 10, revision: 2 },
  forked: { appliedIndex: 10, revision: 3 },
  behind: { appliedIndex: 1, revision: 1 },
  startedOver: { appliedIndex: 12, revision: 1 },
}

/** `foreign` belongs to another cluster. */
type State = keyof typeof positions | 'down' | 'hangs' | 'foreign'
type Peer = State | readonly [before: State, fromMs: number, after: State]

/** The store reads in memory, so a step that has not ended after this many turns of the event loop waits for a timer. */
const idleTurns = 20

async function play(peers: readonly Peer[], step: (check: StartCheck) => Promise<string>, managed = false) {
  const timeline = new Timeline()
  const { clock, logger, signal } = timeline
  const fixture = await TestStore.open()
  fixture.store.applyPut(putOf('k', 'v'))
  await fixture.flush()
  const voters = [1n, ...peers.map((_, i) => BigInt(i + 2))]
  const stateOf = (id: bigint): State => {
    const peer = peers[Number(id) - 2] ?? assert.fail()
    return typeof peer === 'string' ? peer : peer[clock.monotonicMs() < peer[1] ? 0 : 2]
  }
  const warned = new Set<bigint>()
  const responding = fakePeerCalls((id) => {
    const state = stateOf(id)
    if (state === 'foreign') throw new PeerCallError('refused', state, { status: clusterMismatch.status })
    if (state === 'down' || state === 'hangs') throw new PeerCallError('unreachable', state)
    const { appliedIndex, revision } = positions[state]
    return {
      condition: () => ({ condition: 'healthy', lastIndex: appliedIndex, entryTerm: 2 }),
      memberList: () => Promise.reject(new PeerCallError('refused', 'no leader', { status: 503 })),
      historyEvidence: () => ({ appliedIndex, revision, readRevision: revision, rows: [] }),
      historyTally: () => voters.filter((other) => other !== 1n && stateOf(other) === state),
      historyHasKeys: () => {
        if (!warned.has(id)) timeline.record(`member ${id} hears of keys`)
        warned.add(id)
        return {}
      },
    }
  })
  const call: PeerCaller['call'] = async (id, name, request, timeoutMs) => {
    if (stateOf(id) !== 'hangs') return responding.call(id, name, request, timeoutMs)
    await sleep(clock, timeoutMs)
    throw new PeerCallError('timeout', 'no response')
  }
  const membership = { members: () => voters.map((id) => ({ id })) }
  const options = {
    memberId: 1n,
    config: { electionTimeoutMs: 1_000, managed },
    machine: { appliedIndex: 10, membership, store: fixture.store, engine: fixture.store.state.engine },
    consensus: {
      status: () => ({ commit: 10, lastIndex: 10 }),
      wake: () => undefined,
      dropEarlyMessages: () => undefined,
    },
    raftLog: { entry: () => undefined, term: () => 2 },
    condition: new MemberCondition(),
    peers: { call },
    clock,
    logger,
    signal,
  } as unknown as StartCheckOptions & ComparisonOptions
  const check = new StartCheck({ ...options, comparison: new Comparison(options) })
  let turns = 0
  return timeline.run(step(check), { isIdle: () => ++turns % idleTurns === 0, limitMs: 40_000 })
}

type Case = readonly [situation: string, peers: readonly Peer[], timeline: readonly string[], managed?: boolean]

const skipped = "debug: cannot compare a member's data"
const abstains = (reason: string, advice: string): string =>
  `error: this member does not vote until a majority has its history ${JSON.stringify({ reason, advice })}`
const awaitsVolume = abstains('a peer has started without its data', "mount that peer's volume, and restart the peer")
const admitted = "info: a majority has this member's history: it votes again"
const fork = (id: number): string =>
  `member ${id} is at revision 3 at index 10, which contradicts revision 2 at index 10`
const outvoted = `outvoted by 2,3: this member's history differs from its peers': ${fork(2)}; ${fork(3)}`

// biome-ignore format: one row per case
const starts: readonly Case[] = [
  ['it is the only voter', [], ['0 ms: proceeds']],
  ['one peer agrees, and the other hangs', ['same', 'hangs'], ['0 ms: proceeds']],
  ['one peer agrees, and the other differs', ['forked', 'same'], ['0 ms: proceeds']],
  ['its peers are down', ['down', 'down'], [`0 ms: ${skipped}`, '0 ms: proceeds']],
  ['its peers hang', ['hangs', 'hangs'], [`2000 ms: ${skipped}`, '2000 ms: proceeds']],
  ['its peers belong to another cluster', ['foreign', 'foreign'], ['0 ms: proceeds']],
  ['its peers are behind, and have no quorum', ['behind', 'behind'], [`0 ms: ${skipped}`, '0 ms: proceeds']],
  ['one peer differs, and the other is foreign', ['forked', 'foreign'], ['0 ms: proceeds']],
  ['one peer differs, and the other hangs', ['forked', 'hangs'], [`2000 ms: ${skipped}`, '4000 ms: proceeds']],
  ['its peers agree on another history', ['forked', 'forked'], [`0 ms: ${outvoted}`]],
  ['its peers have started over', ['startedOver', 'startedOver'], [`0 ms: ${awaitsVolume}`, '0 ms: member 2 hears of keys', '0 ms: member 3 hears of keys', 'still waits']],
  ['a peer that has started over gets its volume', [['startedOver', 2_000, 'same'], 'foreign'], [`0 ms: ${awaitsVolume}`, '0 ms: member 2 hears of keys', `2500 ms: ${admitted}`, '2500 ms: proceeds']],
  ['a peer that has started over stops', [['startedOver', 1, 'down'], 'foreign'], [`0 ms: ${awaitsVolume}`, '0 ms: member 2 hears of keys', `100 ms: ${skipped}`, 'still waits']],
]
for (const [situation, peers, expected] of starts) {
  test(`a member with a log compares its history: ${situation}`, async () => {
    const timeline = await play(peers, async (check) => {
      const divergence = await check.findDivergence()
      return divergence === undefined ? 'proceeds' : `outvoted by ${divergence.majority}: ${divergence.reason}`
    })
    assert.deepEqual(timeline, expected)
  })
}

const appealing = `0 ms: ${abstains('it was outvoted: it differs', 'start the other members on their own data')}`

// biome-ignore format: one row per case
const appeals: readonly Case[] = [
  ['it is the only voter', [], [appealing, '0 ms: upheld']],
  ['one peer agrees, and the other hangs', ['same', 'hangs'], [appealing, `0 ms: ${admitted}`, '0 ms: lifted']],
  ['its peers differ', ['forked', 'forked'], [appealing, '0 ms: upheld']],
  ['its peers belong to another cluster', ['foreign', 'foreign'], [appealing, '0 ms: upheld']],
  ['one peer differs, and the other is down', ['forked', 'down'], [appealing, `0 ms: ${skipped}`, 'still waits']],
  ['its peers hang', ['hangs', 'hangs'], [appealing, `2000 ms: ${skipped}`, 'still waits']],
  ['its peers have started over', ['startedOver', 'startedOver'], [appealing, '0 ms: member 2 hears of keys', '0 ms: member 3 hears of keys', 'still waits']],
  ['a peer that agrees starts late', [['down', 2_000, 'same'], 'forked'], [appealing, `0 ms: ${skipped}`, `2500 ms: ${admitted}`, '2500 ms: lifted']],
  ['it is a pod, and its peers are down', ['down', 'down'], [appealing, `0 ms: ${skipped}`, '30500 ms: upheld'], true],
]
for (const [situation, peers, expected, managed] of appeals) {
  test(`an outvoted member appeals: ${situation}`, async () => {
    const verdict = { reason: 'it differs', majority: [2n, 3n], commit: 10, needsFullHash: false, isFinal: false }
    const timeline = await play(peers, async (check) => ((await check.appeal(verdict)) ? 'lifted' : 'upheld'), managed)
    assert.deepEqual(timeline, expected)
  })
}
