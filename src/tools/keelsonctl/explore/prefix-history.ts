/** `history --prefix`: lists the changes to all keys under a prefix. */
import { keyFromBytes, keyToBytes } from '../../../base/bytes.ts'
import { WatchCanceled } from '../../../client/errors.ts'
import type { Author } from '../../../generated/keelson/clients.ts'
import {
  type ChangedKey,
  type ChangedRevision,
  type ChangesResponse,
  ExplorerService,
} from '../../../generated/keelson/explorer.ts'
import { type AuthorLookup, authorJson, formatAuthor } from '../shared/clients.ts'
import { callExplorer, formatKeyOrValue, formatRevisionTime } from '../shared/explorer.ts'
import { omitZeroValues } from '../shared/json.ts'
import type { Report, Session } from '../shared/session.ts'

const pageRevisions = 200

export interface PrefixQuery {
  readonly prefix: string
  readonly deletesOnly: boolean
  /** The maximum number of revisions. */
  readonly limit: number
}

export async function printPrefixHistory(
  session: Session,
  { prefix, deletesOnly, limit }: PrefixQuery,
  lookup: AuthorLookup | undefined,
): Promise<void> {
  let left = limit
  for (let before: number | undefined = 0; before !== undefined && left > 0;) {
    const request = { prefix, deletesOnly, before, limit: Math.min(left, pageRevisions) }
    const page: ChangesResponse = await callExplorer(session, ExplorerService.methods.changes, request)
    const authors = await lookup?.find(page.revisions.map(({ revision }) => revision))
    for (const [i, change] of page.revisions.entries()) {
      for (const key of await listKeys(session, change, deletesOnly))
        await session.print(changeReport(session, change, key, authors?.[i]))
    }
    if (!page.more && page.compactRevision > 0)
      session.printStderr(`History up to revision ${page.compactRevision} is compacted.`)
    left -= page.revisions.length
    before = page.more ? page.revisions.at(-1)?.revision : undefined
  }
}

/** The Explorer service names only the first keys of a revision. A watch delivers all, if the user may read their range. */
async function listKeys(
  session: Session,
  { revision, keys, count, commonPrefix }: ChangedRevision,
  deletesOnly: boolean,
): Promise<readonly ChangedKey[]> {
  if (keys.length === count) return keys
  const timeoutMs = Math.ceil(session.globals['command-timeout'])
  const watch = (await session.client()).watch(keyToBytes(commonPrefix), {
    prefix: true,
    startRevision: revision,
    fragment: true,
    without: deletesOnly ? 'puts' : undefined,
    signal: timeoutMs > 0 ? AbortSignal.timeout(timeoutMs) : undefined,
  })
  let reason = 'reading them took longer than --command-timeout'
  try {
    for await (const { events } of watch) {
      const changed = events.filter(({ kv }) => kv.modRevision === revision)
      if (changed.length > 0) return changed.map(({ kv }) => ({ key: keyFromBytes(kv.key), version: kv.version }))
    }
  } catch (error) {
    if (!(error instanceof WatchCanceled)) throw error
    reason = error.message
  }
  session.printStderr(`Warning: only ${keys.length} of the ${count} keys of revision ${revision} are listed: ${reason}`)
  return keys
}

function changeReport(
  session: Session,
  { revision, timeMs, timeErrorMs }: ChangedRevision,
  { key, version }: ChangedKey,
  author: Author | undefined,
): Report {
  const deleted = version === 0
  const cells = [
    revision,
    formatRevisionTime({ timeMs, timeErrorMs }),
    deleted ? 'DELETE' : 'PUT',
    formatKeyOrValue(session, key),
  ]
  return {
    simple: () => [`${(author === undefined ? cells : [...cells, formatAuthor(author)]).join('\t')}\n`],
    json: () =>
      omitZeroValues({
        key: keyToBytes(key),
        mod_revision: revision,
        version,
        deleted,
        time_ms: timeMs,
        time_error_ms: timeErrorMs,
        author: author && authorJson(author),
      }),
  }
}
