/** The member operations that health checks use. */
import type { RangeRequest } from '../../generated/etcdserverpb/kv.ts'
import type { Alarm, Call, MemberPort } from '../../server/member/member-port.ts'
import type { Timers } from './service.ts'

export interface Probe {
  alarms(): readonly Alarm[]
  hasLeader(): boolean
  isLearner(): boolean
  isReadOnly(): boolean
  /** Rejects with the error that a client's linearizable read would get. */
  linearizableRead(): Promise<void>
  serializableRead(): Promise<void>
}

/** Checks only whether the lowest possible key exists. */
const probeRequest: RangeRequest = {
  key: '\0',
  rangeEnd: '',
  limit: 1,
  revision: 0,
  sortOrder: 0,
  sortTarget: 0,
  serializable: true,
  keysOnly: true,
  countOnly: false,
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
}

export function createProbe(backend: MemberPort, timers: Timers): Probe {
  const serializableRead = async (): Promise<void> => {
    // A member that is installing a snapshot cannot read, but must pass the liveness check: restarting the member would
    // only restart the transfer.
    if (backend.installing === undefined) await (backend.localKeys ?? backend.keys).range(probeRequest, undefined)
  }
  return {
    alarms: () => (backend.installing === undefined ? backend.maintenance.alarms() : []),
    isReadOnly: () => backend.isReadOnly(),
    hasLeader: () => backend.hasLeader(),
    isLearner: () => backend.isLearner,
    serializableRead,
    linearizableRead: async () => {
      const call: Call = {
        deadlineMs: timers.nowMs() + backend.limits.requestTimeoutMs,
        canceled: false,
        commonName: undefined,
        metadata: () => undefined,
      }
      await new Promise<void>((resolve, reject) => {
        backend.linearize(call, (error) => (error === undefined ? resolve() : reject(error)), 'cluster')
      })
      await serializableRead()
    },
  }
}
