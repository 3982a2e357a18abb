import { formatTime } from '../../../base/human-time.ts'
import { storeFlags } from '../../../operations/backup/snapshot-store.ts'
import { badArguments, Failure } from '../../../platform/command-line/failure.ts'
import { duration } from '../../../platform/command-line/flags.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { Interrupt } from '../shared/interrupt.ts'
import { archiveHelp, cluster, openBranch } from './flags.ts'

export const archiveBase = command({
  name: 'base',
  usage: 'archive base <archive>',
  summary: 'Makes the running archiver save a base now',
  description: `Leaves a request in the archive, and waits until the archiver has saved the base. It needs write access to the archive,
and no server. It fails if no archiver accepts the request within a minute.

${archiveHelp}`,
  flags: { ...storeFlags, cluster, timeout: duration('how long to wait for the base', 3_600_000) },
  async run({ session, flags, args }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const location = singleArgument(args, 'archive base expects one argument, the archive')
    if (flags.timeout <= 0) throw badArguments(`--timeout is ${flags.timeout}ms: it must be positive, such as 10m`)
    const archive = await openBranch(location, flags, session)
    const { requestBase } = await import('../../../operations/archive/base-request.ts')
    using interrupt = new Interrupt({ once: true })
    const { generation, revision, timeMs, base } = await requestBase(archive, flags.timeout, interrupt.signal).catch(
      (cause: unknown) => {
        throw interrupt.signal.aborted ? new Failure(interrupt.exitCode, 'interrupted', { cause }) : cause
      },
    )
    const time = formatTime(timeMs)
    const file = archive.location + base
    await session.print({
      simple: () => [`Generation ${generation} begins at revision ${revision}, ${time}, with ${file}\n`],
      json: () => ({ generation, revision, time, file }),
    })
  },
})
