import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { PeerCallError } from '../../../consensus/peer/peer-client.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { defaultLevel } from '../../../state/cluster/protocol-level.ts'
import type { Member } from '../member.ts'
import { oldReleaseRetryMs } from '../start/old-release.ts'
import { OldVoters } from './old-voters.ts'

const clusterId = 7n
const oldPage = { etcdserver: '3.7.1', rules: 6 }
const responses = {
  supported: async () => ({ json: { ...oldPage, release: '0.9.0' }, clusterId }),
  old: async () => ({ json: oldPage, clusterId }),
  foreign: async () => ({ json: oldPage, clusterId: 8n }),
  etcd: async () => ({ json: oldPage, clusterId: 0n }),
  proxy: () => Promise.reject(new PeerCallError('refused', 'not found', { status: 404 })),
  down: () => Promise.reject(new PeerCallError('unreachable', 'connection refused')),
  slow: () => Promise.reject(new PeerCallError('timeout', 'no response')),
}
type State = keyof typeof responses

/** Member 1 starts. Member 2 is a supported voter, and member 3 is in `state`. */
function start(state: State, { hasServedBefore = false, isLearner = false } = {}) {
  const clock = new SimulatedClock()
  const facts = { hasServed: false }
  const members = () => [1n, 2n, 3n].map((id) => ({ id, name: `m${id}`, isLearner: isLearner && id === 3n }))
  const member = {
    condition: { facts },
    machine: { membership: { protocolLevel: defaultLevel, members } },
  } as unknown as Member
  const readVersionPage = (id: bigint) => responses[id === 3n ? state : 'supported']()
  const voters = new OldVoters({
    member: () => member,
    peers: { readVersionPage, connectedSinceMs: () => (state === 'down' ? undefined : 0) },
    identity: { memberId: 1n, clusterId },
    clock,
    logger: silentLogger,
    onFatal: assert.ifError,
  })
  let hasProceeded = false
  void voters.wait(hasServedBefore).then(() => {
    hasProceeded = true
  })
  /** Lets member 3 be asked again, and returns whether member 1 has started Raft and admits messages. */
  async function after(next: State): Promise<boolean> {
    await settle()
    state = next
    clock.advance(oldReleaseRetryMs)
    await settle()
    return hasProceeded && voters.admits(2n)
  }
  const setState = (next: State): void => {
    state = next
  }
  return { voters, facts, after, setState }
}

for (const state of ['supported', 'foreign', 'etcd', 'proxy', 'down', 'slow'] as const)
  test(`a member does not wait for a voter that is ${state}`, async () => assert.ok(await start(state).after(state)))

test('a member waits neither for an old learner, nor if it has served on this release before', async () => {
  assert.ok(await start('old', { isLearner: true }).after('old'))
  assert.ok(await start('old', { hasServedBefore: true }).after('old'))
})

for (const end of ['down', 'supported'] as const) {
  test(`a member names an old voter, and waits through a slow response until that voter is ${end}`, async () => {
    const { voters, after } = start('old')
    assert.deepEqual([await after('old'), await after('slow')], [false, false])
    assert.match(voters.reason ?? '', /^member m3 \(3\) runs Keelson 0\.8 or older: /)
    assert.deepEqual([await after(end), voters.reason], [true, undefined])
  })
}

for (const hasServed of [false, true]) {
  test(`an old voter that connects later ${hasServed ? 'does not stop a member that has served' : 'is never heard'}`, async () => {
    const { voters, facts, after } = start('down')
    assert.ok(await after('old'))
    facts.hasServed = hasServed
    voters.onStream(3n)
    assert.deepEqual([voters.admits(3n), await after('old')], [hasServed, hasServed])
  })
}

test('a voter that starts to listen during a call that fails is asked again', async () => {
  const { voters, after, setState } = start('down')
  setState('old')
  voters.onStream(3n)
  assert.equal(await after('old'), false)
})

test('a stop ends the wait', async () => {
  const { voters, after } = start('old')
  assert.equal(await after('old'), false)
  voters.close()
  assert.ok(await after('old'))
})
