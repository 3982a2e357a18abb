/** A pod's volume, on which the pod's real plans run. It knows which data has served, and asserts that none is lost. */
import assert from 'node:assert/strict'
import { isReplaced } from '../../../src/platform/kubernetes/replaced-ids.ts'
import {
  assertSafeWrite,
  type FirstStart,
  type Outcome,
  planOpened,
  planVolume,
  type Quarantine,
  type VolumeWrite,
} from '../../../src/server/managed/volume-plan.ts'
import type { VolumeRecord } from '../../../src/server/managed/volume-record.ts'

export interface MemberData {
  readonly clusterId: bigint
  readonly memberId: bigint
  hasLog: boolean
  /** True if the member may have acknowledged a write. */
  hasRun: boolean
}

export type ProcessState = 'running' | 'crashed' | Quarantine

export class PodVolume {
  record: VolumeRecord
  data: MemberData | undefined
  /** Data that was set aside for good, and data that the pod will delete. */
  readonly kept: MemberData[] = []
  readonly obsolete: MemberData[] = []
  /** The process crashes once, after this many further writes. */
  writesUntilCrash = Number.POSITIVE_INFINITY
  readonly #nextId: () => number

  constructor(nextId: () => number) {
    this.#nextId = nextId
    this.record = this.newRecord()
  }

  newRecord(): VolumeRecord {
    const volumeId = `volume-${this.#nextId()}`
    return { volumeId, slot: 'pod', clusterId: 0n, memberId: 0n, beginning: false, removed: false, recover: '' }
  }

  /** Acts as `ManagedPod.openMember`, up to its next wait. */
  run(replacedIds: readonly string[], outcome?: Outcome): ProcessState {
    const facts = { record: this.record, hasLog: this.data?.hasLog === true, hasData: this.data !== undefined }
    const { writes, next } = planVolume(facts, replacedIds, outcome)
    if (!this.#writeAll(writes)) return 'crashed'
    if (next.kind === 'wait') return next
    if (next.kind === 'replan') return this.run(replacedIds)
    if (this.#crashes()) return 'crashed'
    this.data ??= this.#create(next.firstStart ?? assert.fail('an empty volume opens only with an admission'))
    // `Host.open` rejects a state without a log.
    if (!this.data.hasLog || !this.#writeAll(planOpened(this.record, this.data))) return 'crashed'
    if (isReplaced(replacedIds, this.data)) return this.run(replacedIds)
    this.data.hasRun = true
    return 'running'
  }

  #create(start: FirstStart): MemberData {
    const { clusterId, memberId } =
      start.kind === 'admitted' ? start : { clusterId: BigInt(this.#nextId()), memberId: BigInt(1000 + this.#nextId()) }
    return { clusterId, memberId, hasLog: true, hasRun: false }
  }

  #crashes(): boolean {
    return this.writesUntilCrash-- === 0
  }

  /** Returns false after a crash. */
  #writeAll(writes: readonly VolumeWrite[]): boolean {
    for (const write of writes) {
      if (this.#crashes()) return false
      this.#write(write)
    }
    return true
  }

  #write(write: VolumeWrite): void {
    const { record, data } = this
    assertSafeWrite(write, { record, hasData: data !== undefined })
    if (write.kind === 'renewRecord') this.record = this.newRecord()
    else if (write.kind === 'updateRecord') this.record = { ...record, ...write.change }
    else if (data !== undefined) {
      if (write.kind === 'discardFirstStart')
        assert.ok(!data.hasRun, 'the data of a member that has run is never discarded')
      else this[write.isRemovedByQuorum ? 'obsolete' : 'kept'].push(data)
      this.data = undefined
    }
  }
}
