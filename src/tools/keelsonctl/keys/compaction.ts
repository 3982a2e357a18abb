/** `compaction`: discards the history below a revision. */

import { errorMessage } from '../../../base/error-message.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool } from '../../../platform/command-line/flags.ts'
import { parseInt64 } from '../../../platform/command-line/go-text.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { headerJson } from '../shared/messages.ts'

export const compaction = command({
  name: 'compaction',
  aliases: ['compact'],
  usage: 'compaction [options] <revision>',
  summary: 'Discards the history before a revision',
  examples: ['compaction 42'],
  flags: { physical: bool('wait until the contacted member has deleted the compacted revisions') },
  ignoresEtcdctlJson: true,
  async run({ session, flags, args }) {
    const given = singleArgument(args, 'compaction command needs 1 argument')
    const revision = readRevision(given)
    // Deleting a long history can take longer than the request timeout.
    const timeoutMs = flags.physical ? 0 : undefined
    const client = await session.client()
    const header = await client.kv.compact(revision, { physical: flags.physical, timeoutMs })
    await session.printResult(
      { header: headerJson(header), compact_revision: revision },
      `compacted revision ${revision}\n`,
    )
  },
})

function readRevision(given: string): number {
  try {
    return Number(parseInt64(given))
  } catch (cause) {
    throw new Failure(ExitCode.Error, errorMessage(cause), { cause })
  }
}
