/** Calls the Clients service (proto/keelson/clients.proto), whose JSON form omits 0, false and empty values. */
import { type Base64, type Int64, routes } from '../../messages.ts'
import { call } from './requests.ts'

/** A member whose part of a result is missing. */
export interface MissingMember {
  readonly name?: string
  readonly error?: string
}

/** Totals for the list's `window_seconds`. */
export interface Work {
  readonly requests?: Int64
  readonly bytes?: Int64
  readonly keys_scanned?: Int64
}

export interface Traffic extends Work {
  readonly wait_ms?: Int64
  /** The heaviest first. */
  readonly prefixes?: readonly (Work & { readonly prefix?: Base64 })[]
  readonly hot_key?: Work & { readonly key?: Base64; readonly truncated?: boolean }
}

export interface ClientInfo {
  /** `user:NAME`, `cert:NAME`, `address:IP` or `local`. */
  readonly id: string
  readonly certificate_names?: readonly string[]
  readonly addresses?: readonly string[]
  readonly user_agents?: readonly string[]
  readonly members?: readonly string[]
  readonly connections?: number
  readonly watchers?: number
  readonly reads?: Traffic
  readonly writes?: Traffic
  readonly load?: Int64
  readonly memory_bytes?: Int64
  readonly blocked_seconds?: number
  /** The requests that a block has rejected. They are not part of the traffic or the load. */
  readonly rejected_requests?: Int64
  /** The members that serve a blocked client nevertheless. */
  readonly not_blocked_on?: readonly string[]
}

export interface ClientList {
  /** The heaviest first. */
  readonly clients?: readonly ClientInfo[]
  readonly more?: boolean
  readonly missing_members?: readonly MissingMember[]
  readonly window_seconds: number
}

export interface Author {
  readonly revision: Int64
  /** Absent if the author is unknown. */
  readonly kind?: 'CLIENT' | 'LEASE_EXPIRY'
  readonly client?: string
  readonly certificate_name?: string
  readonly address?: string
  readonly user_agent?: string
  readonly member?: string
}

export interface Authors {
  /** One for each requested revision. */
  readonly authors?: readonly Author[]
  readonly missing_members?: readonly MissingMember[]
}

export function listClients(limit: number, signal: AbortSignal): Promise<ClientList> {
  return call(routes.clientList, { limit }, signal)
}

/** A client's block. `seconds` is 0 without one. */
export interface BlockState {
  readonly seconds: number
  /** On the browser's clock. */
  readonly untilMs: number
}

/** The most that a member returns. */
export const clientsListedMax = 1000
/** A list takes up to two seconds, and rounds the time to a second. */
const blockToleranceMs = 5000

export async function loadBlock(client: string, signal: AbortSignal): Promise<BlockState> {
  const { clients } = await listClients(clientsListedMax, signal)
  const seconds = clients?.find(({ id }) => id === client)?.blocked_seconds ?? 0
  return { seconds, untilMs: Date.now() + 1000 * seconds }
}

/** A block has no ID, but its end stays the same. If there is no block now, no action can take one away. */
export function isSameBlock(shown: BlockState, current: BlockState): boolean {
  if (current.seconds === 0) return true
  return current.seconds <= shown.seconds && Math.abs(current.untilMs - shown.untilMs) <= blockToleranceMs
}

/** `block_seconds` replaces an earlier block, so 0 lifts it. */
export type BlockChange = { readonly block_seconds: number } | { readonly keep_block: true }

/** Closes the client's connections. */
export function disconnectClient(
  client: string,
  change: BlockChange,
): Promise<{ readonly connections?: number; readonly missing_members?: readonly MissingMember[] }> {
  return call(routes.clientDisconnect, { client, ...change })
}

export async function loadAuthors(revisions: readonly Int64[], signal: AbortSignal): Promise<Authors> {
  return revisions.length === 0 ? {} : call(routes.authors, { revisions }, signal)
}
