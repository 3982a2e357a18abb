import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PermissionType } from '../../../src/generated/authpb/auth.ts'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import { annLogin, enableTestAuth, fetchAuthToken, rootLogin } from '../security/auth-setup.ts'

const oldProgram = builtRelease('0.6.0')
const skip = oldProgram === undefined && missingRelease('0.6.0')
const { roleGet, roleGrantPermission } = AuthService.methods
const { READ, READWRITE } = PermissionType

test('a grant through this build lowers a range on members of 0.6 too, and removes their duplicates', {
  skip,
}, async () => {
  await using cluster = await startCluster({
    args: ['--bcrypt-cost=4'],
    prepare: ({ members }) => {
      for (const member of members.slice(1)) member.program = oldProgram
    },
  })
  const [current, old] = [cluster.member(0), cluster.member(1)]
  await (await cluster.leader()).client.call(methods.moveLeader, { targetId: old.id })
  await enableTestAuth(current.endpoint)
  const root = { metadata: { token: await fetchAuthToken(old.client, rootLogin.user, rootLogin.password) } }
  const ann = { metadata: { token: await fetchAuthToken(old.client, annLogin.user, annLogin.password) } }
  const grant = ({ client }: ClusterMember, permType: PermissionType, rangeEnd: string, caller = root) =>
    client.call(roleGrantPermission, { name: 'r', perm: { key: 'shop', rangeEnd, permType } }, caller)
  const typesOn = async ({ client }: ClusterMember) => {
    const { perm } = await client.call(roleGet, { role: 'r' }, root)
    return perm.filter(({ rangeEnd }) => rangeEnd === 'shoq').map(({ permType }) => permType)
  }
  await grant(old, READ, '')
  // A new cluster keeps duplicates only once it has reached the default protocol level.
  await eventually('0.6 keeps the higher permission', async () => {
    await grant(old, READWRITE, 'shoq')
    await grant(old, READ, 'shoq')
    return (await typesOn(old)).includes(READWRITE) || undefined
  })
  const duplicates = await typesOn(old)
  await assert.rejects(grant(current, READ, 'shoq', ann), { code: 7 })
  assert.deepEqual(await typesOn(current), duplicates)

  await grant(current, READ, 'shoq')
  for (const member of cluster.members) {
    assert.deepEqual(await typesOn(member), [READ])
    await member.client.call(methods.range, { key: 'shop/price' }, ann)
    await assert.rejects(member.client.call(methods.put, { key: 'shop/price' }, ann), { code: 7 })
  }
})
