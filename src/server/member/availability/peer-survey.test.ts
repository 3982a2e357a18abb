import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { RequestError } from '../../../base/errors.ts'
import { ConditionResponse } from '../../../generated/keelson/repair.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { PeerSurvey } from './peer-survey.ts'

test('a healthy peer without a quorum is not ready, so a recovering member sends no clients to it', async (t) => {
  const call = async (_id: bigint, name: string): Promise<Buffer> => {
    if (name === 'condition') return ConditionResponse.encode({ condition: 'healthy' })
    throw new RequestError('Timeout')
  }
  const survey = new PeerSurvey({ peers: { call }, clock: realClock, logger: silentLogger })
  t.after(() => survey.stop())
  survey.read(2n)
  await settle()
  assert.deepEqual(survey.read(2n), { id: 2n, status: 'responds', isReady: false })
})
