/** The `downgrade` commands, which set the etcd API version that the cluster reports. */
import { DowngradeAction, MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { command, type Group } from '../shared/command.ts'
import { messageReport } from '../shared/message-report.ts'
import type { Session } from '../shared/session.ts'

const validate = command({
  name: 'validate',
  usage: 'downgrade validate <TARGET_VERSION>',
  summary: 'Checks whether the cluster can report an older etcd API version',
  run: ({ session, args }) => sendDowngrade(session, 'validate', DowngradeAction.VALIDATE, readVersion(args)),
})

const enable = command({
  name: 'enable',
  usage: 'downgrade enable <TARGET_VERSION>',
  summary: 'Lowers the etcd API version that the cluster reports. A rollback of Keelson does not need it',
  run: ({ session, args }) => sendDowngrade(session, 'enable', DowngradeAction.ENABLE, readVersion(args)),
})

const cancel = command({
  name: 'cancel',
  usage: 'downgrade cancel',
  summary: 'Abandons a downgrade that has not finished',
  run: ({ session }) => sendDowngrade(session, 'cancel', DowngradeAction.CANCEL, ''),
})

export const downgrade: Group = {
  name: 'downgrade',
  summary: 'Changes the etcd API version that the cluster reports',
  commands: [cancel, enable, validate],
}

function readVersion([version, ...more]: readonly string[]): string {
  if (version === undefined) throw badArguments('TARGET_VERSION not provided')
  if (more.length > 0) throw badArguments('too many arguments')
  return version
}

async function sendDowngrade(session: Session, name: string, action: DowngradeAction, target: string): Promise<void> {
  session.rejectFormats('fields', 'table')
  const method = MaintenanceService.methods.downgrade
  const response = await session.call(method, { action, version: target })
  const { version } = response
  const sentence = [`Downgrade ${name} success, cluster version ${version}\n`]
  await session.print(messageReport(method, response, sentence, { version }))
}
