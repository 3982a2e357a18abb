/**
 * The short form of the simulation. The same sources give the same result on any machine. Any change to a member
 * changes what each seed does, so no test relies on a specific seed: each tries further seeds until it has seen what it
 * needs.
 */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { fullFormOnly } from '../../support/full-form.ts'
import { patchedSources } from '../../support/patch.ts'
import type { WorkloadName } from './clients/workloads.ts'
import { type FaultName, faults } from './faults.ts'
import { mutants, patchesOf } from './mutants.ts'
import { generatePlan, type Plan } from './plan.ts'
import { formatRunReport, Totals } from './runner/report.ts'
import { shrink } from './runner/shrink.ts'
import { Simulator } from './runner/simulator.ts'

const mutant = 'vote-before-sync'
const leakingMutant = 'bulk-job-keeps-reservation'
const simulator = await Simulator.open([mutant, leakingMutant])
after(() => simulator[Symbol.dispose]())

const plans = Array.from({ length: 1_000 }, (_, i) => generatePlan(i + 1)).filter(
  ({ profile }) => profile.stretch === 1,
)

/** Returns a small set of seeds that together cover every kind of fault. */
function coveringSeeds(): number[] {
  const missing = new Set(Object.keys(faults))
  const gain = (plan: Plan): number =>
    new Set(plan.faults.map(({ name }) => name).filter((name) => missing.has(name))).size
  const seeds: number[] = []
  while (missing.size > 0) {
    const best = plans.filter(({ profile }) => profile.members >= 3).reduce((a, b) => (gain(b) > gain(a) ? b : a))
    assert.ok(gain(best) > 0, `no seed draws ${[...missing]}`)
    for (const { name } of best.faults) missing.delete(name)
    seeds.push(best.seed)
  }
  return seeds
}

/** Events that some run must reach, each with a test for the plans that can reach it. */
const milestones: Readonly<Record<string, (plan: Plan) => boolean>> = {
  Txn: runs('keys'),
  LeaseKeepAlive: runs('leases'),
  Lock: runs('locks'),
  Campaign: runs('locks'),
  Apply: runs('explorer'),
  'quota rejections': runs('quotas'),
  'quota usage compared': runs('quotas'),
  'rights withdrawn': runs('rights'),
  'progress requests answered': runs('informer'),
  'early progress notifications': runs('informer'),
  fragments: runs('informer', 'transactions'),
  'answers in parts': runs('lists', 'transactions'),
  'compactions under an alarm': (plan) => plan.profile.config.quotaBackendBytes !== -1 && has(plan, 'flood'),
  'new clusters forced': (plan) => has(plan, 'forceNewCluster'),
  Downgrade: (plan) => has(plan, 'downgrade'),
  'fast votes': ({ profile }) => profile.fastPath === 1 && profile.members > 3,
  offers: ({ profile }) => profile.earlyCommit === 1 && profile.members === 3,
  'lagging leaders queried': (plan) => plan.profile.earlyCommit === 1 && runs('leases')(plan),
  'writes refused': ({ profile }) => profile.smallQueues,
  'states installed': (plan) => plan.profile.config.snapshotCount === 5 && has(plan, 'crash'),
  'file snapshots verified': (plan) => plan.profile.config.snapshotCount === 5 && has(plan, 'crash'),
  'damaged file snapshots rejected': (plan) => plan.profile.config.snapshotCount === 5 && has(plan, 'crash'),
  'log reads from disk': retainsLog,
  'log reads failed': retainsLog,
  'disks recovered': (plan) => plan.profile.members === 1 && has(plan, 'fillDisk'),
  'scrubs completed': (plan) => has(plan, 'scrubAll'),
  'proposals doubled': (plan) => has(plan, 'doubleMessages'),
  'restored keys compared': (plan) => has(plan, 'restore'),
}

function runs(...names: WorkloadName[]): (plan: Plan) => boolean {
  return ({ profile }) => names.every((name) => profile.workloads.includes(name))
}

function retainsLog(plan: Plan): boolean {
  const { snapshotCount, retainedLogBytes } = plan.profile.config
  return snapshotCount === 5 && retainedLogBytes !== 0 && has(plan, 'crash')
}

function has(plan: Plan, fault: FaultName): boolean {
  return plan.faults.some(({ name }) => name === fault)
}

const totals = new Totals()

async function pass(seed: number): Promise<void> {
  const outcome = await simulator.run({ seed })
  assert.equal(outcome.violation, undefined, formatRunReport(outcome))
  totals.add(outcome)
}

test('whole members keep their guarantees under every kind of fault', async () => {
  for (const seed of coveringSeeds()) await pass(seed)
})

test('further seeds reach every milestone', { skip: fullFormOnly }, async () => {
  for (const [what, mayReach] of Object.entries(milestones)) {
    for (const { seed } of plans.filter(mayReach).slice(0, 30)) if (!(what in totals.eventCounts)) await pass(seed)
    assert.ok(what in totals.eventCounts, `no run got as far as ${what}: ${totals}`)
  }
})

test('a vote sent before it is durable is detected and shrunk to a few faults', { skip: fullFormOnly }, async () => {
  const rule = 'a vote survives a crash'
  for (const { seed } of plans.filter((plan) => plan.faults[0]?.name === 'crashAfterVote')) {
    const failed = await simulator.run({ seed, mutant })
    if (failed.violation?.rule !== rule) continue
    const shrunk = await shrink(simulator, failed, mutant)
    if (shrunk.plan.faults.length > 3) continue
    assert.match(formatRunReport(shrunk), /fault \d+: .*BROKEN: a vote survives a crash.*--only \d/s)
    return
  }
  assert.fail('no seed found it and was shrunk to three faults')
})

test('a reservation that is never released is detected at the end of the run', { skip: fullFormOnly }, async () => {
  for (const { seed } of plans.filter((plan) => plan.profile.config.snapshotCount === 5).slice(0, 30)) {
    const { violation } = await simulator.run({ seed, mutant: leakingMutant })
    if (violation === undefined) continue
    assert.match(`${violation.rule}: ${violation.detail}`, /^queues drain: .*memoryHolders holds 1/s)
    return
  }
  assert.fail('no seed found it')
})

test('every mutant patch still applies to the sources', () => {
  assert.ok(patchedSources(patchesOf(Object.keys(mutants))).size > 0)
  assert.throws(
    () => patchedSources([{ file: 'src/base/assert.ts', find: 'export class ', put: 'if ' }]),
    /Transform failed/,
  )
  assert.throws(
    () => patchedSources([{ file: 'src/consensus/raft/log.ts', find: 'no such line', put: '' }]),
    /has 0 places/,
  )
})

for (const module of ['node:dns/promises', 'node:timers/promises']) {
  test(`the simulator rejects a source that imports ${module}`, {
    skip: module !== 'node:dns/promises' && fullFormOnly,
  }, async () => {
    const find = 'const joinTries ='
    const patch = { file: 'src/server/member/start/join.ts', find, put: `import '${module}'; ${find}` }
    await assert.rejects(
      Simulator.openWorker(new URL('runner/worker.ts', import.meta.url), [patch]),
      new RegExp(`join.ts imports ${module}, which is not simulated`),
    )
  })
}

test('a seed runs identically in another process, with tracing, and on a real RocksDB', {
  skip: fullFormOnly,
}, async () => {
  const plan = plans.find(({ profile }) => profile.engine === 'rocksdb' && profile.members === 3)
  assert.ok(plan !== undefined)
  const first = await simulator.run({ seed: plan.seed })
  assert.equal(first.violation, undefined, formatRunReport(first))
  simulator.restart()
  assert.equal((await simulator.run({ seed: plan.seed, verbose: true })).fingerprint, first.fingerprint)
})
