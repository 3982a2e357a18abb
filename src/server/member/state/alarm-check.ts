/**
 * Returns the error if an alarm blocks a command. CORRUPT blocks every change, and NOSPACE blocks growth. CORRUPT takes
 * precedence, and both are checked before the caller's permissions.
 */
import type { Reason } from '../../../base/errors.ts'
import type { Alarms } from '../../../state/cluster/alarms.ts'
import { AlarmType, type CommandRequest } from '../member-port.ts'
import { txnPutCost } from './quota.ts'

/** A command that changes keys, their history or leases. */
export type DataWrite = Extract<
  CommandRequest,
  { readonly case: 'put' | 'deleteRange' | 'txn' | 'compaction' | 'leaseGrant' | 'leaseRevoke' }
>

export function isDataWrite(request: CommandRequest): request is DataWrite {
  switch (request.case) {
    case 'put':
    case 'deleteRange':
    case 'txn':
    case 'compaction':
    case 'leaseGrant':
    case 'leaseRevoke':
      return true
    default:
      return false
  }
}

export function checkBlockingAlarm(alarms: Pick<Alarms, 'has'>, request: CommandRequest): Reason | undefined {
  if (alarms.has(AlarmType.CORRUPT) && isDataWrite(request)) return 'Corrupt'
  if (alarms.has(AlarmType.NOSPACE)) {
    if (request.case === 'put' || request.case === 'leaseGrant') return 'NoSpace'
    if (request.case === 'txn' && txnPutCost(request.value) > 0) return 'NoSpace'
  }
  return undefined
}
