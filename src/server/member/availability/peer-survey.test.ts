import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { fakePeerCalls } from '../../../../test/support/fakes/peer-calls.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import type { ConditionResponse } from '../../../generated/keelson/repair.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import type { ServingStatus } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import { PeerSurvey } from './peer-survey.ts'

type Outcome<T> = T | Error | 'hangs'
interface Peer {
  report?: Outcome<Partial<ConditionResponse>>
  read?: Outcome<never>
  clientPort?: Outcome<ServingStatus>
}

const unreachable = new Error('connection refused')
const serving = { serves: true, isReady: true }

async function respond<T>(outcome: Outcome<T>): Promise<T> {
  if (outcome instanceof Error) throw outcome
  return outcome === 'hangs' ? new Promise(() => undefined) : outcome
}

function start(peer: Peer) {
  const clock = new SimulatedClock()
  const calls = { peerPort: 0, clientPort: 0 }
  const peers = fakePeerCalls(() => {
    calls.peerPort++
    return {
      condition: async () => ({ condition: 'healthy', ...(await respond<object>(peer.report ?? {})) }),
      memberList: () => respond<object>(peer.read ?? {}),
    }
  })
  const survey = new PeerSurvey({
    peers,
    clusterId: 1n,
    clientUrlsOf: () => ['http://wrong', 'http://right'],
    askClientPort: (url) => {
      calls.clientPort++
      return respond<ServingStatus>((url === 'http://right' && peer.clientPort) || unreachable)
    },
    clock,
    logger: silentLogger,
  })
  survey.read(2n)
  const readNext = async (): Promise<string> => {
    await settle()
    clock.advance(500)
    await settle()
    const { status, isReady } = survey.read(2n)
    return isReady ? `${status}, ready` : status
  }
  return { survey, calls, readNext }
}

// biome-ignore format: a table
const cases: Record<string, readonly [Peer, string]> = {
  'is healthy':                              [{}, 'serves, ready'],
  'is sick':                                 [{ report: { isSick: true } }, 'serves'],
  'is damaged':                              [{ report: { condition: 'damaged' } }, 'serves'],
  'has a disputed history':                  [{ report: { condition: 'disputed' } }, 'responds'],
  'is stopping':                             [{ report: new RequestError('Stopped') }, 'responds'],
  'has no quorum':                           [{ read: new RequestError('Timeout') }, 'responds'],
  'lets the read time out':                  [{ read: new Error('timed out') }, 'responds'],
  'is still reading':                        [{ read: 'hangs' }, 'responds, ready'],
  'has not responded yet':                   [{ report: 'hangs' }, 'asked'],
  'cannot be reached':                       [{ report: unreachable }, 'silent'],
  'serves, by its client port':              [{ report: 'hangs', clientPort: serving }, 'serves, ready'],
  'does not serve, by its client port':      [{ report: unreachable, clientPort: { serves: false, isReady: false } }, 'responds'],
}
for (const [name, [peer, want]] of Object.entries(cases))
  test(`a peer that ${name} counts as: ${want}`, async () => assert.equal(await start(peer).readNext(), want))

test('the client port is asked only while the peer port is silent, and its response does not outlast it', async () => {
  const peer: Peer = { read: new RequestError('Timeout'), clientPort: serving }
  const { survey, calls, readNext } = start(peer)
  assert.deepEqual([await readNext(), calls.clientPort], ['responds', 0])
  peer.report = unreachable
  await readNext()
  assert.equal(await readNext(), 'serves, ready')
  peer.clientPort = unreachable
  assert.equal(await readNext(), 'silent')
  survey.stop()
  const before = { ...calls }
  await readNext()
  assert.deepEqual(calls, before)
})
