import { RequestError } from '../base/errors.ts'
import type { Client } from '../client/client.ts'
import type { Member } from '../server/member/member.ts'

/**
 * Deletes all alarms, users, roles, leases and keys with ordinary requests, so that open clients and watches stay
 * valid.
 * @param client connected to `leader`, without credentials
 */
export async function deleteAllData(leader: Member, client: Client): Promise<void> {
  if (leader.auth.enabled) await disableAuthentication(leader)
  await client.maintenance.disarm()
  for (const user of await client.auth.users()) await client.auth.deleteUser(user)
  for (const role of await client.auth.roles()) await client.auth.deleteRole(role)
  // Leases go first, so that no key can be attached to one after the keys are deleted.
  for (const id of (await client.leases.list()).ids) await client.leases.revoke(id).catch(ignoreExpiredLease)
  await client.kv.delete('', { prefix: true })
}

/** Proposes as the member itself, because the root password is unknown here. */
function disableAuthentication({ consensus, auth }: Member): Promise<void> {
  return new Promise((resolve, reject) => {
    const finish = (error: Error | undefined): void => (error === undefined ? resolve() : reject(error))
    consensus.propose({ case: 'authDisable', value: {} }, finish, auth.internalCaller)
  })
}

function ignoreExpiredLease(error: unknown): void {
  if (!(error instanceof RequestError && error.reason === 'LeaseNotFound')) throw error
}
