import type { Client } from '../client/client.ts'
import { RequestError } from '../rules/errors.ts'
import type { Member } from '../server/member/member.ts'

const listedClientsMax = 1000

/**
 * Deletes all blocks, alarms, quotas, users, roles, leases and keys with ordinary requests, so that open clients and watches stay
 * valid.
 * @param client connected to `leader`, without credentials
 */
export async function deleteAllData(leader: Member, client: Client): Promise<void> {
  if (leader.auth.enabled) await disableAuthentication(leader)
  await liftBlocks(client)
  await client.maintenance.disarm()
  for (const { prefix } of (await client.quotas.list()).quotas) await client.quotas.remove(prefix)
  for (const user of await client.auth.users()) await client.auth.deleteUser(user)
  for (const role of await client.auth.roles()) await client.auth.deleteRole(role)
  // Leases go first, so that no key can be attached to one after the keys are deleted.
  for (const id of (await client.leases.list()).ids) await client.leases.revoke(id).catch(ignoreExpiredLease)
  await client.kv.delete('', { prefix: true })
}

/** A block can include the client of the reset, because all clients of a test share an address. */
async function liftBlocks({ clients }: Client): Promise<void> {
  for (const { id, blockedSeconds } of (await clients.list({ limit: listedClientsMax })).clients) {
    if (blockedSeconds > 0) await clients.disconnect(id)
  }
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
