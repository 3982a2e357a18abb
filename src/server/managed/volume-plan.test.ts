import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PodVolume } from '../../../test/support/simulated/pod-volume.ts'
import { LifecycleMembersResponse, SlotPhase } from '../../generated/keelson/lifecycle.ts'
import { decideAdmission, type Outcome } from './volume-plan.ts'
import type { VolumeRecord } from './volume-record.ts'

const ids = { clusterId: 0xcn, memberId: 0xan }
const advertisePeerUrls = ['http://pod:2380']

interface Situation {
  /** By default, the record is new, as after its loss. */
  readonly record?: Partial<VolumeRecord>
  readonly data?: 'intact' | 'withoutLog' | 'corrupt'
  readonly replacedIds?: readonly string[]
  /** What a quorum responds. By default, it is of the member's cluster. */
  readonly quorum?: Parameters<typeof LifecycleMembersResponse.create>[0]
  readonly hasPermit?: boolean
}

/** Restarts the pod after each crash, and describes where the pod and its old data end up. */
function settle({ record, data, replacedIds = [], quorum, hasPermit }: Situation, crashes: number[]): string {
  let lastId = 0
  const volume = new PodVolume(() => ++lastId)
  const old = data && { ...ids, hasLog: data !== 'withoutLog', hasRun: true }
  volume.record = { ...volume.record, ...record }
  volume.data = old
  const admit = (phase: SlotPhase): Outcome | undefined => {
    if (hasPermit && phase === SlotPhase.AWAITING_ADMISSION) return { kind: 'permit', token: '', restore: undefined }
    const response = LifecycleMembersResponse.create({ clusterId: ids.clusterId, ...quorum })
    return quorum && decideAdmission({ phase, volume: volume.record, advertisePeerUrls }, response)
  }
  const start = (): string => {
    const isCorrupt = data === 'corrupt' && volume.data === old
    let outcome: Outcome | undefined = isCorrupt
      ? { kind: 'unusable', phase: SlotPhase.CORRUPT, reason: '' }
      : undefined
    for (let waits = 0; waits < 5; waits++) {
      const state = volume.run(replacedIds, outcome)
      if (typeof state === 'string') return state
      outcome = admit(state.phase)
      if (outcome === undefined) return Object.entries(SlotPhase).find(([, phase]) => phase === state.phase)?.[0] ?? ''
    }
    return 'looping'
  }
  for (const writes of [...crashes, Number.POSITIVE_INFINITY]) {
    volume.writesUntilCrash = writes
    start()
  }
  const state = start()
  const places = { 'in place': [volume.data], kept: volume.kept, obsolete: volume.obsolete }
  assert.ok([...volume.kept, ...volume.obsolete].every((each) => each === old))
  return old ? `${state}, ${Object.entries(places).find(([, held]) => held.includes(old))?.[0]}` : state
}

const notified = { record: { ...ids, removed: true }, data: 'intact' } as const
const removal = { aboutRemoved: true, aboutRemovedByQuorum: true }
const listing = (member: object) => ({
  members: [{ id: 0xbn, volumeId: 'volume-1', peerUrls: advertisePeerUrls, ...member }],
})

// biome-ignore format: one row per situation
const situations: readonly (readonly [name: string, Situation, result: string])[] = [
  ['an empty volume waits', {}, 'AWAITING_ADMISSION'],
  ['an empty volume bootstraps with a permit', { hasPermit: true }, 'running'],
  ['an empty volume joins once it is listed', { quorum: listing({}) }, 'running'],
  ['an empty volume does not become a member that has run', { quorum: listing({ name: 'pod' }) }, 'AWAITING_ADMISSION'],
  ["an empty volume does not become another volume's member", { quorum: listing({ volumeId: 'other' }) }, 'AWAITING_ADMISSION'],
  ['a member starts without a quorum', { record: ids, data: 'intact' }, 'running, in place'],
  ['a member starts without its record', { data: 'intact' }, 'running, in place'],
  ['a notice of removal needs a confirmation', notified, 'REMOVED, in place'],
  ['another cluster cannot confirm a removal', { ...notified, quorum: { ...removal, clusterId: 1n } }, 'REMOVED, in place'],
  ['a member that is still listed returns', { ...notified, quorum: listing({ id: ids.memberId }) }, 'running, in place'],
  ['a removal by a quorum makes the data obsolete', { ...notified, quorum: removal }, 'AWAITING_ADMISSION, obsolete'],
  ['a forced removal keeps the data', { ...notified, quorum: { aboutRemoved: true } }, 'AWAITING_ADMISSION, kept'],
  ['an unconfirmed removal keeps a state without a log', { ...notified, data: 'withoutLog' }, 'AWAITING_ADMISSION, kept'],
  ['a member without its log does not pass for empty', { record: ids, data: 'withoutLog', hasPermit: true }, 'CORRUPT, in place'],
  ['a corrupt member waits while it is listed', { record: ids, data: 'corrupt', quorum: listing({ id: ids.memberId }) }, 'CORRUPT, in place'],
  ['a corrupt member starts over once it is removed', { record: ids, data: 'corrupt', quorum: removal }, 'AWAITING_ADMISSION, obsolete'],
  ['corrupt data without a record waits while its pod is listed', { data: 'corrupt', quorum: listing({}) }, 'CORRUPT, in place'],
  ['corrupt data without a record is kept', { data: 'corrupt', quorum: removal }, 'AWAITING_ADMISSION, kept'],
  ['a joining member keeps a state of unknown origin', { data: 'withoutLog', quorum: listing({}) }, 'running, kept'],
  ['no cluster is bootstrapped over a state of unknown origin', { data: 'withoutLog', hasPermit: true }, 'crashed, in place'],
  ['a restore keeps the replaced data', { ...notified, replacedIds: ['c'], quorum: removal, hasPermit: true }, 'running, kept'],
  ['a restore replaces data that has lost its record', { data: 'intact', replacedIds: ['c'] }, 'AWAITING_ADMISSION, kept'],
]

for (const [name, situation, result] of situations) {
  test(`${name}, after crashes at any two writes`, () => {
    for (let first = 0; first < 8; first++) {
      for (let second = 0; second < 8; second++)
        assert.equal(settle(situation, [first, second]), result, `crashes after ${first} and ${second} writes`)
    }
  })
}
