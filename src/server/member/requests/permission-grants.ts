/**
 * Makes a grant replace what a role held for the same range.
 *
 * The grant command replaces only the first permission that starts at its key, and otherwise adds one (see
 * `withPermission`). A range that is lowered to `read` would then stay writable. All releases must apply a command
 * alike, so the member that serves the call corrects the role with further commands:
 *
 *  1. The grant is applied as usual. If it is invalid or not permitted, nothing changes.
 *  2. If the role still has more access through that range, the member proposes a revocation and the grant together.
 *     They normally become adjacent entries of one append, so no request sees the role without the range.
 *  3. A lost proposal is resent, which can reverse the two. The member then proposes the grant once more.
 *
 * The call succeeds only after the last step. A call that is interrupted never leaves more access than the first command
 * gave, and repeating it completes the change. Temporary permissions could cover the range in step 2, but a crash would
 * leave them behind, and a later revocation of the range would miss them.
 */

import { type Permission, PermissionType } from '../../../generated/authpb/auth.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'

/**
 * Runs steps 2 and 3.
 * @param held the role's permissions after step 1
 * @param propose resolves in the order in which the commands are applied
 */
export async function completeGrant(
  role: string,
  perm: Permission,
  held: readonly Permission[],
  propose: (request: CommandRequest) => Promise<unknown>,
): Promise<void> {
  const { key, rangeEnd } = perm
  const ofRange = held.filter((each) => each.key === key && each.rangeEnd === rangeEnd)
  if (ofRange.length < 2 || !ofRange.some((each) => allowsMore(each, perm))) return

  const grant: CommandRequest = { case: 'authRoleGrantPermission', value: { name: role, perm } }
  const revoke: CommandRequest = { case: 'authRoleRevokePermission', value: { role, key, rangeEnd } }
  let lastApplied: CommandRequest | undefined
  const apply = async (request: CommandRequest): Promise<void> => {
    await propose(request)
    lastApplied = request
  }
  const [revoked] = await Promise.allSettled([apply(revoke), apply(grant)])
  if (revoked.status === 'rejected' && !isAlreadyRevoked(revoked.reason)) throw revoked.reason
  if (lastApplied !== grant) await propose(grant)
}

function allowsMore({ permType }: Permission, granted: Permission): boolean {
  return granted.permType !== PermissionType.READWRITE && permType !== granted.permType
}

function isAlreadyRevoked(error: unknown): boolean {
  return error instanceof RequestError && error.reason === 'PermissionNotGranted'
}
