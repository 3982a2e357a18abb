/** `history`: lists the revisions of one key, or of a prefix. */
import type { Author } from '../../../generated/keelson/clients.ts'
import { ExplorerService, type HistoryResponse, type KeyRevision } from '../../../generated/keelson/explorer.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { bool, integer } from '../../../platform/command-line/flags.ts'
import { checkFlagRange, singleArgument } from '../shared/arguments.ts'
import { AuthorLookup, authorJson, formatAuthor } from '../shared/clients.ts'
import { command } from '../shared/command.ts'
import { callExplorer, formatKeyOrValue, formatRevisionTime, parseKeyArgument } from '../shared/explorer.ts'
import { omitZeroValues } from '../shared/json.ts'
import type { Report, Session } from '../shared/session.ts'
import { printPrefixHistory } from './prefix-history.ts'

const pageRevisions = 500

export const history = command({
  name: 'history',
  usage: 'history [options] <key>',
  summary: 'Shows the revisions of a key or prefix, even if it has been deleted',
  examples: ['history /config/color'],
  description: `Prints one line per uncompacted revision, newest first: revision, time, PUT or DELETE, value. The time is
right to a few seconds, or else a range, FROM..TO. It is "-" for revisions written before the member started. On a terminal,
with --authors and with -w json, administrators also see each revision's author, for as long as the members remember it.

With --prefix, prints one line per changed key, with the key in place of the value. To find what was deleted under
/app/, and by whom, run 'history --prefix --deletes /app/'.`,
  flags: {
    limit: integer('maximum number of revisions, newest first; 0 for all'),
    authors: bool('print the author in a fifth column; the default on a terminal and with --prefix'),
    prefix: bool('list the changes to all keys with the given prefix'),
    deletes: bool('with --prefix, list only deletions'),
  },
  async run({ session, flags, args, given }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const key = singleArgument(args, 'history needs one argument, the key or prefix')
    if (flags.deletes && !flags.prefix) throw badArguments('--deletes needs --prefix')
    let left = checkFlagRange('limit', flags.limit, 0, Number.MAX_SAFE_INTEGER) || Number.POSITIVE_INFINITY
    // Scripts read the value to the end of the line, so they get a further column only if they ask for it.
    const showsAuthors = given.has('authors')
      ? flags.authors
      : flags.prefix || session.format === 'json' || process.stdout.isTTY
    const lookup = showsAuthors ? new AuthorLookup(session) : undefined
    if (flags.prefix)
      return printPrefixHistory(
        session,
        { prefix: parseKeyArgument(key), deletesOnly: flags.deletes, limit: left },
        lookup,
      )
    for (let before: number | undefined = 0; before !== undefined && left > 0;) {
      const request = { key: parseKeyArgument(key), before, limit: Math.min(left, pageRevisions) }
      const page: HistoryResponse = await callExplorer(session, ExplorerService.methods.history, request)
      const authors = await lookup?.find(page.revisions.map(({ modRevision }) => modRevision))
      for (const [i, revision] of page.revisions.entries())
        await session.print(revisionReport(session, revision, authors?.[i]))
      if (!page.more && page.compactRevision > 0)
        session.printStderr(`History before revision ${page.compactRevision} is compacted.`)
      if (before === 0 && page.revisions.length === 0 && !page.more)
        session.printStderr(
          `No history for this exact key. To list the changes to all keys that start with it, add --prefix.`,
        )
      left -= page.revisions.length
      before = page.more ? page.revisions.at(-1)?.modRevision : undefined
    }
  },
})

function revisionReport(session: Session, revision: KeyRevision, author: Author | undefined): Report {
  const { modRevision, createRevision, version, value, lease, deleted, timeMs, timeErrorMs } = revision
  const time = formatRevisionTime(revision)
  const change = deleted ? ['DELETE'] : ['PUT', formatKeyOrValue(session, value)]
  // A deletion gets an empty value, so that the author is always the fifth column.
  const cells = author === undefined ? change : [change[0], change[1] ?? '', formatAuthor(author)]
  return {
    simple: () => [`${[modRevision, time, ...cells].join('\t')}\n`],
    json: () =>
      omitZeroValues({
        mod_revision: modRevision,
        create_revision: createRevision,
        version,
        value,
        lease,
        deleted,
        time_ms: timeMs,
        time_error_ms: timeErrorMs,
        author: author && authorJson(author),
      }),
  }
}
