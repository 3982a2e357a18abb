import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Drawing, draw } from '../../../../test/support/fixtures/controller.ts'
import { readReplacedIds, readRestoreRequest, restoreRequestKey, withRestore } from '../model/membership-map.ts'
import { plan } from './plan.ts'

const request = { id: 'ab', backup: 'a snapshot', code: '1234', expiresMs: 1000, minRevision: 7 }
const status = { 0: { stagedRestores: [request.id] } }
const record = { phase: 'restore', nonce: request.id, slot: 0, volumeId: '', clusterId: 0n, restore: request } as const

function planRequest(drawing: Omit<Drawing, 'replicas'>) {
  const { step, conditions } = plan({ ...draw({ replicas: 3, ...drawing }), restoreRequest: request })
  return { step, message: conditions.find(({ type }) => type === 'Restoring')?.message ?? '' }
}

test('a request changes nothing without a snapshot, with a silent pod, or while paused, and the status says why', () => {
  for (const [drawing, reason] of [
    [{ slots: 'LVV' }, /its copy of the backup/],
    [{ slots: 'LVa', status }, /k-2 does not respond/],
    [{ slots: 'LVV', status, set: { paused: true } }, /paused/],
  ] as const) {
    const { step, message } = planRequest(drawing)
    assert.equal(step, undefined)
    assert.match(message, reason)
  }
})

test('a restore replaces both clusters of a split brain', () => {
  const { step } = planRequest({ slots: 'LVF', status })
  assert.ok(step?.kind === 'restore')
  assert.deepEqual(step.replacedIds.toSorted(), ['c1', 'ff', 'volume-0', 'volume-1', 'volume-2'])
})

test('no member is stopped once the snapshot is lost', () => {
  const { step, notices } = plan({ ...draw({ slots: 'LVV', replicas: 3, record }), replacedIds: ['c1'] })
  assert.equal(step, undefined)
  assert.deepEqual(
    notices.map(({ reason }) => reason),
    ['RestoreFailed'],
  )
})

test('a pod that has the snapshot and stays silent is reported', () => {
  const more = { 0: { silentForMs: 3_600_000 } }
  assert.equal(plan(draw({ slots: '.ww', replicas: 3, record, more })).notices[0]?.reason, 'RestoreHeld')
})

test('a request expires', () => {
  const map = { version: '1', data: { [restoreRequestKey]: JSON.stringify(request) } }
  assert.deepEqual([readRestoreRequest(map, 999), readRestoreRequest(map, 1000)], [request, undefined])
})

test('writing the record consumes only its own request', () => {
  for (const id of ['ab', 'cd']) {
    const before = { version: '1', data: { [restoreRequestKey]: JSON.stringify({ ...request, id }) } }
    const after = { version: '2', data: withRestore(before, record, ['c1', 'v']) }
    assert.equal(readRestoreRequest(after)?.id, id === 'ab' ? undefined : id)
    assert.deepEqual(readReplacedIds(after), ['c1', 'v'])
  }
})

test('an event names the command if restore.from was not applied, but not if the cluster began from it', () => {
  const status = { 0: { restoreFrom: '/backup/a.db' } }
  const [notice] = plan(draw({ slots: 'LVV', replicas: 3, status })).notices
  assert.match(notice?.message ?? '', /restore.from=\/backup\/a.db is not applied.*kubectl keelson restore/)
  const { step } = plan(draw({ slots: 'www', replicas: 3, status }))
  assert.ok(step?.kind === 'latch')
  const record = { ...step.record, phase: 'cluster', clusterId: 0xc1n } as const
  assert.deepEqual(plan(draw({ slots: 'LVV', replicas: 3, status, record })).notices, [])
})

test('no RestoreNotApplied follows a restore in place, or a restore whose restore.from was corrected', () => {
  const status = { 0: { restoreFrom: 'latest' }, 1: { restoreFrom: 'misspelled' } }
  const inPlace = { ...record, volumeId: 'volume-0' }
  for (const before of [inPlace, { ...inPlace, phase: 'permit', restore: undefined, restoreFrom: 'first' } as const]) {
    const { step } = plan(draw({ slots: 'Lww', replicas: 3, status, record: before }))
    assert.ok(step?.kind === 'latch')
    const { notices } = plan(draw({ slots: 'LVV', replicas: 3, status, record: step.record }))
    assert.ok(!notices.some(({ reason }) => reason === 'RestoreNotApplied'))
  }
})

test('a volume gets the permit only once the record names it, and the previous volume is then listed', () => {
  const stepFrom = (volumeId: string) =>
    plan({ ...draw({ slots: 'www', replicas: 3, status, record: { ...record, volumeId } }), replacedIds: ['c1'] }).step
  const moved = stepFrom('lost')
  const permit = stepFrom('volume-0')
  assert.ok(moved?.kind === 'restore' && permit?.kind === 'permit')
  assert.deepEqual([moved.record.volumeId, moved.replacedIds], ['volume-0', ['c1', 'lost']])
  assert.equal(permit.restore?.minRevision, request.minRevision)
})

test('the permit waits for a pod that has only just stopped, or that returns with old data', () => {
  const drawing = { replicas: 3, status, record: { ...record, volumeId: 'volume-0' } }
  const stepAfter = (stoppedForMs: number) =>
    plan(draw({ ...drawing, slots: 'ww.', more: { 2: { stoppedForMs } } })).step?.kind
  assert.deepEqual([stepAfter(1000), stepAfter(60_000)], [undefined, 'permit'])
  assert.equal(plan(draw({ ...drawing, slots: 'wwF' })).step?.kind, 'restore')
})

test('the wait for a stopped pod or a leftover volume is progress, and only a pod that may run gets a warning', () => {
  const drawing = { status, record: { ...record, volumeId: 'volume-0' } }
  const stopped = { stoppedForMs: 1000, silentForMs: 3_600_000 }
  const gone = { ...stopped, pod: undefined }
  const silent = { ...stopped, stoppedForMs: undefined }
  for (const [replicas, more, expected] of [
    [2, { 2: gone, 3: gone }, /^Normal Restoring .*k-2 .* A scale-down has left its volume/],
    [4, { 2: stopped, 3: gone }, /^Normal Restoring waiting for k-2 to restart$/],
    [2, { 2: gone, 3: silent }, /^Warning RestoreHeld k-3 does not respond/],
  ] as const) {
    const { step, notices } = plan(draw({ ...drawing, slots: 'ww..', replicas, more }))
    assert.equal(step, undefined)
    assert.match(notices.map(({ type, reason, message }) => `${type} ${reason} ${message}`).join('\n'), expected)
  }
})

test('a request with an invalid field is rejected', () => {
  const map = { version: '1', data: { [restoreRequestKey]: JSON.stringify({ ...request, id: undefined }) } }
  assert.throws(() => readRestoreRequest(map), /id must be a string in hex, but is missing. Remove the key/)
})
