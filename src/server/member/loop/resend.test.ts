import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCall } from '../../../../test/support/fakes/api.ts'
import { RequestError } from '../../../rules/errors.ts'
import { CommitTimes } from './commit-times.ts'
import type { ConsensusOptions } from './consensus-options.ts'
import { Proposals } from './proposals.ts'
import { Proposer } from './proposer.ts'

const KiB = 1024

/** Creates a follower's proposer with proposal ids enabled, on a core that accepts everything. */
function follower() {
  let nowMs = 0
  const sent: Buffer[] = []
  const node = {
    term: 2,
    propose: (batch: readonly Buffer[]) => {
      sent.push(...batch)
      return { ok: true }
    },
  }
  const proposals = new Proposals({ memberId: 1n, wallMs: 0 })
  const options = {
    node,
    proposals,
    nowMs: () => nowMs,
    electionTimeoutMs: 1_000,
    requestTimeoutMs: 7_000,
    maxRequestBytes: 2 ** 24,
  } as unknown as ConsensusOptions
  let isScheduled = false
  const proposer = new Proposer(options, {
    state: { leader: 2n, role: 'follower', applyBacklog: 0, isBlockedByDisk: false },
    commitTimes: new CommitTimes(options),
    checkWritable: () => undefined,
    position: () => ({ isLeader: false, term: node.term, lastIndex: 0 }),
    schedule: () => {
      isScheduled = true
    },
  })
  /** Returns what the proposer sends next. */
  const submit = (): Buffer[] => {
    do {
      isScheduled = false
      proposer.submitToCore()
    } while (isScheduled)
    return sent.splice(0)
  }
  const write = (count: number, bytes: number): Buffer[] => {
    const value = {
      key: 'k',
      value: Buffer.alloc(bytes),
      lease: 0n,
      prevKv: false,
      ignoreValue: false,
      ignoreLease: false,
    }
    for (let i = 0; i < count; i++) proposer.propose({ case: 'put', value }, () => undefined)
    return submit()
  }
  const apply = (applied: readonly Buffer[]): void => {
    for (const data of applied) proposals.take(data, 7)
  }
  /** Ticks once per election timeout, and returns how many proposals each tick resends. */
  const countResends = (rounds: number, afterRound: (resent: Buffer[]) => void = () => undefined): number[] =>
    Array.from({ length: rounds }, () => {
      nowMs += 1_001
      proposer.tick(nowMs)
      const resent = submit()
      afterRound(resent)
      return resent.length
    })
  apply(write(1, 1))
  return { proposer, node, submit, write, apply, countResends }
}

test('a lost write that exceeds the budget is resent, and again after a longer wait', () => {
  const { write, countResends } = follower()
  write(1, 1500 * KiB)
  assert.deepEqual(countResends(5), [1, 0, 0, 1, 0])
})

test('many lost writes are all resent before they time out', () => {
  const { write, apply, countResends } = follower()
  write(20, 1500 * KiB)
  assert.deepEqual(countResends(4, apply), [1, 4, 15, 0])
})

test('the budget does not grow while a congested link delivers the originals', () => {
  const { write, apply, countResends } = follower()
  const originals = write(100, 100 * KiB)
  assert.deepEqual(
    countResends(4, () => apply(originals.splice(0, 10))),
    [2, 2, 2, 2],
  )
})

test('all writes in flight are resent at once when the leader is back in the same term', () => {
  const { proposer, write, submit } = follower()
  write(3, 1500 * KiB)
  proposer.onLeaderLost()
  assert.deepEqual([submit().length, submit().length], [3, 0])
})

test('after an election, writes are resent only once an entry of the new term is applied', () => {
  const { proposer, node, write, submit } = follower()
  write(3, KiB)
  node.term++
  proposer.onLeaderLost()
  assert.equal(submit().length, 0)
  proposer.onTermApplied(node.term)
  assert.equal(submit().length, 3)
})

test('proposals that the core cannot accept wait for the next tick instead of being retried in a busy loop', () => {
  for (const dropped of ['tooMuchUncommitted', 'noLeader']) {
    const { proposer, node, write, submit } = follower()
    write(2, 1500 * KiB)
    const { propose } = node
    let attempts = 0
    node.propose = (batch) => (++attempts < 100 ? { ok: false, dropped } : propose(batch))
    proposer.onLeaderLost()
    submit()
    assert.ok(attempts <= 2, `${attempts} attempts after ${dropped}`)
    node.propose = propose
    assert.equal(submit().length, 2)
  }
})

test('only a write that was never sent is withdrawn, and it is not sent afterwards', () => {
  const { proposer, submit } = follower()
  const failed: bigint[] = []
  const revoke = (id: bigint): void =>
    proposer.propose(
      { case: 'leaseRevoke', value: { id } },
      () => failed.push(id),
      undefined,
      undefined,
      new FakeCall(),
    )
  revoke(1n)
  const sent = submit()
  proposer.tick(1_001)
  revoke(2n)
  proposer.withdraw(() => new RequestError('Overloaded'))
  assert.deepEqual([failed, submit()], [[2n], sent])
})
