/** The steps that replace a member whose data is lost. The member and `doctor` print them, and a test keeps the runbook equal. */

import { quoteShellWord } from '../base/shell-word.ts'
import { formatMemberAddCommand } from './member-add-command.ts'

export interface Replacement {
  readonly name: string
  readonly peerUrls: readonly string[]
  /** In hex. Preferred to the name, which members may share. */
  readonly id?: string
  /** The peer URL of a healthy member. */
  readonly joinUrl?: string | undefined
}

/** The new member starts as a learner, so no step raises the quorum before that member has the data. */
export function describeReplacement({ name, peerUrls, id = name, joinUrl }: Replacement): string {
  const remove = `keelsonctl member remove ${id.startsWith('-') ? '-- ' : ''}${quoteShellWord(id)}`
  const join = joinUrl === undefined ? "--join and a healthy member's peer URL" : `--join ${quoteShellWord(joinUrl)}`
  return [
    '(1) stop it, and move its data directory and any --wal-dir aside',
    `(2) run: ${remove}`,
    `(3) with authentication, run as root: ${formatMemberAddCommand(name, peerUrls)}`,
    `(4) start it with an empty data directory, and with ${join} in place of its --initial-cluster flags`,
    'see docs/runbooks.md#replace-a-member',
  ].join('; ')
}
