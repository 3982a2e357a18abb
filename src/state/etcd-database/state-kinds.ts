/**
 * The kinds of replicated state that a copy of a cluster has to deal with.
 *
 * A new key space does not compile until it has a row here. A new kind does not compile until the backup, the replica,
 * the feed and the archive each have a handler for it, or say why they need none.
 */
import type { SpaceName } from '../../storage/engine/keyspace.ts'

/** `never` marks a space that is local to a member. */
type KindOfSpace = {
  revisions: 'keys'
  history: 'compaction'
  leases: 'leases'
  users: 'auth'
  roles: 'auth'
  authSettings: 'auth'
  quotas: 'quotas'
  alarms: 'alarms'
  cluster: 'membership'
  members: 'membership'
  removedMembers: 'membership'
  engine: never
  applied: never
}

export type StateKind = KindOfSpace[SpaceName]

/** The key spaces that hold these kinds of state. */
export type SpaceOfKind<Kind extends StateKind> = {
  [Space in SpaceName]: Extract<KindOfSpace[Space], Kind> extends never ? never : Space
}[SpaceName]

/** Returns the handlers in the order given. A string in place of a handler is the reason why the kind needs none. */
export function handleEachKind<Handler extends object>(
  handlers: Readonly<Record<StateKind, Handler | string>>,
): Handler[] {
  return Object.values(handlers).filter((handler): handler is Handler => typeof handler !== 'string')
}
