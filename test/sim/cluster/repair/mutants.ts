/** Bugs that break the rules of src/server/member/repair/README.md. `../mutants.ts` explains `BROKEN`. */
import { type Patch, patch } from '../../../support/patch.ts'
import { type Scenario, scenarios } from './scenarios.ts'

interface Mutant {
  readonly patches: readonly Patch[]
  readonly scenario: Scenario
  /** Matches the broken rule, followed by the first line of its details. */
  readonly violates: RegExp
}

const logPlan = 'server/member/repair/log-plan.ts'
const plan = 'server/member/repair/plan.ts'
const runningTarget = 'server/member/repair/running-target.ts'
const source = 'server/member/repair/source.ts'
const incomingState = 'server/member/transfer/incoming-state.ts'

/** Returns a patch that inserts `text` before `find`. */
function before(file: string, find: string, text: string): Patch {
  return patch(file, find, `${text} ${find}`)
}

function skipSyncAfter(rename: string): Patch {
  return patch(incomingState, `files.rename(${rename})\n`, `files.rename(${rename})\nif (!BROKEN)`)
}

/** Returns a patch that makes a swap append the fields in `write` to the log that it should keep unchanged. */
function appendInSwap(write: string): Patch {
  const append = `await log.append({ entries: [], mustSync: true, ${write} })`
  const text = `if (BROKEN) { const hardState = raftLog.durableState; return void (${append}) }`
  return before(runningTarget, 'if (index <= machine.appliedIndex &&', text)
}

/** The simulation must notice a broken promise without the member's own assertions. */
const skipAssertions = before('server/member/repair/promises.ts', 'assert(after.term >=', 'if (BROKEN) return;')

export const mutants: Readonly<Record<string, Mutant>> = {
  'repair-forgets-vote': {
    patches: [skipAssertions, before(logPlan, 'newTerm === term', 'BROKEN ? 0n :')],
    scenario: scenarios['after a vote'],
    violates: /^a vote survives/,
  },
  'swap-forgets-vote': {
    patches: [skipAssertions, before(runningTarget, 'senderTerm > term ?', 'BROKEN ||')],
    scenario: scenarios['under writes'],
    violates: /^a vote survives/,
  },
  'repair-drops-acknowledged-entries': {
    patches: [
      skipAssertions,
      appendInSwap(
        'snapshot: { ...snapshot, data: encodeConfState(confState) }, hardState: { ...hardState, commit: index }',
      ),
    ],
    scenario: scenarios['under writes'],
    violates: /^acknowledged entries stay/,
  },
  // A log that restarts after the new state loses its slots.
  'repair-drops-slots': {
    patches: [
      before('storage/wal/replay.ts', 'Object.assign(state, stateAfterReceived', 'if (BROKEN) this.#slots.clear();'),
    ],
    scenario: scenarios['under fast writes'],
    violates: /^fast votes stay/,
  },
  // The member truncates its log during the transfer, and swaps regardless.
  'repair-leaves-gap': {
    patches: [
      before(
        'server/member/truncation/log-truncator.ts',
        'if (this.#isHeld) return bytes',
        'if (BROKEN) return entries >= snapshotCount;',
      ),
      before(runningTarget, 'index < truncator.markedIndex', '!BROKEN &&'),
      before(runningTarget, 'index >= truncator.markedIndex', 'BROKEN ||'),
    ],
    scenario: scenarios['under writes'],
    violates: /^only a fault damages a state/,
  },
  'repaired-member-serves-at-once': {
    patches: [
      before('server/member/supervisor/client-view.ts', 'member.machine.appliedIndex <', '!BROKEN &&'),
      before('server/member/supervisor/supervisor.ts', '!member.hasLeader()', '!BROKEN &&'),
    ],
    scenario: scenarios['under writes'],
    violates: /^no client sees a member go back/,
  },
  'old-state-removed-first': {
    patches: [
      before(
        'server/member/supervisor/receive-state.ts',
        'const format = await',
        "if (BROKEN) await files.remove('/data/member/state');",
      ),
    ],
    scenario: scenarios['while running'],
    violates: /^the old state stays/,
  },
  'new-state-without-directory-sync': {
    patches: [
      ...['incoming, next', 'current, old', 'next, current'].map(skipSyncAfter),
      // Counting the repair syncs the same directory.
      before(
        'server/member/repair/records.ts',
        'replaceFile(files, join(member, memberNames.repairHistory)',
        'BROKEN ||',
      ),
    ],
    scenario: scenarios['while running'],
    violates: /^the old state stays/,
  },
  // A damaged leader keeps leading, and repairs the others.
  'damaged-member-sends-snapshot': {
    patches: [
      before(
        'server/member/condition/permits.ts',
        '!conditionTable[condition][permit]',
        "!(BROKEN && ['sendsSnapshot', 'repairs'].includes(permit)) &&",
      ),
      before(plan, '!conditionTable[leader.condition].repairs', '!BROKEN &&'),
      before(plan, 'isEligible &&', '!BROKEN &&'),
    ],
    scenario: scenarios['while another runs with damage'],
    violates: /^a damaged member sends no snapshot/,
  },
  'repair-from-follower': {
    patches: [
      patch(plan, '=> isLeader)', '=> BROKEN || isLeader)'),
      before(source, 'await confirmSource(', 'if (!BROKEN)'),
    ],
    scenario: scenarios['together with another'],
    violates: /^only a leader repairs/,
  },
  'repair-from-unconfirmed-leader': {
    patches: [before(source, 'await toPromise(', 'if (!BROKEN)')],
    // Under writes, the member would reject a state that lacks the leader's uncommitted entries.
    scenario: { ...scenarios['while it and the third member are down'], profile: { workloads: [] } },
    violates: /^a repair needs a quorum/,
  },
  'swap-without-permit': {
    patches: [before(runningTarget, "!this.#options.member.condition.is('halted')", '!BROKEN &&')],
    scenario: scenarios['while the third member is down'],
    violates: /^a repair needs a quorum/,
  },
}
