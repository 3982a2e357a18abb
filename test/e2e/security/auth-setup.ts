/** Sets up authentication for tests. */
import { Client } from '../../../src/client/index.ts'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import type { TestClient } from '../../support/client.ts'

export const rootLogin = { user: 'root', password: 'rootpw' }
export const annLogin = { user: 'ann', password: 'annpw' }

/**
 * Adds the users root and ann, whose role r can read and write `ann/…`, then enables authentication at auth revision 7.
 */
export async function enableTestAuth(endpoint: string): Promise<void> {
  await using client = new Client({ endpoints: [endpoint] })
  await client.auth.addUser(rootLogin.user, rootLogin.password)
  await client.auth.grantRole('root', 'root')
  await client.auth.addUser(annLogin.user, annLogin.password)
  await client.auth.addRole('r')
  await client.auth.grantPermission('r', 'readwrite', 'ann/', { prefix: true })
  await client.auth.grantRole('ann', 'r')
  await client.auth.enable()
}

export async function fetchAuthToken(client: TestClient, name: string, password: string): Promise<string> {
  return (await client.call(AuthService.methods.authenticate, { name, password })).token
}
