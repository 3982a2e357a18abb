/** `archive list` and `archive verify`. */

import { formatTime } from '../../../base/human-time.ts'
import type { Archive } from '../../../operations/archive/archive.ts'
import type { GenerationExtent } from '../../../operations/archive/chain.ts'
import { storeFlags } from '../../../operations/backup/snapshot-store.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { describeOrigin } from '../../../rules/describe-origin.ts'
import { singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { identity } from '../shared/encryption-flags.ts'
import type { Session } from '../shared/session.ts'
import { formatColumns, formatTable } from '../shared/table.ts'
import { archiveHelp, openArchive } from './flags.ts'

export const archiveList = command({
  name: 'list',
  usage: 'archive list <archive>',
  summary: 'Shows which times and revisions an archive can restore',
  description: `Prints one line for each base, and then the periods that cannot be restored by time. The revisions of an outage or a clock
step can be restored by number, and those of a gap are lost. It reads few segments; 'archive verify' reads everything.

${archiveHelp}`,
  flags: storeFlags,
  async run({ session, flags, args }) {
    const archive = await openArchive(readLocation('list', session, args), flags, session)
    const branches = await (await import('../../../operations/archive/branches.ts')).readBranches(archive)
    if (branches.every(isEmpty)) throw (await import('../../../operations/archive/chain.ts')).noArchiveError(archive)
    await printBranches(session, branches)
  },
})

export const archiveVerify = command({
  name: 'verify',
  usage: 'archive verify <archive>',
  summary: 'Checks every file of an archive',
  description: `Checks all checksums, the chain of segments and the sequence of revisions, and prints what can be restored. It names each
missing, damaged or duplicated file, and then exits with code 1. It needs no key for an encrypted archive. With --identity, it
also decrypts every segment, which proves that the key works.

${archiveHelp}`,
  flags: { ...storeFlags, identity },
  async run({ session, flags, args }) {
    const archive = await openArchive(readLocation('verify', session, args), flags, session)
    const { readBranches } = await import('../../../operations/archive/branches.ts')
    const { verifyArchive } = await import('../../../operations/archive/verify.ts')
    const branches: Findings[] = []
    for (const branch of await readBranches(archive))
      branches.push({ ...branch, ...(await verifyArchive(branch.archive)) })
    if (branches.every(isEmpty)) throw new Failure(ExitCode.Error, `${archive.location} holds no archive`)
    await printBranches(session, branches)
    if (session.format !== 'simple') return
    await session.out('The archive is intact.\n')
    if (
      !archive.hasIdentities &&
      branches.flatMap(({ extents }) => extents).some(({ first }) => first.recipients !== undefined)
    )
      await session.out('It is encrypted, and only its checksums were verified. Add --identity to test a key.\n')
  },
})

function readLocation(name: string, session: Session, args: readonly string[]): string {
  session.rejectFormats('fields', 'protobuf')
  return singleArgument(args, `archive ${name} expects one argument, the archive`)
}

interface Findings {
  readonly archive: Archive
  readonly extents: readonly GenerationExtent[]
  readonly damage: readonly Error[]
}

function isEmpty({ extents, damage }: Findings): boolean {
  return extents.length + damage.length === 0
}

async function tabulate({ archive, extents, damage }: Findings) {
  const spans = extents.map(({ generation, first, last, damage }) => ({
    generation: generation.id,
    cluster_id: first.clusterId,
    from_time: formatTime(first.timeMs),
    to_time: damage === undefined ? formatTime(last.timeMs) : 'damaged',
    from_revision: first.revision,
    to_revision: damage === undefined ? last.revision : 'damaged',
    segments: generation.segments.length,
  }))
  const blind = await (await import('../../../operations/archive/blind-spots.ts')).listBlindSpots(archive, extents)
  const outages = blind.spots.map(({ kind, fromMs, toMs, fromRevision, toRevision }) => ({
    kind,
    from_time: formatTime(fromMs),
    to_time: formatTime(toMs),
    from_revision: fromRevision,
    to_revision: toRevision,
  }))
  const problems = [...damage, ...blind.damage]
  const { location } = archive
  const generations = spans.map((span, index) => {
    const { recipients = [], origin } = extents[index]?.first ?? {}
    return { ...span, recipients, location, origin: origin?.id }
  })
  const origin = extents.at(-1)?.first.origin
  const title = origin === undefined ? location : `${location} (origin ${origin.id}, which ${describeOrigin(origin)})`
  // JSON keeps its one marker for an unknown end, because programs parse it.
  const rows = spans.map((span, index) =>
    isUnavailable(extents[index]?.damage) ? { ...span, to_time: 'unknown', to_revision: 'unknown' } : span,
  )
  return { title, spans: rows, generations, outages, problems }
}

async function printBranches(session: Session, branches: readonly Findings[]): Promise<void> {
  const tables = []
  for (const branch of branches) if (!isEmpty(branch)) tables.push(await tabulate(branch))
  const problems = tables.flatMap((each) => each.problems)
  if (session.format === 'json') {
    const generations = tables.flatMap((each) => each.generations)
    const outages = tables.flatMap((each) => each.outages)
    await session.print({
      simple: () => [],
      json: () => ({ generations, outages, problems: problems.map(({ message }) => message) }),
    })
  } else {
    const format = (headers: readonly string[], rows: readonly object[]): string =>
      (session.format === 'table' ? formatTable : formatColumns)({
        headers,
        rows: rows.map((row) => Object.values(row).map(String)),
      })
    const spanHeaders = ['from', 'to', 'from revision', 'to revision']
    for (const [index, { title, spans, outages }] of tables.entries()) {
      if (branches.length > 1) await session.out(`${index > 0 ? '\n' : ''}${escapeForTerminal(title)}:\n`)
      await session.out(format(['generation', 'cluster id', ...spanHeaders, 'segments'], spans))
      if (outages.length > 0)
        await session.out('\nThese periods cannot be restored by time:\n', format(['cause', ...spanHeaders], outages))
    }
  }
  if (problems.length > 0) throw new Failure(ExitCode.Error, describeProblems(problems))
}

/** Compares the name, because the archive's modules are loaded lazily. */
function isUnavailable(problem: Error | undefined): boolean {
  return problem?.name === 'StoreUnavailable'
}

function describeProblems(problems: readonly Error[]): string {
  const list = (heading: string, errors: readonly Error[]): string[] =>
    errors.length === 0 ? [] : [heading, ...errors.map(({ message }) => message)]
  const damage = problems.filter((each) => !isUnavailable(each))
  return [
    ...list('the archive is damaged:', damage),
    ...list('the store is unavailable, so the check is incomplete:', problems.filter(isUnavailable)),
  ].join('\n')
}
