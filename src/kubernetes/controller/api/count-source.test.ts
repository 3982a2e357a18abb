import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findCountSource } from './count-source.ts'

const owner = (manager: string, more: object = {}) => ({
  manager,
  operation: 'Update',
  fieldsV1: { 'f:spec': { 'f:replicas': {} } },
  ...more,
})
const other = { manager: 'argocd-controller', operation: 'Apply', fieldsV1: { 'f:spec': { 'f:template': {} } } }
const chart = { 'keelson/chart-replicas': '3' }
const external = { ...chart, 'keelson/external-replicas': 'true' }
const applyAt = (second: number) => ({ ...other, manager: 'helm', time: new Date(1000 * second) })
const outlasted = { ...chart, 'keelson/count-outlasted': 'helm@1970-01-01T00:00:01.000Z' }
const applied = (spec: object) => ({
  'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ metadata: { annotations: chart }, spec }),
})

for (const [name, managedFields, annotations, want] of [
  ['kubectl scale', [other, owner('kubectl', { subresource: 'scale' })], external, 'explicit'],
  ['kubectl scale to 0 and back', [{ ...other, manager: 'helm', operation: 'Update' }], external, 'explicit'],
  ['kubectl patch', [owner('kubectl-patch')], external, 'explicit'],
  ['a server-side apply with a count', [owner('helm', { operation: 'Apply' })], chart, 'explicit'],
  ['a server-side apply without a count', [other], chart, 'defaulted'],
  ['kubectl scale to 0 and back, with no apply since a chosen count', [applyAt(1)], outlasted, 'explicit'],
  ['the same with a manifest that has no count', [applyAt(1)], { ...external, ...outlasted }, 'explicit'],
  ['a later apply whose post-renderer has removed the count', [applyAt(2)], outlasted, 'defaulted'],
  ['an apply by another manager', [applyAt(1), other], outlasted, 'defaulted'],
  ['a replacement without a count', [other, owner('kubectl-replace')], external, 'defaulted'],
  ['a manifest without a count, and no field managers', [], external, 'defaulted'],
  ['a Helm upgrade to one member', [owner('helm')], { 'keelson/chart-replicas': '1' }, 'manifest'],
  ['a Helm upgrade whose post-renderer has removed the count', [owner('helm')], chart, 'defaulted'],
  ['a client-side apply with a count', [owner('kubectl-client-side-apply')], applied({ replicas: 1 }), 'manifest'],
  [
    'a client-side apply from which a patch has removed the count',
    [owner('kubectl-client-side-apply')],
    { ...chart, ...applied({}) },
    'defaulted',
  ],
  ['kubectl create of a custom manifest', [owner('kubectl-create')], {}, 'unknown'],
] as const) {
  test(`the count after ${name} is ${want}`, () =>
    assert.equal(findCountSource({ managedFields: [...managedFields], annotations }), want))
}
