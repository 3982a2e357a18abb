import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { SimulatedClock } from '../../../test/support/simulated/clock.ts'
import { PeerCallError } from '../../consensus/peer/peer-client.ts'
import { Code } from '../../rules/errors.ts'
import { runMemberAction } from './member-actions.ts'
import type { Report } from './member-calls.ts'

const member = { id: 2n, name: 'm2', peerUrls: [], clientUrls: [], isLearner: false }

function setUp(responds: boolean) {
  const clock = new SimulatedClock()
  const state = { responds }
  const report = async (): Promise<Report> => {
    if (!state.responds) throw new PeerCallError('timeout', 'no response')
    return {} as Report
  }
  const wait = async (seconds: number): Promise<void> => {
    for (let i = 0; i < seconds; i++) await setImmediate().then(() => clock.advance(1000))
  }
  return { ports: { calls: { report }, clock }, state, wait }
}

test('an action is not started on a member that does not respond', async () => {
  const running = runMemberAction(setUp(false).ports, [member], () => assert.fail('the action was started'))
  await assert.rejects(running, { code: Code.FailedPrecondition, message: /nothing was changed, because member m2/ })
})

test('a long action continues while its member responds, also after a short silence', async () => {
  const { ports, state, wait } = setUp(true)
  const action = Promise.withResolvers<void>()
  const running = runMemberAction(ports, [member], () => action.promise)
  await wait(600)
  state.responds = false
  await wait(5)
  state.responds = true
  await wait(600)
  action.resolve()
  await running
  await setImmediate()
  assert.equal(ports.clock.nextTimerMs, undefined)
})

test('the outcome of an action is unknown once its member has fallen silent', async () => {
  const { ports, state, wait } = setUp(true)
  const running = runMemberAction(ports, [member], () => {
    state.responds = false
    return new Promise(() => {})
  })
  await Promise.all([assert.rejects(running, { code: Code.Unavailable, message: /m2 has not responded/ }), wait(12)])
})
