import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterId, draw } from '../../../../test/support/fixtures/controller.ts'
import { Origin, type OriginInit } from '../../../generated/keelson/origin.ts'
import { plan } from './plan.ts'

function report(init: OriginInit): string | undefined {
  const observed = draw({ replicas: 3, slots: 'LVV', status: { 0: { origin: Origin.create(init) } } })
  const bootstrapRecord = {
    phase: 'cluster',
    nonce: '',
    slot: 0,
    volumeId: '',
    clusterId,
    restoreFrom: 'latest',
  } as const
  const condition = plan({ ...observed, bootstrapRecord }).conditions.find(({ type }) => type === 'Initialized')
  return condition && `${condition.reason}: ${condition.message}`
}

test('the status says what was restored, or that the cluster started empty, and guesses nothing after an upgrade', () => {
  assert.match(
    report({ kind: 'restored', source: 'a.db', sourceRevision: 7 }) ?? '',
    /^ClusterRestored: .* from a.db, revision 7$/,
  )
  assert.match(report({ kind: 'empty' }) ?? '', /^ClusterStartedEmpty: .*latest found no backup$/)
  assert.equal(report({ kind: 'adopted' }), undefined)
})
