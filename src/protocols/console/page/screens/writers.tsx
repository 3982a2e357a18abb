/** The clients that wrote most of a prefix's latest changes. */
import { type Base64, type ChangesResponse, routes } from '../../messages.ts'
import { formatCount } from '../formats/units.ts'
import { loadAuthors } from '../server/clients.ts'
import { call, session } from '../server/requests.ts'
import { ClientLink } from '../ui/author.tsx'
import { type Load, useLoad } from '../ui/load.tsx'

/** Each prefix costs a scan of its keys, so only the first rows of a list show their writers. */
const prefixesExamined = 5
const revisionsExamined = 200
const writersShown = 3

interface Writers {
  readonly revisions: number
  /** Client IDs with their number of revisions, the most active first. */
  readonly clients: readonly (readonly [string, number])[]
}

async function loadWriters(prefix: Base64, signal: AbortSignal): Promise<Writers> {
  const { revisions = [] } = await call<ChangesResponse>(routes.changes, { prefix, limit: revisionsExamined }, signal)
  const { authors = [] } = await loadAuthors(
    revisions.map(({ revision }) => revision),
    signal,
  )
  const counts = new Map<string, number>()
  for (const { client } of authors) if (client !== undefined) counts.set(client, (counts.get(client) ?? 0) + 1)
  return { revisions: revisions.length, clients: [...counts].sort(([, a], [, b]) => b - a).slice(0, writersShown) }
}

/** Loads nothing for a user without the root role. */
export function useWriters(prefixes: readonly Base64[]): Load<ReadonlyMap<Base64, Writers>> {
  const examined = session().admin ? prefixes.slice(0, prefixesExamined) : []
  return useLoad(async (signal) => {
    const found = new Map<Base64, Writers>()
    for (const prefix of examined) found.set(prefix, await loadWriters(prefix, signal))
    return found
  }, examined)
}

export function WriterList({ writers }: { writers: Writers | undefined }) {
  if (writers === undefined) return null
  if (writers.clients.length === 0) return <span class="muted">no longer known</span>
  return (
    <ul>
      {writers.clients.map(([id, count]) => (
        <li key={id}>
          <ClientLink id={id} />{' '}
          <small>
            {formatCount(count)} of the last {formatCount(writers.revisions)} changes
          </small>
        </li>
      ))}
    </ul>
  )
}
