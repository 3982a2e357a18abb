/** The `alarm` commands. */
import type { AlarmMember, Alarms } from '../../../client/index.ts'
import { AlarmResponse, AlarmTypeName } from '../../../generated/etcdserverpb/maintenance.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { command, type Group } from '../shared/command.ts'
import { field, headerFields, idField } from '../shared/fields.ts'
import { omitZeroValues } from '../shared/json.ts'
import { headerJson } from '../shared/messages.ts'
import type { Report } from '../shared/session.ts'

const disarm = command({
  name: 'disarm',
  usage: 'alarm disarm',
  summary: 'Clears the alarms that are raised',
  description: 'Disarms all alarms and prints them. An alarm is raised again if its cause persists.',
  async run({ session, args }) {
    session.rejectFormats('table')
    if (args.length > 0) throw badArguments('alarm disarm command accepts no arguments')
    const { alarms } = await (await session.client()).maintenance.disarm()
    await session.print(alarmReport({ alarms }))
  },
})

const list = command({
  name: 'list',
  usage: 'alarm list',
  summary: 'Shows which members have raised an alarm',
  async run({ session, args }) {
    session.rejectFormats('table')
    if (args.length > 0) throw badArguments('alarm list command accepts no arguments')
    await session.print(alarmReport(await (await session.client()).maintenance.alarms()))
  },
})

export const alarm: Group = {
  name: 'alarm',
  summary: 'Shows or clears the alarms that stop writes',
  commands: [disarm, list],
}

/** The header is optional, because the result of a disarm combines several responses. */
function alarmReport({ header, alarms }: Partial<Pick<Alarms, 'header'>> & Pick<Alarms, 'alarms'>): Report {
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
