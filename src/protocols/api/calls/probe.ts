/** The member operations that health checks use. */

import { RangeRequest } from '../../../generated/etcdserverpb/kv.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { Alarm, Call, MemberPort } from './member-port.ts'
import type { Timers } from './service.ts'

export interface Probe {
  alarms(): readonly Alarm[]
  hasLeader(): boolean
  isLearner(): boolean
  /** True after a failed disk write. */
  isReadOnly(): boolean
  /** Damage alone does not fail a check, because every member may have some. */
  isUnfit(): boolean
  /** See `MemberPort.unreadyReason`. */
  unreadyReason?(): string | undefined
  /** Needs a quorum, and has its own timeout. Both reads reject with the error that a client would get. */
  linearizableRead(): Promise<void>
  serializableRead(): Promise<void>
}

/** Checks only whether the lowest possible key exists. */
const probeRequest = RangeRequest.create({ key: '\0', limit: 1, serializable: true, keysOnly: true })

export function createProbe(backend: MemberPort, timers: Timers): Probe {
  const serializableRead = async (): Promise<void> => {
    // A member that is installing a snapshot cannot read, but must pass the liveness check: restarting the member would
    // only restart the transfer.
    if (backend.installing !== undefined) return
    // A restart does not help a damaged member either. Readiness has its own check for that.
    if (backend.isUnfit !== true) await (backend.localKeys ?? backend.keys).range(probeRequest, undefined)
  }
  return {
    alarms: () => (backend.installing === undefined ? backend.maintenance.alarms() : []),
    isReadOnly: () => backend.isReadOnly(),
    isUnfit: () => backend.isUnfit === true,
    unreadyReason: () => backend.unreadyReason,
    hasLeader: () => backend.hasLeader(),
    isLearner: () => backend.isLearner,
    serializableRead,
    linearizableRead: async () => {
      if (backend.outage !== undefined) throw new RequestError(backend.outage.reason)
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
