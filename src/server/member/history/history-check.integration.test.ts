/** Runs each comparison against peers that respond with arbitrary messages, fail, or do not know the call. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import * as fc from 'fast-check'
import { fakePeerCalls } from '../../../../test/support/fakes/peer-calls.ts'
import { putOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { BrokenInvariant } from '../../../base/assert.ts'
import { PeerCallError } from '../../../consensus/peer/peer-client.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { firstPage, hashPage } from '../../../state/mvcc/hash/hash-page.ts'
import { hashSample } from '../../../state/mvcc/hash/key-sample.ts'
import { MemberCondition } from '../condition/member-condition.ts'
import type { Verdict } from '../condition/transitions.ts'
import { HistoryCheck, type HistoryCheckOptions } from './history-check.ts'

const fixture = await TestStore.open()
fixture.store.applyPut(putOf('k', 'v'))
await fixture.flush()
const { store } = fixture
const ownPage = await hashPage(store.state, { from: firstPage, revision: 2, compactRevision: store.compactRevision })
const sample = { keys: ['k'], withValues: true }
const ownCounters = { revision: 2, keys: 1, authRevision: 1, leases: 0, leaseGrants: 0 }
const ownSample = { ...ownCounters, hash: await hashSample(store.state, sample, 2) }

/** Mostly near this member's index 3 and revision 2, so that peers often agree with it or with each other. */
const count = fc.oneof({ arbitrary: fc.nat(4), weight: 19 }, { arbitrary: fc.maxSafeNat(), weight: 1 })
const ids = fc.oneof(fc.subarray([1n, 2n, 3n, 4n, 5n, 9n]), fc.array(fc.bigInt(0n, 5n)))
const row = fc.record({ key: fc.constantFrom('k', 'x'), modRevision: count, createRevision: count, version: count })
const responses = {
  condition: fc.record({ isLeader: fc.boolean(), lastIndex: count, entryTerm: count, entryChecksum: fc.nat(1) }),
  memberList: fc.constant({}),
  historyEvidence: fc.record({
    appliedIndex: count,
    revision: count,
    readRevision: count,
    rows: fc.array(row, { maxLength: 2 }),
  }),
  historySample: fc.oneof(
    fc.constant(ownSample),
    fc.record({
      revision: count,
      keys: count,
      authRevision: count,
      leases: count,
      leaseGrants: count,
      hash: fc.string(),
    }),
  ),
  historyTally: ids,
  historyHash: fc.constantFrom(ownPage, { hash: 1 }, { hash: 1 }, { hash: 2, next: { main: 9, sub: 0 } }),
  historyHasKeys: fc.constant({}),
  historyDoubt: fc.constant({}),
}
const agreeing = {
  condition: { lastIndex: 3, entryTerm: 2 },
  historyEvidence: { appliedIndex: 3, revision: 2, readRevision: 2, rows: [] },
  historySample: ownSample,
  historyHash: ownPage,
}
/** The responses to one call, or the HTTP status of its failure. */
const reply = fc.oneof(
  { arbitrary: fc.record(responses), weight: 7 },
  { arbitrary: fc.constant(agreeing), weight: 2 },
  { arbitrary: fc.constantFrom(0, 404, 410, 412), weight: 1 },
)

const verdicts = fc.record({
  reason: fc.string(),
  majority: ids,
  commit: fc.option(fc.oneof(count, fc.double({ noNaN: true })), { nil: undefined }),
  needsFullHash: fc.boolean(),
  isFinal: fc.boolean(),
})

/** Each comparison stops after this many timers, because arbitrary peers may never let it decide. */
const timersMax = 8

const comparisons: Readonly<Record<string, (history: HistoryCheck, verdict: Verdict) => Promise<unknown>>> = {
  'before a start': (history) => history.checkBeforeStart(),
  'in an appeal': (history, verdict) => history.appeal(verdict),
  'after an election': async (history) => {
    history.check()
    for (let turn = 0; turn < 4 * timersMax; turn++) await nextTurn()
  },
  'before a snapshot': (history) => history.requireSameHistory(2n),
  "for a peer's tally": (history) => history.serveTally(sample),
  'in a scrub': (history) => history.compareFullHashes(async () => undefined),
}

for (const [name, compare] of Object.entries(comparisons)) {
  test(`no responses and no stored verdict break an assertion ${name}`, async () => {
    const outcomes = new Set<string>()
    const scenes = fc.record({
      voters: fc.subarray([1n, 2n, 3n, 4n, 5n]),
      replies: fc.array(reply, { minLength: 1, maxLength: 5 }),
      verdict: verdicts,
    })
    const property = fc.property(scenes, async ({ voters, replies, verdict }) => {
      let calls = 0
      const { call } = fakePeerCalls(() => {
        const next = replies[calls++ % replies.length] ?? assert.fail()
        if (typeof next === 'number') throw new PeerCallError('failed', 'it fails', { status: next })
        return Object.fromEntries(Object.entries(next).map(([call, response]) => [call, () => response]))
      })
      let timers = 0
      const setTimer = (_ms: number, fire: () => void) => {
        if (++timers === timersMax) history.stop()
        const immediate = setImmediate(fire)
        return { cancel: () => clearImmediate(immediate) }
      }
      const errors: unknown[] = []
      const condition = new MemberCondition()
      const ignore = async (): Promise<void> => undefined
      const history = new HistoryCheck({
        memberId: 1n,
        config: { electionTimeoutMs: 1_000 },
        machine: {
          appliedIndex: 3,
          membership: { members: () => voters.map((id) => ({ id })) },
          store,
          engine: store.state.engine,
          auth: { revision: 1 },
          leases: { size: 0, grants: 0 },
          drain: ignore,
        },
        consensus: { leader: 2n, status: () => ({ commit: 3, lastIndex: 4 }), wake: ignore, dropEarlyMessages: ignore },
        raftLog: { entry: () => undefined, term: () => 2 },
        condition,
        peers: { call, connectivity: { isConnected: () => true }, connectedSinceMs: () => 0 },
        linearize: ignore,
        clock: { setTimer, monotonicMs: () => 0 },
        logger: silentLogger,
        onFatal: (error: unknown) => errors.push(error),
      } as unknown as HistoryCheckOptions)
      const result = await compare(history, verdict).catch((error: unknown) => void errors.push(error))
      history.stop()
      for (const error of errors) if (error instanceof BrokenInvariant || error instanceof TypeError) throw error
      outcomes.add(`${condition.facts.history} ${Array.isArray(result) ? result.length : result === true}`)
    })
    await fc.assert(property, { numRuns: 400, seed: Number(process.env['SEED'] ?? 1) })
    assert.ok(outcomes.size > 1, `the responses lead only to ${[...outcomes]}`)
  })
}
