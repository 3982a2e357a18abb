/** Output formats for alarms. */
import type { AlarmMember, Alarms } from '../../../client/index.ts'
import { AlarmResponse, AlarmTypeName } from '../../../generated/etcdserverpb/maintenance.ts'
import { field, headerFields, idField } from './fields.ts'
import { omitZeroValues } from './json.ts'
import { headerJson } from './messages.ts'
import type { Report } from './session.ts'

/** The header is optional, because the result of a disarm combines several responses. */
export function alarmReport({ header, alarms }: Partial<Pick<Alarms, 'header'>> & Pick<Alarms, 'alarms'>): Report {
  return {
    simple: () => alarms.map((each) => `memberID:${each.memberId} alarm:${alarmName(each)}\n`),
    json: () =>
      omitZeroValues({
        header: headerJson(header),
        alarms: alarms.map(({ memberId, alarm }) => omitZeroValues({ memberID: memberId, alarm })),
      }),
    fields: (hex) =>
      headerFields(header, hex) +
      alarms
        .map((each) => `${idField('MemberID', each.memberId, hex)}${field('AlarmType', { bare: alarmName(each) })}\n`)
        .join(''),
    protobuf: () => AlarmResponse.encode({ header, alarms }),
  }
}

function alarmName({ alarm }: AlarmMember): string {
  return AlarmTypeName[alarm] ?? String(alarm)
}
