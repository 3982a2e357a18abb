/**
 * Role transitions (Raft paper figure 4).
 *
 *   follower -> preCandidate -> candidate -> leader
 *      ^____________|______________|___________|     a higher term, a current leader, a lost election or quorum
 */
import { assert } from '../../base/assert.ts'
import type { Core, LeaderState } from './core.ts'
import { type Entry, type MemberId, noData, noMember, type Term } from './entry.ts'
import { ProgressTable } from './progress-table.ts'
import { ReadIndex } from './read-index.ts'

/** @param leader the leader of `term`, or 0n if unknown */
export function becomeFollower(core: Core, term: Term, leader: MemberId): void {
  enterTerm(core, term)
  core.state = { role: 'follower', leader }
  if (leader !== noMember) core.leaderlessTerms = 0
  core.logEvent('info', 'became follower', { leader })
}

/**
 * Starts a pre-vote. No persistent state changes, so a member that cannot win does not disrupt the cluster (Raft thesis
 * 9.6).
 */
export function becomePreCandidate(core: Core): void {
  assert(core.role !== 'leader', 'a leader does not campaign', core.term)
  core.state = { role: 'preCandidate', votes: new Map() }
  core.logEvent('info', 'became pre-candidate')
}

/** Starts a new term and votes for this member (Raft paper 5.2). */
export function becomeCandidate(core: Core): void {
  assert(core.role !== 'leader', 'a leader does not campaign', core.term)
  enterTerm(core, core.term + 1)
  core.vote = core.id
  core.state = { role: 'candidate', votes: new Map() }
  core.logEvent('info', 'became candidate')
}

/**
 * The leader immediately appends a no-op entry, because it knows the commit index, and may commit earlier entries, only
 * once an entry of its own term commits (Raft paper 5.4.2 and 8).
 */
export function becomeLeader(core: Core): LeaderState {
  assert(core.role === 'candidate', 'only a candidate becomes leader', core.role)
  const recovered = core.fast.recovery.recover()
  enterTerm(core, core.term)
  const { lastIndex } = core.log
  assert(core.config.has(core.id), 'a leader is a member', core.id)
  const leading: LeaderState = {
    role: 'leader',
    progress: new ProgressTable(core.id, core.config, lastIndex, core.settings.flow),
    ticks: 0,
    heartbeatElapsed: 0,
    transferee: noMember,
    // The inherited tail may contain a config change. Waiting until all of it is applied is cheaper than scanning it.
    pendingConfIndex: lastIndex,
    uncommittedBytes: 0,
    reads: new ReadIndex(core.id),
  }
  core.state = leading
  core.leaderlessTerms = 0
  core.fast.lead(leading)
  const empty: Entry = { term: core.term, index: lastIndex + recovered.length + 1, type: 'normal', data: noData }
  core.log.append(core.fast.starts.admit([...recovered, empty]))
  core.acknowledge(core.id, empty.index)
  core.logEvent('info', 'became leader')
  return leading
}

function enterTerm(core: Core, term: Term): void {
  assert(term >= core.term, 'the term never decreases', term, core.term)
  if (term !== core.term) {
    core.term = term
    core.vote = noMember
    core.leaderlessTerms++
  }
  core.electionElapsed = 0
  core.electionTimeoutTicks = core.settings.electionTicks + core.settings.random(core.settings.electionTicks)
  core.fast.reset()
}
