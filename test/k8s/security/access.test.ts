/** Users, roles and quotas from the chart's values, with and without the controller. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/kubernetes/chart.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { ChartRelease } from '../chart-release.ts'

const release = new ChartRelease(skip)
const own = (prefix: string) => ({ permissions: [{ prefix, access: 'readwrite' }] })
const single = 'replicaCount=1,controller.replicas=1,minReadySeconds=0'

async function readSecret(name: string): Promise<Record<string, Buffer | undefined>> {
  const data = at<Record<string, string>>(await release.plane.json('secret', name), 'data')
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64')]))
}

/** A client that has only what the Secret holds. The host cannot resolve the Service's name. */
async function connect(secret: string): Promise<Client> {
  const { endpoints, username, password, 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key } = await readSecret(secret)
  const host = (await release.members())[0]?.status.podIP ?? ''
  return new Client({
    endpoints: String(endpoints),
    resolveAddress: async ({ port }) => ({ host, port }),
    tls: { ca, cert, key },
    credentials: password && { user: String(username), password: String(password) },
    dialTimeoutMs: 60_000,
    requestTimeoutMs: 60_000,
  })
}

function eventWith(reason: string, text: string): Promise<unknown> {
  const find = async () =>
    (await release.plane.events()).find((event) => event.reason === reason && event.message.includes(text))
  return eventually(`${reason}: ${text}`, find, 120_000)
}

test('each user gets a Secret that opens only its own prefix', { skip }, async () => {
  const auth = { enabled: true, users: { shop: own('/shop/'), api: { certificate: true, ...own('/registry/') } } }
  await release.install(
    '--wait',
    `${single},tls.client.mode=auto,tls.client.requireCertificate=true,auditLog.enabled=true`,
    `--set-json=auth=${JSON.stringify(auth)}`,
    'quotas./shop/.keys=1',
  )
  await eventWith('AccessApplied', 'add quota')
  await using shop = await connect('keelson-user-shop')
  await using api = await connect('keelson-user-api')
  await shop.put('/shop/a', '1')
  await api.put('/registry/a', '1')
  await assert.rejects(shop.get('/registry/a'), /permission denied/)
  await assert.rejects(api.get('/shop/a'), /permission denied/)
  await assert.rejects(shop.put('/shop/b', '1'), /quota exceeded/)
  const log = await release.plane.kubectl('logs', 'keelson-0')
  assert.match(
    log,
    /"client":"controller","protocol":"internal","method":"\/etcdserverpb.Auth\/UserAdd","target":\{"user":"shop"\}/,
  )
  assert.ok(!log.includes(String((await readSecret('keelson-user-shop'))['password'])))
  const canRead = (name: string) =>
    release.plane.kubectl(
      'auth',
      'can-i',
      'get',
      `secret/${name}`,
      '--as=system:serviceaccount:default:keelson-controller',
    )
  await assert.rejects(canRead('another'), (error: { stdout: string }) => error.stdout === 'no\n')
})

test("root's password follows its Secret, and a removed user loses its login but not its keys", { skip }, async () => {
  await release.plane.kubectl('patch', 'secret', 'keelson-root', '--patch={"stringData":{"password":"second"}}')
  await release.upgrade('--set-json=auth.users.shop=null')
  await eventWith('AccessApplied', 'change user root: set the password')
  await eventWith('AccessApplied', 'remove user shop')
  await using root = await connect('keelson-root')
  assert.deepEqual([await root.auth.users(), await root.get('/shop/a')], [['api', 'root'], '1'])
})

test('an upgrade that would drop the generated login is rejected', { skip }, async () => {
  await assert.rejects(release.upgrade('auth.enabled=false'), /set auth.existingSecret=keelson-root/)
})

test('a change by hand is reverted', { skip }, async () => {
  await using root = await connect('keelson-root')
  await root.quotas.remove('/shop/')
  await eventWith('AccessReverted', 'add quota "/shop/"')
})

test('a reinstallation on the same volumes keeps the logins', { skip }, async () => {
  const before = await readSecret('keelson-root')
  await release.plane.helm('uninstall', 'keelson', '--wait', '--cascade=foreground')
  await release.install('--wait', `${single},auth.enabled=true`)
  assert.deepEqual((await readSecret('keelson-root'))['password'], before['password'])
  await using root = new Client({
    endpoints: await release.endpoint(),
    credentials: { user: 'root', password: String(before['password']) },
    dialTimeoutMs: 60_000,
  })
  assert.equal(await root.get('/shop/a'), '1')
})

test('without the controller, a Job applies each version of the values', { skip }, async () => {
  await release.purge()
  for (const user of ['root', 'shop'])
    await release.plane.kubectl('create', 'secret', 'generic', user, `--from-literal=password=of-${user}`)
  const auth = { enabled: true, existingSecret: 'root', users: { shop: { existingSecret: 'shop', ...own('/shop/') } } }
  const wait = ['--wait', '--wait-for-jobs']
  await release.install(
    ...wait,
    `${single},controller.enabled=false,tls.peer.mode=off`,
    `--set-json=auth=${JSON.stringify(auth)}`,
  )
  await release.upgrade(...wait, 'quotas./shop/.keys=1')
  await using shop = new Client({
    endpoints: await release.endpoint(),
    credentials: { user: 'shop', password: 'of-shop' },
    dialTimeoutMs: 60_000,
  })
  await shop.put('/shop/a', '1')
  await assert.rejects(shop.put('/shop/b', '1'), /quota exceeded/)
})
