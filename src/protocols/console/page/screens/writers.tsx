/** The clients that wrote most of a prefix's bytes, including its history. */
import { type Base64, routes, type WeighResponse } from '../../messages.ts'
import { loadAuthors } from '../server/clients.ts'
import { int64ToNumber } from '../server/etcd.ts'
import { call, session } from '../server/requests.ts'
import { ClientLink } from '../ui/author.tsx'
import { type Load, useLoad } from '../ui/load.tsx'

/** Each prefix costs a scan of its keys, so only the first rows of a list show their writers. */
const prefixesExamined = 5
const writersShown = 3

/** Client IDs with their fraction of the bytes, the largest first. The ID is empty for the bytes without a known client. */
type Writers = readonly (readonly [id: string, share: number])[]

async function loadWriters(prefix: Base64, signal: AbortSignal): Promise<Writers> {
  const { sample = [] } = await call<WeighResponse>(routes.weigh, { prefix, limit: 1, with_sample: true }, signal)
  const { authors = [] } = await loadAuthors(
    sample.map(({ revision }) => revision),
    signal,
  )
  const totalBytes = sample.reduce((sum, { bytes }) => sum + int64ToNumber(bytes), 0)
  const shares = new Map<string, number>()
  for (const [i, { client = '' }] of authors.entries())
    shares.set(client, (shares.get(client) ?? 0) + int64ToNumber(sample[i]?.bytes) / totalBytes)
  return [...shares].sort(([, a], [, b]) => b - a).slice(0, writersShown)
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
  return (
    <ul>
      {writers.map(([id, share]) => (
        <li key={id}>
          {id === '' ? <span class="muted">no longer known</span> : <ClientLink id={id} />}{' '}
          <small>{share < 0.01 ? 'under 1' : Math.round(100 * share)}% of the bytes</small>
        </li>
      ))}
    </ul>
  )
}
