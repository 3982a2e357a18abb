/**
 * Enables authentication, then repeatedly grants a user a permission and revokes it. Each round has its own user, role
 * and key, so that a timed-out call cannot affect a later round.
 */
import { PermissionType } from '../../../../src/generated/authpb/auth.ts'
import type { World } from '../world.ts'
import { auth, CallFailed, Client, catchCallFailed, kv } from './client.ts'

const password = 'secret'

const withdrawals: readonly ((client: Client, name: string) => Promise<unknown>)[] = [
  (client, name) => client.call(auth.roleRevokePermission, { role: name, key: name }),
  (client, name) => client.call(auth.userRevokeRole, { name, role: name }),
  (client, name) => client.call(auth.roleDelete, { role: name }),
  (client, name) => client.call(auth.userDelete, { name }),
  (client, name) => client.call(auth.userChangePassword, { name, password: 'another' }),
]

export function changePermissions(world: World): Promise<void> {
  const client = new Client(world, 'admin')
  let enabled = false
  let rounds = 0
  return client.repeat(async () => {
    if (!enabled) await enable(client)
    enabled = true
    await grantAndWithdraw(client, `user${world.generation}.${rounds++}`)
  })
}

async function enable(client: Client): Promise<void> {
  // An earlier attempt may have added the user already.
  await catchCallFailed(client.call(auth.userAdd, { name: 'root', password }))
  await client.call(auth.userGrantRole, { user: 'root', role: 'root' })
  await client.call(auth.authEnable, {})
}

async function grantAndWithdraw(client: Client, name: string): Promise<void> {
  const { runLog, inService } = client.world
  await client.call(auth.userAdd, { name, password })
  await client.call(auth.roleAdd, { name })
  await client.call(auth.roleGrantPermission, { name, perm: { permType: PermissionType.READWRITE, key: name } })
  await client.call(auth.userGrantRole, { user: name, role: name })
  const logIn = () => client.call(auth.authenticate, { name, password })
  const first = await logIn()
  await client.call(kv.put, { key: name }, { token: first.token })
  await client.pause(1_000)
  // A token from a login that overlaps the revocation must be denied too.
  const overlapping = catchCallFailed(client.pause(150).then(logIn))
  await client.random.pick(withdrawals)(client, name)
  const second = client.random.chance(0.5) ? await overlapping : first
  const { token } = second instanceof CallFailed ? first : second
  runLog.count('rights withdrawn')
  const tries = inService.flatMap((at) =>
    [kv.range, kv.put].map(async (method) => {
      if ((await catchCallFailed(client.call(method, { key: name }, { token, at }))) instanceof CallFailed) return
      runLog.fail('rights withdrawn are withdrawn', `${at.name} answers a ${method.name} of ${name}`)
    }),
  )
  await Promise.all(tries)
}
