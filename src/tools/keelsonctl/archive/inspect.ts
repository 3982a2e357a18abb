/** `archive list` and `archive verify`. */

import { formatTime } from '../../../base/human-time.ts'
import type { GenerationExtent } from '../../archive/chain.ts'
import { storeFlags } from '../../backup/snapshot-store.ts'
import { ExitCode, Failure } from '../../command-line/failure.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import type { Session } from '../shared/session.ts'
import { formatColumns } from '../shared/table.ts'
import { archiveHelp, openArchive } from './flags.ts'

export const archiveList = command({
  name: 'list',
  usage: 'archive list <archive>',
  summary: 'Shows which times and revisions an archive can restore',
  description: `Prints one line for each base. It reads only the first and last segment of each; 'archive verify' reads everything.

${archiveHelp}`,
  flags: storeFlags,
  async run({ session, flags, args }) {
    const archive = await openArchive(readLocation('list', session, args), flags, session)
    await printExtents(session, await (await import('../../archive/chain.ts')).listExtents(archive))
  },
})

export const archiveVerify = command({
  name: 'verify',
  usage: 'archive verify <archive>',
  summary: 'Checks every file of an archive',
  description: `Checks all checksums, the chain of segments and the sequence of revisions, and prints what can be restored. It names each
missing, damaged or duplicated file, and then exits with code 1.

${archiveHelp}`,
  flags: storeFlags,
  async run({ session, flags, args }) {
    const archive = await openArchive(readLocation('verify', session, args), flags, session)
    const result = await (await import('../../archive/verify.ts')).verifyArchive(archive)
    if (result.extents.length + result.damage.length === 0)
      throw new Failure(ExitCode.Error, `${archive.location} holds no archive`)
    await printExtents(session, result)
    if (session.format === 'simple') await session.out('The archive is intact.\n')
  },
})

function readLocation(name: string, session: Session, args: readonly string[]): string {
  session.rejectFormats('fields', 'protobuf')
  return singleArgument(args, `archive ${name} expects one argument, the archive`)
}

async function printExtents(
  session: Session,
  { extents, damage }: { readonly extents: readonly GenerationExtent[]; readonly damage: readonly Error[] },
): Promise<void> {
  const spans = extents.map(({ generation, first, last }) => ({
    generation: generation.id,
    cluster_id: first.clusterId,
    from_time: formatTime(first.timeMs),
    to_time: last === undefined ? 'damaged' : formatTime(last.timeMs),
    from_revision: first.revision,
    to_revision: last?.revision ?? 'damaged',
    segments: generation.segments.length,
  }))
  const headers = ['generation', 'cluster id', 'from', 'to', 'from revision', 'to revision', 'segments']
  const table = { headers, rows: spans.map((span) => Object.values(span).map(String)) }
  const problems = damage.map(({ message }) => message)
  await session.print({
    simple: () => [formatColumns(table)],
    table: () => table,
    json: () => ({ generations: spans, problems }),
  })
  if (problems.length > 0) throw new Failure(ExitCode.Error, `the archive is damaged:\n${problems.join('\n')}`)
}
