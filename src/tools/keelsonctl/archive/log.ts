import { keyRange, keyToBytes, prefixEnd } from '../../../base/bytes.ts'
import { formatTime } from '../../../base/human-time.ts'
import type { KeyChange } from '../../../operations/archive/change-log.ts'
import type { SegmentHeader } from '../../../operations/archive/segment.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, text } from '../../../platform/command-line/flags.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { formatKeyOrValue, parseKeyArgument } from '../shared/explorer.ts'
import { formatJson } from '../shared/json.ts'
import type { Session } from '../shared/session.ts'
import { archiveHelp, openBranch, parsePoint, readFlags } from './flags.ts'

export const archiveLog = command({
  name: 'log',
  usage: 'archive log <archive> [--prefix <prefix>] [--since <time|revision>] [--until <time|revision>] [--deletes]',
  summary: 'Lists the archived changes with their revision and time',
  description: `Prints the revision, the time, PUT or DELETE, and the key of each change, oldest first. To return to the moment before a
change, subtract 1 from its revision. A time that begins with ~ is uncertain, because of an outage or a clock step. With
-w json, each change is one line. Does not need a server.

A time is 2026-12-17T14:05:00Z, '2026-12-17 15:05 +01:00' or '10m ago'.

${archiveHelp}`,
  flags: {
    ...readFlags,
    prefix: text('list only the keys with this prefix'),
    since: text('the first time or revision (default: the start of the archive)'),
    until: text('the last time or revision (default: the end of the archive)'),
    deletes: bool('list only deletions'),
  },
  async run({ session, flags, args, given }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const location = singleArgument(args, 'archive log expects one argument, the archive')
    const since = given.has('since') ? parsePoint('since', flags.since) : {}
    const until = given.has('until') ? parsePoint('until', flags.until) : {}
    if ((since.revision ?? 0) > (until.revision ?? Infinity) || (since.timeMs ?? 0) > (until.timeMs ?? Infinity)) {
      const from = JSON.stringify(flags.since)
      const to = JSON.stringify(flags.until)
      throw badArguments(`--since ${from} is after --until ${to}: give the earlier point as --since`)
    }
    const prefix = parseKeyArgument(flags.prefix)
    const range = keyRange(prefix || '\0', prefixEnd(prefix))
    const archive = await openBranch(location, flags, session, until)
    const { readChangeLog } = await import('../../../operations/archive/change-log.ts')
    const problems: string[] = []
    for await (const entry of readChangeLog(archive, { range, since, until })) {
      if ('damage' in entry) problems.push(entry.damage.message)
      else if ('gap' in entry) session.printStderr(describeGap(entry.gap.after, entry.gap.before))
      else {
        const changes = entry.changes.filter(({ isDelete }) => isDelete || !flags.deletes)
        if (changes.length > 0)
          await session.outVerbatim(changes.map((change) => formatChange(session, change)).join(''))
      }
    }
    if (problems.length > 0)
      throw new Failure(ExitCode.Error, `the list may be incomplete, because of damage:\n${problems.join('\n')}`)
  },
})

function formatChange(session: Session, { revision, timeMs, isTimeUncertain, isDelete, key }: KeyChange): string {
  const time = formatTime(timeMs)
  const action = isDelete ? 'DELETE' : 'PUT'
  if (session.format === 'json')
    return `${formatJson({ revision, time, time_uncertain: isTimeUncertain, action, key: keyToBytes(key) })}\n`
  return `${revision}\t${isTimeUncertain ? '~' : ''}${time}\t${action}\t${formatKeyOrValue(session, key)}\n`
}

function describeGap(after: SegmentHeader | undefined, before: SegmentHeader): string {
  const describe = ({ revision, timeMs }: SegmentHeader): string => `revision ${revision} (${formatTime(timeMs)})`
  return after === undefined
    ? `Note: the archive begins after ${describe(before)}.`
    : `Warning: the archive has a gap between ${describe(after)} and ${describe(before)}.`
}
