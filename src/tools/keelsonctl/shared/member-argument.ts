/** Resolves the argument by which a command names a member: an ID in hex, or a name. */
import { hexId } from '../../../base/bytes.ts'
import { codeOf, isTransient } from '../../../client/errors.ts'
import { ClusterService, type Member } from '../../../generated/etcdserverpb/cluster.ts'
import { badArguments } from '../../../platform/command-line/failure.ts'
import { parseMemberId, quote } from '../../../platform/command-line/go-text.ts'
import { listMembers } from './endpoints.ts'
import type { Session } from './session.ts'

type NamedMember = Pick<Member, 'id' | 'name'>

export const memberListAdvice =
  "'keelsonctl member list' shows each member's ID and name. A member has no name before its first start."

/** A name is looked up in a linearizable list, because an outdated one could have it under the ID of another member. */
export async function resolveMember(session: Session, given: string): Promise<bigint> {
  const id = readId(given)
  if (id !== undefined && (await isCertainlyId(session, id))) return id
  return chooseMemberId(given, (await listMembers(session)).members)
}

/** Reads the contacted member's own list, so that a command with an ID needs no quorum before its request. */
async function isCertainlyId(session: Session, id: bigint): Promise<boolean> {
  try {
    const { members } = await session.call(ClusterService.methods.memberList, { linearizable: false })
    return members.some((member) => member.id === id)
  } catch (error) {
    if (codeOf(error) === undefined || isTransient(error)) throw error
    // The endpoint shows no names to this user. The command's own request reports the error, if it has one too.
    return true
  }
}

/**
 * A name such as `db1` is also valid hex. The ID of an existing member wins over a name, and a name over any other ID. An ID
 * that no member has is returned, so that the cluster rejects it with etcd's error.
 * @throws Failure if several members have the name, or if `given` is neither a name nor an ID
 */
export function chooseMemberId(given: string, members: readonly NamedMember[]): bigint {
  const id = readId(given)
  if (id !== undefined && members.some((member) => member.id === id)) return id
  // A member that has not started has the empty name, which an unset variable in a script must not select.
  const named = members.filter((member) => member.name === given && given !== '' && !isProxy(member))
  if (named.length > 1) {
    const ids = named.map((member) => hexId(member.id)).join(', ')
    throw badArguments(`${named.length} members are named ${quote(given)}: give the ID of one of them (${ids})`)
  }
  const chosen = named[0]?.id ?? id
  if (chosen !== undefined) return chosen
  if (members.every(isProxy))
    throw badArguments(
      `cannot look up the name ${quote(given)} through a gRPC proxy, which lists no members: give the member's ID, or a member in --endpoints`,
    )
  throw badArguments(`no member has the name or ID ${quote(given)}\n${memberListAdvice}`)
}

/** A gRPC proxy lists the proxies in place of the members, without IDs. */
function isProxy({ id }: NamedMember): boolean {
  return id === 0n
}

function readId(given: string): bigint | undefined {
  try {
    return parseMemberId(given)
  } catch {
    // It can only be a name.
    return undefined
  }
}
