/** `search`: searches keys and values for text on the server. */
import { keyToBytes } from '../../../base/bytes.ts'
import { ExplorerService, type SearchMatch, SearchTarget } from '../../../generated/keelson/explorer.ts'
import { bool, integer, text } from '../../../platform/command-line/flags.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { checkFlagRange, parseFlagChoice, singleArgument } from '../shared/arguments.ts'
import { command } from '../shared/command.ts'
import { formatKeyOrValue, parseKeyArgument, rethrowExplorerError } from '../shared/explorer.ts'
import { omitZeroValues } from '../shared/json.ts'
import type { Report, Session } from '../shared/session.ts'

const targets = { both: SearchTarget.BOTH, keys: SearchTarget.KEYS, values: SearchTarget.VALUES }

export const search = command({
  name: 'search',
  usage: 'search [options] <pattern>',
  summary: 'Finds text or a regular expression in all keys and values',
  description: `The member searches the keys that you may read and streams the matches in no particular order. Each line shows
a key, a tab, and the text around the first match in its value. Without --regex, \\xNN in the pattern matches that byte.

Keys and values are read as UTF-8. A pattern has at most 1,000 characters. A regular expression has the u flag only if it
contains \\u{...} or a character above U+FFFF. A member runs at most four searches at once, and cancels a search that takes
more than 10 seconds for about 256 KiB of data.`,
  flags: {
    regex: bool('<pattern> is a JavaScript regular expression', false, 'E'),
    'ignore-case': bool('match case-insensitively', false, 'i'),
    in: text('what to search: both, keys or values', 'both'),
    under: text('search only keys with this prefix', ''),
    deleted: bool('also search the names of deleted keys that are not compacted yet'),
    limit: integer('maximum number of matches, up to 10000', 1000),
  },
  async run({ session, flags, args }) {
    session.rejectFormats('fields', 'protobuf', 'table')
    const pattern = singleArgument(args, 'search needs one argument, the pattern')
    const request = {
      pattern,
      regex: flags.regex,
      ignoreCase: flags['ignore-case'],
      target: parseFlagChoice('in', flags.in, targets),
      prefix: parseKeyArgument(flags.under),
      deleted: flags.deleted,
      limit: checkFlagRange('limit', flags.limit, 1, 10_000),
    }
    try {
      for await (const { matches, more } of (await session.client()).stream(ExplorerService.methods.search, request)) {
        for (const match of matches) await session.print(matchReport(session, match))
        if (more) session.printStderr('There are more matches: raise --limit, or narrow the search with --under.')
      }
    } catch (error) {
      rethrowExplorerError(error)
    }
  },
})

function matchReport(session: Session, found: SearchMatch): Report {
  const { key, modRevision, deleted, inKey, inValue, before, match, after } = found
  const detail = deleted
    ? `\t(deleted at revision ${modRevision})`
    : inValue
      ? `\t${escapeForTerminal(before + match + after)}`
      : ''
  return {
    simple: () => [`${formatKeyOrValue(session, key)}${detail}\n`],
    json: () =>
      omitZeroValues({
        key: keyToBytes(key),
        mod_revision: modRevision,
        deleted,
        in_key: inKey,
        in_value: inValue,
        before,
        match,
        after,
      }),
  }
}
