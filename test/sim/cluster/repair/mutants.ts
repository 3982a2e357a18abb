/** Bugs that break the invariants of docs/internals/repair.md, in their order there. `../mutants.ts` explains `BROKEN`. */
import { type Patch, patch } from '../../../support/patch.ts'
import { type Scenario, scenarios } from './scenarios.ts'

interface Mutant {
  readonly patches: readonly Patch[]
  readonly scenario: Scenario
  /** Matches the broken rule, followed by the first line of its details. */
  readonly violates: RegExp
}

const logPlan = 'server/member/repair/log-plan.ts'
const fetchState = 'server/member/repair/fetch-state.ts'
const sources = 'server/member/repair/sources.ts'
const incomingState = 'server/member/transfer/incoming-state.ts'

/** Returns a patch that inserts `text` before `find`. */
function before(file: string, find: string, text: string): Patch {
  return patch(file, find, `${text} ${find}`)
}

function skipSyncAfter(rename: string): Patch {
  return patch(incomingState, `files.rename(${rename})\n`, `files.rename(${rename})\nif (!BROKEN)`)
}

export const mutants: Readonly<Record<string, Mutant>> = {
  'repair-forgets-vote': {
    patches: [before(logPlan, 'newTerm === term', '!BROKEN &&')],
    scenario: scenarios['after a vote'],
    violates: /^a vote survives/,
  },
  'repair-drops-acknowledged-entries': {
    patches: [before(logPlan, 'if (isInLog)', 'if (!BROKEN)')],
    scenario: scenarios['after an acknowledgement'],
    violates: /^acknowledged entries stay/,
  },
  // The repair writes the log again, with its entries but without its slots.
  'repair-drops-slots': {
    patches: [
      before(fetchState, 'await wal.append(', 'if (BROKEN) await wal.append({ ...log, mustSync: true });'),
      before('storage/wal/replay.ts', 'Object.assign(state, stateAfterReceived', 'if (BROKEN) this.#slots.clear();'),
    ],
    scenario: scenarios['after a fast vote'],
    violates: /^fast votes stay/,
  },
  'repair-leaves-gap': {
    patches: [
      before(logPlan, 'state.index < minStateIndex(log)', '!BROKEN &&'),
      before(sources, 'minIndex, 1)', 'BROKEN ? 1 :'),
    ],
    scenario: scenarios['while it reaches only a lagging peer'],
    violates: /^only a fault damages a state/,
  },
  'repaired-member-serves-at-once': {
    patches: [
      before(
        'server/member/host.ts',
        'void member.published.then(',
        'if (BROKEN && this.repairStatus.repairs > 0) this.#onPublished();',
      ),
    ],
    scenario: { ...scenarios['while it reaches only a lagging peer'], profile: {} },
    violates: /^no client sees a member go back/,
  },
  'old-state-removed-first': {
    patches: [
      before(
        fetchState,
        'await this.#options.receive(',
        "if (BROKEN) await this.#options.files.remove('/data/member/state');",
      ),
    ],
    scenario: scenarios['while running'],
    violates: /^the old state stays/,
  },
  'new-state-without-directory-sync': {
    patches: ['incoming, next', 'current, old', 'next, current'].map(skipSyncAfter),
    scenario: scenarios['while running'],
    violates: /^the old state stays/,
  },
  'damaged-member-sends-snapshot': {
    patches: [
      before(sources, 'engine.damage.first !== undefined', '!BROKEN &&'),
      before('server/member/member.ts', 'damage === undefined ?', 'BROKEN ||'),
    ],
    scenario: scenarios['while another runs with damage'],
    violates: /^a damaged member sends no snapshot/,
  },
  'repair-needs-leader': {
    patches: [before(sources, 'member.stopping ||', '(BROKEN && !member.isLeader) ||')],
    scenario: scenarios['together with another'],
    violates: /^one healthy peer is enough/,
  },
}
