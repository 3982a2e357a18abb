import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeTracer } from '../../../../test/support/fakes/spans.ts'
import type { Plan, Step } from '../model/actions.ts'
import { ScaleTrace } from './scale-trace.ts'

const promote: Step = { kind: 'promote', slot: 1, memberId: 10n, expected: '' }

function made(about: { desired: number; step?: Step; held?: Plan['held'] }): Plan {
  const { desired, step, held } = about
  const summary = {
    desired,
    voters: 1,
    learners: 1,
    away: 0,
    absentVoters: 0,
    quorumMargin: 0,
    splitBrain: false,
    synced: step === undefined && held === undefined,
    leaderOrdinal: 0,
    learnerLagEntries: 0,
  }
  return { step, held, summary, pods: [], notices: [], conditions: [] }
}

test('reconcile passes share a trace until membership converges or the replica count changes', async () => {
  const tracer = new FakeTracer()
  const trace = new ScaleTrace({ tracer, nowMs: () => 0 })
  const contexts: (string | undefined)[] = []
  const pass = async (desired: number): Promise<void> => {
    const plan = made({ desired, step: promote })
    trace.onPlan(plan)
    await trace.step(promote, plan, async (traceparent) => {
      contexts.push(traceparent)
      return { kind: 'done' }
    })
  }
  trace.onChange()
  await pass(2)
  const held = { reason: 'catchUp', slot: 1, text: 'behind' } as const
  trace.onPlan(made({ desired: 2, held }))
  await pass(2)
  await pass(3)
  trace.onPlan(made({ desired: 3 }))
  await pass(3)
  const one = 'membership.reconcile\n  membership.promote'
  assert.deepEqual(
    tracer.roots.map(({ tree }) => tree),
    [`${one}\n  membership.hold\n  membership.reconcile\n    membership.promote`, one, one],
  )
  const [step] = tracer.roots[0]?.children ?? []
  assert.equal(contexts[0], step?.traceparent)
  assert.deepEqual(step?.attributes, {
    'keelson.slot': 1,
    'keelson.member.id': 'a',
    'keelson.guard.active': 1,
    'keelson.guard.quorum': 1,
    'keelson.outcome': 'done',
  })
})

test('a failed step records the error on its span and rethrows it', async () => {
  const tracer = new FakeTracer()
  const trace = new ScaleTrace({ tracer, nowMs: () => 0 })
  const away = new Error('connect ECONNREFUSED')
  await assert.rejects(
    trace.step(promote, made({ desired: 2, step: promote }), () => Promise.reject(away)),
    away,
  )
  assert.equal(tracer.roots[0]?.error, away)
  assert.equal(tracer.roots[0]?.children[0]?.error, away)
})
