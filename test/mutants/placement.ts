/** Faults in the verdict on a slow member, and in the choice of a leader. */
import { type Mutant, mutate } from './mutate.ts'

const model = 'src/server/member/placement/placement.integration.test.ts'

export const placementMutants: readonly Mutant[] = [
  ...mutate(
    'server/member/placement/slowness.ts',
    {
      'the thresholds are fixed': ['const ratio = 3', 'const ratio = 0'],
      'a busy thread blames its disk and links': ['lagsPerResponse * own.lagMs', '0'],
      'overload is a fault': [' && !isExplainedByLoad(cause, comparison)', ''],
      'one bad round is enough': ['this.#score >= badRoundsMin', 'isBad'],
      'a relapse is forgotten': ['this.#recoveries++', ''],
    },
    model,
  ),
  ...mutate(
    'server/member/placement/vitals.ts',
    {
      'distance is a fault': ['ms - bestMs', 'ms'],
      'the timer falls into step with the pauses': ['0.618_033_988_75', '0'],
    },
    model,
  ),
  ...mutate('server/member/placement/placement.ts', {
    'a new leader forgets the back-off': [
      'this.history.merge(report, nowMs)',
      'this.history.recordChoice(report.chosenTerm)',
    ],
    "priority undoes an operator's choice": [' || this.history.isChosen(term)', ''],
    'priority returns to an overloaded member': ["this.history.isBackingOff('overloaded', nowMs)", 'false'],
    'clients leave without a healthy majority': [' && isQuorum(healthy)', ''],
    'an idle disk is never timed': [' || idleRounds >= idleSyncRounds', ''],
    'a justified transfer delays the next': ["this.history.clear('overloaded', nowMs)", ''],
  }),
  ...mutate(
    'server/member/placement/placement.ts',
    {
      'a slow leader transfers to a slow member': [' || best.isSlow', ''],
      'a slow leader transfers to a sick member': [' || best.severity !== 0', ''],
      'a successor may reach fewer members': ['(id) => this.#isWellConnected(id)', '() => true'],
      'priority moves a region leader': ['isRegional || ', ''],
      'a silent peer stays fit': [' || this.#round - known.round > quietRounds + graceRounds', ''],
    },
    'src/server/member/placement/placement-rules.test.ts',
  ),
  ...mutate('server/member/placement/placement-loop.ts', {
    'a successor may be behind': [' && !leadership.isBehind(id)', ''],
    'a successor may be about to restart': [' && !leavePermits.isLeaving(id)', ''],
    'transfers overlap': ['this.#isTransferring || ', ''],
  }),
  ...mutate('server/member/placement/transfer-history.ts', {
    'a repeated report prolongs a back-off': ['version > (', 'version >= ('],
  }),
  ...mutate(
    'consensus/raft/successors.ts',
    {
      'priority outranks slowness': ['Number(a.isSlow ?? false) - Number(b.isSlow ?? false)', '0'],
      'priority outranks the condition': ['(a.severity ?? 0) - (b.severity ?? 0)', '0'],
    },
    model,
  ),
]
