import assert from 'node:assert/strict'
import { test } from 'node:test'
import { claimOf, type Drawing, draw, plainVolume, podOf } from '../../../../test/support/fixtures/controller.ts'
import { toClaim } from '../api/kube-objects.ts'
import type { KubeClaim, VolumeSpec } from '../model/kube.ts'
import { plan } from './plan.ts'
import { parseQuantity } from './volumes.ts'

const larger = { ...plainVolume, size: '1.5Gi' }
const fast = { ...plainVolume, storageClass: 'fast' }
const wish = (wanted: VolumeSpec) => ({ set: { volumes: { template: plainVolume, wanted } } })
const allowed = { policy: { replaceVolumes: true } }
/** The StatefulSet was recreated after the claims were created. */
const renewed = { ...allowed, set: { createdMs: 3_000, volumes: { template: fast, wanted: fast } } }
const claim = (slot: number, other: Partial<KubeClaim>) => ({ claim: { ...claimOf(slot), ...other } })
const unscheduled = { pod: podOf(1, { node: '', ready: false }) }
const justGone = { 3: { podGoneForMs: 0 }, 4: { podGoneForMs: 0 } }
const cannotExpand = 'the storageclass that provisions the pvc must support resize'
const huge = { ...plainVolume, size: '200Ti' }
/** The claim of pod 0 requests 200Ti and has this status in the API server. */
function expanding(status: object) {
  const spec = { resources: { requests: { storage: huge.size } } }
  return { 0: claim(0, { volume: huge, expansion: toClaim({ spec, status }).expansion }) }
}
const condition = (type: string) => ({ conditions: [{ type, status: 'True', message: 'at most 64Ti' }] })
const stopped = (storage: string) =>
  expanding({ allocatedResourceStatuses: { storage }, ...condition('ControllerResizeError') })
const infeasible = stopped('ControllerResizeInfeasible')
const roomy = { 0: claim(0, { capacity: '500Gi' }) }

interface Row extends Partial<Drawing> {
  readonly name: string
  /** The error with which Kubernetes just rejected the expansion of each claim. */
  readonly refusal?: string
  readonly step?: string
  readonly says?: RegExp
}

// biome-ignore format: a table
const rows: readonly Row[] = [
  { name: 'the same size in different units changes nothing', ...wish({ ...plainVolume, size: '1024Mi' }), says: /^Synced/ },
  { name: 'nothing shrinks', ...wish({ ...plainVolume, size: '1G' }), ...allowed, says: /^Synced/ },
  { name: 'an invalid size is reported', ...wish({ ...plainVolume, size: '20GB' }), says: /"20GB" is not a size/ },
  { name: 'a claim is expanded', ...wish(larger), step: 'growClaim 0' },
  { name: 'a claim is expanded without a quorum', slots: 'Vaa', ...wish(larger), step: 'growClaim 0' },
  { name: 'expansion is in progress until the capacity reaches the request', slots: 'L', ...wish(larger), more: { 0: claim(0, { volume: larger }) }, says: /^Growing data-k-0 has 1Gi of 1.5Gi/ },
  { name: 'a volume that is large enough is left alone', slots: 'L', ...wish(larger), more: roomy, says: /^Synced/ },
  { name: 'a volume that is large enough is not replaced', slots: 'L', ...wish(larger), ...allowed, refusal: cannotExpand, more: roomy, says: /^Synced/ },
  { name: 'an infeasible size is reported with its remedy', slots: 'L', ...wish(huge), more: infeasible, says: /^Blocked .*200Ti.*at most 64Ti.* above 1Gi/ },
  { name: 'a size that the node finds infeasible is reported', slots: 'L', ...wish(huge), more: stopped('NodeResizeInfeasible'), says: /^Blocked/ },
  { name: 'the older name of the infeasible state is understood', slots: 'L', ...wish(huge), more: stopped('ControllerResizeFailed'), says: /^Blocked/ },
  { name: 'an infeasible request is lowered', slots: 'L', ...wish(larger), more: infeasible, step: 'growClaim 0', says: /^Growing/ },
  { name: 'a rejected lower request is reported', slots: 'L', ...wish(larger), more: infeasible, refusal: 'less than previous value', says: /^Blocked .*previous value/ },
  { name: 'a request is not lowered to the capacity, which Kubernetes rejects', slots: 'L', ...wish(plainVolume), more: infeasible, says: /^Blocked .* above 1Gi/ },
  { name: 'a larger request that may still succeed is not lowered', slots: 'L', ...wish(larger), more: expanding({}), says: /^Growing/ },
  { name: 'an error that the driver retries is shown', slots: 'L', ...wish(huge), more: expanding(condition('NodeResizeError')), says: /^Growing .*retries.*at most 64Ti/ },
  { name: 'a file system that waits for a restart is shown', slots: 'L', ...wish(huge), more: expanding(condition('FileSystemResizePending')), says: /^Growing .*restart the pod/ },
  { name: 'an infeasible request does not block a change of class', ...renewed, more: infeasible, step: 'deleteClaim 2' },
  { name: 'a class that cannot expand is reported with its remedy', ...wish(larger), refusal: cannotExpand, says: /^Blocked .*replaceVolumes=true/ },
  { name: 'a volume whose class cannot expand is replaced if allowed', ...wish(larger), ...allowed, refusal: cannotExpand, step: 'copySet' },
  { name: 'an exceeded quota does not trigger a replacement', ...wish(larger), ...allowed, refusal: 'exceeded quota', says: /^Blocked .*exceeded quota/ },
  { name: 'a change of class is blocked unless replacement is allowed', ...renewed, policy: {}, says: /its class is standard, not fast/ },
  { name: 'a change of access mode updates the template first', ...wish({ ...plainVolume, accessModes: ['ReadWriteOncePod'] }), ...allowed, step: 'copySet' },
  { name: 'replacement deletes the claim with the highest ordinal first', ...renewed, step: 'deleteClaim 2' },
  { name: 'a pod is restarted after its claim is deleted', ...renewed, more: { 2: claim(2, { deleting: true }) }, step: 'restart 2' },
  { name: 'the pod is not restarted if another member has become unreachable', slots: 'LaV', ...renewed, more: { 2: claim(2, { deleting: true }) } },
  { name: 'the next claim is kept until the previous pod is a voter again', slots: 'LVa', ...renewed, more: { 2: claim(2, { volume: fast }) }, says: /^Replacing 2 left/ },
  { name: 'the next claim is deleted once the previous pod is a voter again', ...renewed, more: { 2: claim(2, { volume: fast }) }, step: 'deleteClaim 1' },
  { name: 'no claim is deleted during a rolling update', ...renewed, more: { 0: { pod: podOf(0, { revision: 'r0' }) } } },
  { name: 'no claim is deleted while voters left by a scale-down count towards the quorum', slots: 'LVVxx', replicas: 3, ...renewed, more: justGone },
  { name: 'no pod is restarted while voters left by a scale-down count towards the quorum', slots: 'LVVxx', replicas: 3, ...renewed, more: { ...justGone, 2: claim(2, { deleting: true }) } },
  { name: 'a scale-down to one member is blocked if its claim is being deleted', replicas: 1, ...renewed, more: { 0: claim(0, { deleting: true }) } },
  { name: 'a scale-down to two members is blocked if either claim is being deleted', replicas: 2, ...renewed, more: { 1: claim(1, { deleting: true }) } },
  { name: 'a scale-down may remove the member whose claim is being deleted', replicas: 1, ...renewed, more: { 2: claim(2, { deleting: true }) }, step: 'remove 2' },
  { name: 'a scale-down from five to three is allowed while a claim is being deleted', slots: 'LVVVV', replicas: 3, ...renewed, more: { 1: claim(1, { deleting: true }) }, step: 'remove 4' },
  { name: 'an expanded claim is not replaced by a smaller one', ...renewed, more: { 2: claim(2, { volume: larger }) }, says: /^Blocked .*1.5Gi or more/ },
  { name: 'the volume of a single member is never replaced', slots: 'L', ...renewed, says: /Scale to 3/ },
  { name: 'no volume is replaced in a cluster of two', slots: 'LV', ...renewed, says: /Scale to 3/ },
  { name: 'an unbound claim is deleted first', slots: 'LaV', ...renewed, more: { 1: { ...unscheduled, ...claim(1, { capacity: undefined }) } }, step: 'deleteClaim 1' },
  { name: 'a pod whose claim is never created is restarted', slots: 'LaV', ...renewed, more: { 1: { ...unscheduled, claim: undefined } }, step: 'restart 1' },
  { name: 'a claim that a webhook rewrites is not replaced in an endless loop', ...renewed, set: { ...renewed.set, createdMs: 1_000 }, says: /left alone/ },
]

for (const { name, slots = 'LVV', refusal, step: want, says, ...drawing } of rows) {
  test(`volumes: ${name}`, () => {
    const rejections = new Map(
      refusal === undefined ? [] : [0, 1, 2].map((slot) => [`claim-${slot}/1.5Gi`, { why: refusal, forMs: 0 }]),
    )
    const { step, conditions } = plan({ ...draw({ slots, replicas: slots.length, ...drawing }), rejections })
    assert.equal(step !== undefined && 'slot' in step ? `${step.kind} ${step.slot}` : step?.kind, want)
    const synced = conditions.find(({ type }) => type === 'VolumesSynced')
    if (says !== undefined) assert.match(`${synced?.reason} ${synced?.message}`, says)
  })
}

test('the controller recreates a missing StatefulSet from its saved copy', () => {
  const observed = { ...draw({ slots: '', replicas: 3, ...allowed }), set: undefined }
  assert.equal(plan(observed).step, undefined)
  assert.deepEqual(plan({ ...observed, recreating: true }).step, { kind: 'recreateSet' })
})

test('Kubernetes quantities are parsed', () => {
  const want = {
    '7': 7,
    '2k': 2000,
    '1.5Ki': 1536,
    '1e9': 1e9,
    '1E': 1e18,
    '1181116006400m': parseQuantity('1.1Gi'),
    '': Number.NaN,
  }
  for (const [text, bytes] of Object.entries(want)) assert.equal(parseQuantity(text), bytes, text)
})
