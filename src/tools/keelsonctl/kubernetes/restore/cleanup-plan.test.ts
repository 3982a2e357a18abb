import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Origin } from '../../../../generated/keelson/origin.ts'
import { unbounded } from '../../../../state/cluster/origin.ts'
import { type BackupItem, type CleanupFacts, planCleanup } from './cleanup-plan.ts'
import { selectListed } from './cleanup-steps.ts'

const stoppedA = { id: 'a', revision: unbounded, timeMs: unbounded, isSource: false, start: '' }
const a = Origin.create({ id: 'a', clusterId: 'ca', kind: 'empty', version: 1 })
const restored = { ...a, id: 'b', clusterId: 'cb', kind: 'restored', predecessors: [stoppedA] }
const copy = {
  ...restored,
  id: 'c',
  clusterId: 'cc',
  predecessors: [{ id: 'b', revision: 5, timeMs: 5, isSource: true, start: '' }, stoppedA],
}
const reinstalled = { ...a, id: 'd', clusterId: 'cd' }

function backup(origin: Origin, revision = 5, kind: BackupItem['kind'] = 'snapshots'): BackupItem {
  return {
    name: origin.id,
    kind,
    origin,
    revision,
    appliedIndex: revision,
    memberIds: [],
    fromMs: revision,
    toMs: revision,
  }
}

const all = [backup(a), backup(restored), backup(copy)]
const kept = (...names: string[]) => names.map((name) => ({ pod: 'k-0', name, bytes: 1 }))

const noFacts: CleanupFacts = { origin: restored, replacedIds: [], kept: [], backups: [], isSourceGone: false }

// biome-ignore format: a table
const cases: [name: string, facts: Partial<CleanupFacts>, deleted: string, reasons: RegExp][] = [
  ['only the kept data of a replaced cluster is deleted', { replacedIds: ['ca'], kept: kept('kept-ca.1', 'kept-ca2.1', 'member/state.diverged.1') }, 'kept-ca.1', /no restore/],
  ['kept data with a diverged state stays', { replacedIds: ['ca'], kept: kept('kept-ca.1', 'kept-ca.1/state.diverged.1') }, '', /another history/],
  ['a restore in place deletes the backups of the stopped cluster', { backups: [backup(a), backup(restored)] }, 'a', /^$/],
  ["the controller's list also records a replaced cluster", { origin: reinstalled, replacedIds: ['ca'], backups: [backup(a)] }, 'a', /^$/],
  ['an empty reinstallation deletes nothing', { origin: reinstalled, isSourceGone: true, backups: all }, '', /^no record/],
  ["a copy deletes neither its source's backups nor their past", { origin: copy, backups: all }, '', /also descends.*--source-is-gone/],
  ['the backups of a source that is gone are deleted', { origin: copy, isSourceGone: true, backups: all }, 'a,b', /^$/],
  ['a source whose archive has continued keeps its snapshots', { origin: copy, isSourceGone: true, backups: [...all, backup(restored, 9, 'archive')] }, '', /no record/],
  ['a cluster that only shared the target is not a source', { origin: { ...restored, predecessors: [{ ...stoppedA, timeMs: 5 }] }, isSourceGone: true, backups: [backup(a)] }, '', /no record/],
  ['a stopped cluster that has saved a backup since keeps all of them', { backups: [backup(a), backup(a, 3_600_000), backup(restored)] }, '', /may still run/],
  ["a source's backups after the restored point are deleted", { origin: { ...copy, predecessors: [...copy.predecessors, { id: 'b', revision: 9, timeMs: 9, isSource: false, start: '' }] }, isSourceGone: true, backups: [backup(restored, 9)] }, 'b', /^$/],
  ["a source's backups between the restored point and the restore are deleted", { origin: copy, isSourceGone: true, backups: [{ ...backup(restored), revision: 9 }] }, 'b', /^$/],
  ['the source of another restore to an earlier point stays', { origin: copy, isSourceGone: true, backups: [{ ...backup(restored), revision: 9 }, backup({ ...copy, id: 'e', clusterId: 'ce' })] }, '', /also descends/],
  ['the last generations stay', { backups: [backup(a, 5, 'archive'), backup(restored)] }, '', /not been archived/],
  ['generations are deleted once the cluster has its own', { backups: [backup(a, 5, 'archive'), backup(restored, 9, 'archive')] }, 'a', /^$/],
]

for (const [name, facts, deleted, reasons] of cases) {
  test(name, () => {
    const plan = planCleanup({ ...noFacts, ...facts }, [])
    assert.equal([...plan.kept, ...plan.backups].map((each) => each.name).join(), deleted)
    assert.match(plan.staying.map(({ reason }) => reason).join(), reasons)
  })
}

test('a volume that a scale-down has left is listed with its kept data, and nothing on it is deleted', () => {
  const plan = planCleanup({ ...noFacts, replacedIds: ['ca'], kept: kept('kept-ca.1') }, [
    { claim: 'data-k-3', kept: [{ name: 'kept-ca.1', bytes: 1 }] },
    { claim: 'data-k-4', kept: [] },
  ])
  assert.deepEqual(plan.kept, kept('kept-ca.1'))
  assert.deepEqual(
    plan.staying.map(({ name }) => name),
    ['the volume data-k-3', 'kept-ca.1 of data-k-3', 'the volume data-k-4'],
  )
})

test('a pod deletes only what the preview has seen, and never the last or an own backup', () => {
  const select = (found: BackupItem[], listed = a) => selectListed(found, { originId: 'b', backups: [backup(listed)] })
  assert.deepEqual(select(all), [backup(a)])
  assert.throws(() => select([backup(a)]), /no backup of this cluster/)
  assert.throws(() => select(all, restored), /no backup of the running cluster/)
  assert.throws(() => select([backup(a, 9), backup(restored)]), /still runs/)
  assert.throws(() => select([...all, { ...backup(a), name: 'newer' }]), /newer was written since/)
})
