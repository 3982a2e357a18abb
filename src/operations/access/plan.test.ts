import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { AccessCluster } from '../../../test/support/fakes/access-cluster.ts'
import { PermissionType } from '../../generated/authpb/auth.ts'
import { applyPlan } from './apply.ts'
import { describeChange } from './change.ts'
import { exportDeclaration } from './export.ts'
import { parseDeclaration } from './parse.ts'
import { diffPermissions } from './permissions.ts'
import { type PasswordCheck, type PlanInput, planAccess } from './plan.ts'
import { needsPasswordOf } from './state.ts'

/** A user's password is its `passwordEnv`, and is stored as its own hash. `missing` is a password that cannot be read. */
function prepare(cluster: AccessCluster, declared: object, leftovers: PlanInput['leftovers'] = 'remove') {
  const declaration = parseDeclaration(JSON.stringify(declared), 'json')
  const passwordOf = (name = '') => (declaration.users.get(name)?.login as { variable?: string } | undefined)?.variable
  const passwords = new Map<string, PasswordCheck>()
  for (const name of declaration.users.keys()) {
    const password = passwordOf(name)
    if (password === 'missing') passwords.set(name, { problem: 'no Secret' })
    else if (password !== undefined) passwords.set(name, cluster.hashOf(name) === password ? 'matches' : 'differs')
  }
  const plan = planAccess({ declaration, state: cluster.state, passwords, leftovers })
  const apply = (commandsMax = Number.POSITIVE_INFINITY) => {
    let count = 0
    return applyPlan(plan, async (command) => {
      if (++count > commandsMax) throw new Error('interrupted')
      const hashedPassword = btoa(passwordOf(needsPasswordOf(command)) ?? '')
      cluster.apply({ ...command, value: { ...command.value, hashedPassword } } as never)
    })
  }
  return { plan, apply }
}

async function apply(cluster: AccessCluster, declared: object, leftovers?: PlanInput['leftovers']): Promise<string[]> {
  const { applied, failures } = await prepare(cluster, declared, leftovers).apply()
  assert.deepEqual(failures, [])
  return applied.map(describeChange)
}

const staysWith = (roles: string): string =>
  `it stays with its login and ${roles}, because the declaration did not create it. Declare it with \`absent: true\` to delete it`
const root = { passwordEnv: 'r' }
const shop = { passwordEnv: 's', permissions: [{ prefix: '/shop/', access: 'readwrite' }] }
const declare = (users: object, more: object = {}) => ({ auth: { enabled: true, users: { root, ...users }, ...more } })

test('a declaration gives an application its prefix, and authentication is enabled last', async () => {
  const cluster = new AccessCluster()
  assert.deepEqual(await apply(cluster, { ...declare({ shop }), quotas: { '/shop/': { bytes: '1Gi' } } }), [
    'add user shop: grant readwrite on prefix "/shop/"',
    'add quota "/shop/": bytes 1 GiB',
    'add user root: grant role root',
    'enable authentication',
  ])
  assert.deepEqual([cluster.can('shop', 'write', '/shop/a'), cluster.can('shop', 'read', '/shoq')], [true, false])
})

test('a permission is lowered without a revocation, unless the server needs one', () => {
  const { READ, READWRITE } = PermissionType
  const single = { key: 'a', rangeEnd: '', permType: READ }
  const range = { key: 'a', rangeEnd: 'b', permType: READWRITE }
  const lower = (replacesGrants: boolean) =>
    diffPermissions('r', [single, range], [single, { ...range, permType: READ }], replacesGrants).flatMap(
      ({ commands }) => commands.map((command) => command.case),
    )
  assert.deepEqual(lower(true), ['authRoleGrantPermission'])
  assert.deepEqual(lower(false), ['authRoleRevokePermission', 'authRoleGrantPermission'])
})

test('a user without its password stays as it is, and keeps authentication off', async () => {
  const cluster = new AccessCluster()
  const { plan, apply: run } = prepare(cluster, declare({ shop: { ...shop, passwordEnv: 'missing' } }))
  await run()
  assert.deepEqual([plan.problems, cluster.auth.enabled], [[{ user: 'shop', text: 'no Secret' }], false])
  await apply(cluster, declare({ shop }))
  assert.deepEqual(await apply(cluster, declare({ shop: { passwordEnv: 'missing' } })), [])
  assert.deepEqual(await apply(cluster, { auth: { enabled: false, users: { shop } } }), [])
  assert.equal(cluster.auth.enabled, true)
})

test("enabling authentication replaces root's unchecked password only if the declaration has created root", async () => {
  const plan = ({ state }: AccessCluster) =>
    planAccess({
      declaration: parseDeclaration(JSON.stringify(declare({})), 'json'),
      state,
      passwords: new Map([['root', 'unchecked']]),
      leftovers: 'remove',
    })
  const byHand = new AccessCluster()
  const declared = new AccessCluster()
  byHand.addUser('root', 'real')
  assert.deepEqual([plan(byHand).changes, plan(byHand).problems.length], [[], 1])
  await apply(declared, { auth: { users: { root } } })
  assert.equal(plan(declared).changes.at(-1)?.action, 'enable')
})

test('only what a declaration has created is removed, and only by that declaration', async () => {
  const cluster = new AccessCluster()
  cluster.addUser('old', 'o')
  const roles = { readers: { permissions: [{ prefix: '', access: 'read' }] } }
  await apply(cluster, declare({ shop, old: { ...shop, passwordEnv: 'o' } }, { roles }))
  cluster.addUser('anna', 'a', 'readers')
  assert.deepEqual(await apply(cluster, { owner: 'other' }), [])
  assert.deepEqual(await apply(cluster, {}, 'keep'), [])
  assert.deepEqual(await apply(cluster, {}), [
    'remove user shop',
    `release user old: revoke role user:old; ${staysWith('no role')}`,
    'remove role user:old',
    'remove role user:shop',
  ])
  assert.deepEqual(prepare(cluster, {}).plan.kept, ['role readers is no longer declared, but user anna holds it'])
  assert.deepEqual(cluster.auth.userNames(), ['anna', 'old', 'root'])
})

/** A cluster from before its declaration, which then adopts everything. */
async function adoptCluster(): Promise<AccessCluster> {
  const cluster = new AccessCluster()
  cluster.apply({ case: 'authRoleAdd', value: { name: 'or/ders' } })
  cluster.apply({ case: 'quotaSet', value: { prefix: '/orders/', limits: { keys: 7 } } })
  cluster.addUser('a/ü', 'a', 'or/ders')
  assert.deepEqual(await apply(cluster, exportDeclaration(cluster.state)), [])
  assert.deepEqual(prepare(cluster, exportDeclaration(cluster.state)).plan.setup, [])
  return cluster
}

test('an adopted user loses only its declared roles, and the plan says what stays', async () => {
  const cluster = await adoptCluster()
  cluster.apply({ case: 'authUserGrantRole', value: { user: 'a/ü', role: 'root' } })
  assert.deepEqual(prepare(cluster, {}, 'keep').plan.kept, [
    'user a/ü is no longer declared, but still has its declared access',
  ])
  assert.deepEqual(await apply(cluster, {}), [
    `release user a/ü: revoke role or/ders; ${staysWith('role root')}`,
    'release role or/ders: it stays as it is, because the declaration did not create it',
    'release quota "/orders/": it stays as it is, because the declaration did not create it',
  ])
  assert.deepEqual([cluster.state.users.get('a/ü')?.roles, cluster.quotas.size], [['root'], 1])
})

test('a user whose creation was interrupted is still removed', async () => {
  for (let commandsMax = 2; commandsMax < 9; commandsMax++) {
    const cluster = new AccessCluster()
    await prepare(cluster, { auth: { users: { shop } } }).apply(commandsMax)
    await apply(cluster, {})
    assert.deepEqual(cluster.auth.userNames(), [])
  }
})

test('an interrupted change of an adopted user leaves no role unrecorded', async () => {
  for (let commandsMax = 2; commandsMax < 7; commandsMax++) {
    const cluster = await adoptCluster()
    await prepare(cluster, { auth: { users: { 'a/ü': { roles: ['root'] } } } }).apply(commandsMax)
    await prepare(cluster, {}).apply(commandsMax)
    await apply(cluster, {})
    const { users, roles } = cluster.state
    assert.deepEqual([users.get('a/ü')?.roles, roles.get('keelson-declared:default')], [[], []])
  }
})

test('an adopted user keeps its roles until the last declaration drops it', async () => {
  const cluster = await adoptCluster()
  await apply(cluster, { ...exportDeclaration(cluster.state), owner: 'other' })
  assert.match((await apply(cluster, {})).join(), /^release user a\/ü: it keeps its roles, because the owner other/)
  assert.match((await apply(cluster, { owner: 'other' })).join(), /^release user a\/ü: revoke role/)
})

test('any user but root can be declared absent', async () => {
  const cluster = await adoptCluster()
  cluster.addUser('anna', 'a')
  await apply(cluster, declare({ shop }), 'keep')
  const absent = { ...shop, absent: true }
  const declared = declare({ shop: absent, anna: absent, 'a/ü': absent, unknown: absent })
  assert.deepEqual(await apply(cluster, declared, 'keep'), ['remove user shop', 'remove user a/ü', 'remove user anna'])
  assert.deepEqual(await apply(cluster, declared, 'keep'), [])
  assert.throws(() => prepare(cluster, declare({ root: absent })), /auth.users.root.absent cannot be true/)
})

test('root keeps its roles, and is not recreated', async () => {
  const cluster = new AccessCluster()
  await apply(cluster, declare({ root: { ...root, roles: ['x'] } }, { roles: { x: {} } }))
  assert.deepEqual(await apply(cluster, declare({})), [])
  assert.deepEqual(await apply(cluster, declare({ root: { certificate: true } })), [])
})

test('a released user is never removed', async () => {
  const cluster = new AccessCluster()
  await apply(cluster, declare({ shop }))
  await apply(cluster, {}, 'release')
  assert.deepEqual([await apply(cluster, {}), cluster.can('shop', 'write', '/shop/a')], [[], true])
})

test('a failed quota delays no password, and a failed user keeps authentication off', async () => {
  for (const [failing, enabled] of [
    ['quotaSet', true],
    ['authUserAdd', false],
  ] as const) {
    const cluster = new AccessCluster()
    const { plan } = prepare(cluster, { ...declare({ shop }), quotas: { '/a': { keys: 1 } } })
    const { failures } = await applyPlan(plan, async (command) => {
      if (command.case === failing) throw new Error('no')
      cluster.apply(command)
    })
    assert.deepEqual([failures.length, cluster.auth.enabled], [1, enabled])
  }
})

const access = fc.constantFrom('read', 'write', 'readwrite')
const range = fc.constantFrom(
  { prefix: 'a' },
  { key: 'a' },
  { key: 'a', rangeEnd: 'c' },
  { prefix: 'é\\xff', escaped: true },
  { prefix: '' },
)
const permissions = fc.array(
  fc.tuple(range, access).map(([keys, type]) => ({ ...keys, access: type })),
  { maxLength: 4 },
)
const login = fc.constantFrom<object>({ passwordEnv: 'one' }, { passwordEnv: 'two' }, { certificate: true })
const user = fc.tuple(login, permissions, fc.subarray(['x', 'y', 'root']))
const declarations = fc
  .tuple(
    fc.dictionary(fc.constantFrom('a', 'b', 'ü/1'), user),
    fc.dictionary(fc.constantFrom('x', 'y'), fc.record({ permissions })),
    fc.dictionary(fc.constantFrom('/a/', '/ü'), fc.record({ keys: fc.integer({ min: 1, max: 2 }) })),
  )
  .map(([users, roles, quotas]) => {
    const entries = Object.entries(users).map(([name, [how, own, held]]) => {
      return [name, { ...how, permissions: own, roles: held.filter((role) => role === 'root' || role in roles) }]
    })
    return { ...declare(Object.fromEntries(entries), { roles }), quotas }
  })

test('after any interrupted changes, one pass gives the state of a new cluster, and the next writes nothing', async () => {
  const withHandMade = (): AccessCluster => {
    const cluster = new AccessCluster()
    cluster.apply({ case: 'authRoleAdd', value: { name: 'a' } })
    cluster.addUser('anna', 'her own', 'a')
    cluster.apply({ case: 'quotaSet', value: { prefix: '/anna/', limits: { keys: 7 } } })
    return cluster
  }
  const sorted = (cluster: AccessCluster): unknown =>
    JSON.parse(JSON.stringify(exportDeclaration(cluster.state)), (_, value) =>
      Array.isArray(value) ? value.map((each) => JSON.stringify(each)).sort() : value,
    )
  const history = fc.array(fc.tuple(declarations, fc.integer({ min: 2, max: 40 })), { maxLength: 3 })
  await fc.assert(
    fc.property(history, declarations, async (earlier, last) => {
      const cluster = withHandMade()
      const fresh = withHandMade()
      for (const [declared, commandsMax] of earlier) await prepare(cluster, declared).apply(commandsMax)
      await apply(cluster, last)
      await apply(fresh, last)
      assert.deepEqual(sorted(cluster), sorted(fresh))
      for (const name of fresh.auth.userNames()) assert.equal(cluster.hashOf(name), fresh.hashOf(name))
      assert.deepEqual(prepare(cluster, last).plan.setup, [])
      for (const declared of [last, exportDeclaration(cluster.state)]) {
        const { changes, problems } = prepare(cluster, declared).plan
        assert.deepEqual([...changes, ...problems], [])
      }
      assert.deepEqual(
        [cluster.hashOf('anna'), cluster.state.users.get('anna')?.roles, cluster.quotas.get('/anna/')?.keys],
        ['her own', ['a'], 7],
      )
    }),
    { numRuns: 200 },
  )
})
