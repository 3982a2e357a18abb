import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { fullFormOnly, isFullForm } from '../../../support/full-form.ts'
import { type Patch, patch } from '../../../support/patch.ts'
import { patchesOf } from '../mutants.ts'
import type { Outcome } from '../run.ts'
import { formatRunLog } from '../runner/report.ts'
import { Simulator } from '../runner/simulator.ts'
import { faults, layouts, rules, type Scenario, type StoryName, sicknesses, storyFaults } from './scenarios.ts'

const outage = 'protocols/api/calls/outage.ts'
const availability = 'server/member/availability/detector.ts'
const always = (file: string, find: string): Patch => patch(file, find, `(BROKEN || ${find})`)

// biome-ignore format: one row per mutant
const mutants: Record<string, readonly [Patch, Scenario['fault'], rule: string]> = {
  'proposed-write-is-retryable': [patch('server/member/loop/proposer.ts', "'TimeoutDueToLeaderFail' : 'Timeout'", "'TimeoutDueToLeaderFail' : BROKEN ? 'Overloaded' : 'Timeout'"), 'hung disk', rules.atMostOnce],
  'watch-ends-without-evidence': [patch('protocols/api/calls/watch-failover.ts', 'this.#timer = undefined', "this.#timer = undefined; if (BROKEN && this.#backend.outage) for (const each of this.#streams.keys()) each.end(new RequestError('CutOff'))"), 'all links cut', rules.watchStays],
  'local-read-is-sent-away': [patch(outage, 'serializable === true', '(!BROKEN && serializable === true)'), 'all links cut', rules.noFailure],
  'every-client-is-sent-away': [patch(outage, 'if (!retries(call)) return false', 'if (!retries(call)) return BROKEN'), 'all links cut', rules.noFailure],
  'retries-are-not-spread': [always('protocols/api/calls/outage-admission.ts', 'outage.hasServingPeer && this.#isFailoverOver'), 'all links cut', rules.noFailure],
  'nobody-is-sent-away': [patch(outage, 'return !requiresLeader(call)', 'return BROKEN ? false : !requiresLeader(call)'), 'only sends', rules.noFailure],
  'peers-report-no-compaction': [patch('server/member/availability/peer-survey.ts', 'oldestRevision || undefined', '(!BROKEN && oldestRevision) || undefined'), 'hung disk', rules.watchResumes],
  'member-returns-at-once': [patch(availability, '(isRecovering ?', '(!BROKEN && isRecovering ?'), 'hung disk', rules.returnsSlowly],
}

const never = (file: string, find: string): Patch => patch(file, find, `(!BROKEN && ${find})`)
const queue = 'protocols/api/locks/lock-queue.ts'

// biome-ignore format: one row per mutant
const storyMutants: Record<string, readonly [Patch, StoryName]> = {
  'stalled-member-forwards-writes': [patch('server/member/loop/proposer.ts', '0n || this.#loop.state.isBlockedByDisk', '0n || (!BROKEN && this.#loop.state.isBlockedByDisk)'), 'a write that times out after the detection has no effect'],
  'returning-watch-is-rejected': [always('protocols/api/calls/watch-failover.ts', 'startRevision === 0'), 'quiet watches outlive compactions before and during a long fault'],
  'compacted-watch-moves': [patch('protocols/api/calls/watch-failover.ts', 'this.#backend.oldestPeerRevision ??', '(BROKEN ? 1 : this.#backend.oldestPeerRevision) ??'), 'watches stay if the other members compact as the fault begins'],
  'comparison-is-local': [never('protocols/api/calls/txn-route.ts', 'compare.length > 0'), 'a comparison does not confirm a lock that another client has got'],
  'waiter-fails-after-a-timeout': [always(queue, 'call.canceled || !hasUncertainOutcome(error)'), 'a call that joins the queue as the fault begins gets the lock'],
  'late-key-stays': [never(queue, 'joined.isNew'), 'a call that is canceled while it joins the queue leaves no key'],
  'key-is-not-claimed': [always(queue, 'this.#holders.has(modRevision)'), 'a waiter that gives up and calls another member keeps the lock that it gets there'],
  'holder-does-not-claim': [always(queue, 'modRevision === position.modRevision'), 'a failed call does not take the lock from an earlier call with the same lease'],
  'cleanup-waits-for-the-disk': [never('server/member/loop/proposer.ts', 'call?.isCleanup === true'), 'a member that does not return gives up its waiters, and their keys'],
}

const patches = Object.fromEntries(
  Object.entries({ ...mutants, ...storyMutants }).map(([name, [each]]) => [name, [each]]),
)
const worker = new URL('worker.ts', import.meta.url)
const simulator = await Simulator.openWorker<Scenario, Outcome>(worker, patchesOf(Object.keys(patches), patches))
after(() => simulator[Symbol.dispose]())

const keysOf = <T extends object>(table: T) => Object.keys(table) as (keyof T)[]
const firstSeed = Number(process.env['SEED'] ?? 1)

async function pass(scenarios: readonly Omit<Scenario, 'seed'>[]): Promise<void> {
  for (const [i, rest] of scenarios.entries()) {
    const scenario = { ...rest, seed: firstSeed + i }
    const outcome = await simulator.run(scenario)
    assert.equal(outcome.violation, undefined, `${JSON.stringify(scenario)}\n${formatRunLog(outcome)}`)
  }
}

for (const layout of keysOf(layouts)) {
  const skip = layout !== 'three' && fullFormOnly

  test(`${layout}: clients with all endpoints do not notice a sick follower`, { skip }, () =>
    pass(keysOf(sicknesses).map((fault) => ({ layout, fault, role: 'follower' }))),
  )

  test(`${layout}: clients with all endpoints do not notice a sick leader`, { skip: fullFormOnly }, () =>
    pass(
      keysOf(sicknesses).flatMap((fault) => (fault === 'cut from the leader' ? [] : { layout, fault, role: 'leader' })),
    ),
  )

  test(`${layout}: clients with one endpoint outwait an election and a short loss of the quorum`, { skip }, () =>
    pass(keysOf(faults).flatMap((fault) => (fault in sicknesses ? [] : { layout, fault, role: 'leader' }))),
  )

  test(`${layout}: with a second fault, no write is applied twice and all members return`, {
    skip: fullFormOnly,
  }, () => {
    const first = keysOf(sicknesses)
    const offset = firstSeed + keysOf(layouts).indexOf(layout)
    return pass(
      keysOf(faults).map((secondFault, i) => {
        const fault = first[(i + offset) % first.length] as Scenario['fault']
        return {
          layout,
          fault,
          secondFault,
          role: i % 2 === 0 || fault === 'cut from the leader' ? 'follower' : 'leader',
        }
      }),
    )
  })
}

for (const story of keysOf(storyFaults)) {
  const selected = storyFaults[story].slice(0, isFullForm ? undefined : 1)
  test(`${story} (${selected.join(', ')})`, () =>
    pass(selected.map((fault) => ({ layout: 'three with a client network', fault, role: 'follower', story }))))
}

for (const [mutant, [, story]] of Object.entries(storyMutants)) {
  test(`the mutant ${mutant} breaks the rule that ${story}`, { skip: fullFormOnly }, async () => {
    const scenario = { layout: 'three with a client network', fault: storyFaults[story][0], role: 'follower' } as const
    for (let seed = 1; seed <= 10; seed++)
      if ((await simulator.run({ ...scenario, seed, story, mutant })).violation?.rule === story) return
    assert.fail('no seed finds it')
  })
}

for (const [mutant, [, fault, rule]] of Object.entries(mutants)) {
  test(`the mutant ${mutant} breaks the rule that ${rule}`, { skip: fullFormOnly }, async () => {
    for (let seed = 1; seed <= 10; seed++) {
      const { violation } = await simulator.run({ seed, layout: 'three', fault, role: 'follower', mutant })
      if (violation?.rule === rule) return
    }
    assert.fail('no seed finds it')
  })
}
