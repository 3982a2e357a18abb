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

/** Closes the client's connections, and rejects its requests for `blockSeconds`. 0 lifts an earlier block. */
export function disconnectClient(
  client: string,
  blockSeconds: number,
): Promise<{ readonly connections?: number; readonly missing_members?: readonly MissingMember[] }> {
  return call(routes.clientDisconnect, { client, block_seconds: blockSeconds })
}

export async function loadAuthors(revisions: readonly Int64[], signal: AbortSignal): Promise<Authors> {
  return revisions.length === 0 ? {} : call(routes.authors, { revisions }, signal)
}
