import assert from 'node:assert/strict'
import { test } from 'node:test'
import { claimOf, draw, plainVolume } from '../../../../test/support/fixtures/controller.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import type { Step } from '../model/actions.ts'
import type { KubeSet } from '../model/kube.ts'
import { plan } from '../plan/plan.ts'
import { settledCondition } from './health.ts'
import { Reporter, type ReporterOptions } from './reporter.ts'

const removals = [
  { removed: 'voter', slots: 'LVVVV', votersLeft: 4 },
  { removed: 'learner', slots: 'LVVVl', votersLeft: 4 },
  { removed: 'learner that never started', slots: 'LVVj', votersLeft: 3 },
]

for (const { removed, slots, votersLeft } of removals) {
  test(`MemberRemoved counts the voters that are left after the removal of a ${removed}`, () => {
    const events: string[] = []
    const kube: Pick<ReporterOptions['kube'], 'postEvent'> = {
      postEvent: ({ reason, message }) => void events.push(`${reason}: ${message}`),
    }
    const planned = plan(draw({ slots, replicas: 3 }))
    assert.ok(planned.step?.kind === 'remove')
    new Reporter({ kube } as ReporterOptions).onDone(planned.step, planned)
    const member = planned.step.memberId.toString(16)
    assert.deepEqual(events, [
      `MemberRemoved: pod ${slots.length - 1} was removed (member ${member}): ${votersLeft} voters are left`,
    ])
  })
}

/** A reporter for three voters with retained claims. `report` returns the writes and warnings of one pass. */
function setUp({ protectionError }: { readonly protectionError?: Error } = {}) {
  const calls: string[] = []
  const record = (call: string) => async () => void calls.push(call)
  const set = { annotations: {}, keepsVolumes: true } as KubeSet
  const kube = {
    cached: () => ({ set }),
    postEvent: () => undefined,
    annotateSet: record('annotateSet'),
    writeMembership: record('writeMembership'),
    protectClaim: async () => {
      if (protectionError !== undefined) throw protectionError
    },
  }
  const options = { kube, clock: new SimulatedClock(), logger: { warn: record('warn') }, statefulSet: 'k' }
  const reporter = new Reporter(options as unknown as ReporterOptions)
  const claim = { ...claimOf(0), missingProtection: { option: 'value' } }
  const observed = draw({ slots: 'LVV', replicas: 3, more: { 0: { claim } } })
  return async function report(step?: Step): Promise<string[]> {
    const planned = plan(observed)
    const conditions = [...planned.conditions, settledCondition(observed, planned)]
    const observation = { observed, set, membership: undefined, urls: new Map(), leaderUrl: undefined, pods: [] }
    await reporter.reportReconcile(observation, { ...planned, step, conditions })
    return calls.splice(0)
  }
}

test('no report changes the StatefulSet between its copy and its recreation, which would outdate the copy', async () => {
  const report = setUp()
  assert.deepEqual(await report({ kind: 'copySet', volume: plainVolume }), ['writeMembership'])
  assert.deepEqual(await report({ kind: 'recreateSet' }), ['writeMembership'])
  assert.deepEqual(await report(), ['annotateSet', 'writeMembership'])
})

test('a claim that cannot be annotated causes one warning, and stops no report', async () => {
  const report = setUp({ protectionError: new Error('an admission webhook denied the request') })
  assert.deepEqual(await report(), ['warn', 'annotateSet', 'writeMembership'])
  assert.deepEqual(await report(), ['annotateSet', 'writeMembership'])
})
