/**
 * Returns the error if an alarm blocks a command. CORRUPT blocks every change, and NOSPACE blocks growth. CORRUPT takes
 * precedence, and both are checked before the caller's permissions.
 */

import { AlarmType, type CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { Reason } from '../../../rules/errors.ts'
import type { Alarms } from '../../../state/cluster/alarms.ts'
import { isDataWrite, quotaCost } from './command-table.ts'

export function checkBlockingAlarm(alarms: Pick<Alarms, 'has'>, request: CommandRequest): Reason | undefined {
  if (alarms.has(AlarmType.CORRUPT) && isDataWrite(request)) return 'Corrupt'
  return alarms.has(AlarmType.NOSPACE) && quotaCost(request) > 0 ? 'NoSpace' : undefined
}
