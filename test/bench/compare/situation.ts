/** A cluster and its clients, as `compare` runs them on each server. */
import { formatInteger } from '../figures.ts'

export const writingKinds = ['small writes', 'large writes', 'prefix deletes', 'leases'] as const
export const watchingKinds = ['watchers', 'watchers with prev_kv'] as const
export const loadKinds = [...writingKinds, 'paged lists', 'unpaged lists', ...watchingKinds] as const
export type LoadKind = (typeof loadKinds)[number]

/** A link without either field is fast. */
export interface Link {
  readonly bytesPerSecond?: number
  readonly pauseAfterBytes?: number
}

/** Clients that do the same. `go/situation` reads this as JSON. */
export interface Group {
  readonly name: string
  readonly kind: LoadKind | 'gets' | 'own events'
  /** The certificates' common names, which the connections use in turn. */
  readonly identities: readonly string[]
  readonly connections: number
  /** The requests in flight, or the watchers, over all connections. */
  readonly workers: number
  /** With 0, a worker sends its requests back to back. */
  readonly intervalMs: number
  readonly link: Link
  readonly prefix: string
  readonly keys: number
  readonly valueBytes: number
  /** The number of consecutive keys that one worker uses. */
  readonly span: number
}

export interface Situation {
  readonly members: number
  /** Where each group's first connection goes. Further connections use the members in turn. */
  readonly firstMember: 'leader' | 'follower'
  /** Of each member. */
  readonly memoryLimitMiB: number | undefined
  readonly syncMs: number
  readonly identities: 'one identity' | 'several identities'
  readonly load: readonly Group[]
  /** Light clients on fast links, which show what the load does to others. */
  readonly bystanders: readonly Group[]
}

export function linkClass({ bytesPerSecond, pauseAfterBytes }: Link): 'fast' | 'slow' | 'paused' {
  if (bytesPerSecond !== undefined) return 'slow'
  return pauseAfterBytes === undefined ? 'fast' : 'paused'
}

export function describeSituation(situation: Situation): string {
  const { members, firstMember, memoryLimitMiB, syncMs, identities, load } = situation
  const cluster = [
    members === 1 ? 'one member' : `${members} members (${firstMember} first)`,
    memoryLimitMiB === undefined ? 'no memory limit' : `${memoryLimitMiB} MiB`,
    syncMs === 0 ? 'fast disk' : `syncs of ${syncMs} ms`,
    identities,
  ]
  return [cluster.join(', '), ...load.map(describeGroup)].join('\n  ')
}

function describeGroup({ name, connections, workers, intervalMs, link, prefix, valueBytes, span }: Group): string {
  const speed = link.bytesPerSecond === undefined ? '' : ` of ${link.bytesPerSecond / 1000} KB/s`
  const data = `${formatInteger(span)} x ${formatInteger(valueBytes)} bytes in ${prefix}`
  const pace = intervalMs === 0 ? '' : `, every ${intervalMs} ms`
  return `${name}: ${workers} on ${connections} ${linkClass(link)} link(s)${speed}, each using ${data}${pace}`
}
