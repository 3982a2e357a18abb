/** Declared access without Kubernetes: `keelsonctl access`, `--initial-root-password-file` and `--password-file`. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { TestCluster } from '../../support/cluster.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { keelsonctlProgram, runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'

const runAnywhere = isFullForm ? runKeelsonctl : runInProcess
const cheapHashes = '--bcrypt-cost=4'
const patient = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const users = `auth:
  enabled: true
  users:
    root: { passwordFile: root.txt }
    api: { certificate: true, roles: [root] }
    shop:
      passwordEnv: SHOP
      permissions: [{ prefix: /shop/, access: readwrite }]
`

for (const server of ['Keelson', 'etcd']) {
  test(`access apply, diff and export on ${server}`, {
    skip: server === 'etcd' && (fullFormOnly || etcdMissing()),
  }, async (t) => {
    const cwd = testDirectory(t)
    await using member = await (server === 'etcd'
      ? EtcdProcess.start(cwd, [cheapHashes])
      : KeelsonProcess.start({ dataDir: join(cwd, 'data'), args: [cheapHashes] }))
    const run = (password: string, ...words: string[]) =>
      runAnywhere([`--endpoints=${member.endpoint}`, `--user=root:${password}`, 'access', ...words], {
        cwd,
        env: { SHOP: 'pw' },
      })
    writeFileSync(join(cwd, 'access.yaml'), users + (server === 'etcd' ? '' : 'quotas:\n  /shop/: { keys: 5 }\n'))
    const early = await run('none', 'apply', 'access.yaml')
    assert.deepEqual([early.status, /access.yaml: Line 4, .*root.txt/.test(early.stderr)], [3, true], early.stderr)
    writeFileSync(join(cwd, 'root.txt'), 'first\r\n')
    assert.match((await run('none', 'apply', 'access.yaml')).stdout, /^add user api.*\nenable authentication\n$/s)

    await using shop = new Client({
      ...patient,
      endpoints: member.endpoint,
      credentials: { user: 'shop', password: 'pw' },
    })
    await shop.put('/shop/a', 'kept')
    await assert.rejects(shop.get('/other'), /permission denied/)
    const before = await shop.auth.status()
    assert.equal((await run('first', 'apply', 'access.yaml')).stdout, 'Nothing differs\n')
    writeFileSync(join(cwd, 'exported.yaml'), (await run('first', 'export')).stdout)
    assert.deepEqual(await run('first', 'diff', 'exported.yaml'), {
      status: 0,
      stdout: 'Nothing differs\n',
      stderr: '',
    })
    assert.deepEqual(await shop.auth.status(), before)

    writeFileSync(join(cwd, 'root.txt'), 'second')
    writeFileSync(join(cwd, 'access.yaml'), users.slice(0, users.indexOf('    shop:')))
    const diff = await run('first', 'diff', 'access.yaml')
    assert.deepEqual([diff.status, diff.stdout], [1, 'change user root: set the password\n'])
    assert.match(diff.stderr, /user shop is no longer declared. Pass --prune/)
    assert.match((await run('first', 'apply', '--prune', 'access.yaml')).stdout, /^remove user shop\n/)
    await using root = new Client({
      ...patient,
      endpoints: member.endpoint,
      credentials: { user: 'root', password: 'second' },
    })
    assert.deepEqual([await root.auth.users(), await root.get('/shop/a')], [['api', 'root'], 'kept'])
    if (server === 'Keelson') await checkRemovedWatchers(member.endpoint, root, cwd)
  })
}

/** Adopts three users who are watching. Then one is no longer declared, one is absent, and one loses an unrelated role. */
async function checkRemovedWatchers(endpoints: string, root: Client, cwd: string): Promise<void> {
  const apply = async (declared: object): Promise<string> => {
    const readerOf = (key: string) => ({ permissions: [{ key, access: 'read' }] })
    const auth = { users: declared, roles: { orders: readerOf('order'), other: readerOf('other') } }
    writeFileSync(join(cwd, 'team.json'), JSON.stringify({ owner: 'team', auth }))
    const words = [`--endpoints=${endpoints}`, '--user=root:second', 'access', 'apply', '--prune', 'team.json']
    return (await runKeelsonctl(words, { cwd })).stdout
  }
  const names = ['dropped', 'absent', 'narrowed']
  for (const name of names) await root.auth.addUser(name, 'pw')
  await apply(Object.fromEntries(names.map((name) => [name, { roles: ['orders', 'other'] }])))
  const clients = names.map((user) => new Client({ ...patient, endpoints, credentials: { user, password: 'pw' } }))
  try {
    const watches = clients.map((client) => client.watch('order', { startRevision: 1 })[Symbol.asyncIterator]())
    await root.put('order', 'before')
    await Promise.all(watches.map((watch) => watch.next()))
    const outcomes = watches.map((watch) =>
      watch.next().then(
        () => 'event',
        ({ message }: Error) => message,
      ),
    )
    const output = await apply({ absent: { absent: true }, narrowed: { roles: ['orders'] } })
    assert.match(output, /remove user absent\nrelease user dropped: revoke role orders; .*it stays/)
    await root.put('order', 'after')
    assert.match((await Promise.all(outcomes)).join(), /permission denied,.*permission denied,event$/)
  } finally {
    await Promise.all(clients.map((client) => client.close()))
  }
}

test('a new cluster opens no client port before authentication is on, and its archiver follows a rotation', async (t) => {
  const folder = testDirectory(t)
  const file = join(folder, 'password')
  await using cluster = await TestCluster.create({
    members: isFullForm ? 3 : 2,
    args: [cheapHashes, `--initial-root-password-file=${file}`],
  })
  const started = cluster.startAll()
  const endpoints = cluster.members.map(({ clientPort }) => `127.0.0.1:${clientPort}`)
  const isWaiting = ({ msg }: { msg: string }): boolean => msg === 'serving no clients until authentication is enabled'
  await eventually(
    'all members wait',
    () => cluster.members.every(({ process }) => process?.lines.some(isWaiting)) || undefined,
  )
  for (const endpoint of endpoints) await assert.rejects(fetch(`http://${endpoint}/version`), /fetch failed/)
  writeFileSync(file, 'first\n')
  await started
  await using anonymous = new Client({ ...patient, endpoints })
  for (const endpoint of endpoints)
    await assert.rejects(anonymous.get('a', { endpoint, serializable: true }), /user name is empty/)

  const login = [
    `--endpoints=${endpoints}`,
    '--dial-timeout=60s',
    '--user=root',
    '--password=outdated',
    `--password-file=${file}`,
  ]
  await using archiver = new LoggedProcess([
    process.execPath,
    keelsonctlProgram,
    ...login,
    'archive',
    'run',
    `--to=${folder}/archive`,
    '--every=1s',
  ])
  const credentials = { user: 'root', password: 'first' }
  await using root = new Client({ ...patient, endpoints, credentials })
  const archive = async (key: string): Promise<void> => {
    await root.put(key, 'value')
    await eventually(`${key} is archived`, async () => {
      assert.equal(archiver.exit, undefined)
      return (await runAnywhere(['archive', 'log', `${folder}/archive`])).stdout.includes(key) || undefined
    })
  }
  await eventually(
    'the first base',
    async () => (await runAnywhere(['archive', 'verify', `${folder}/archive`])).status === 0 || undefined,
  )
  await archive('before')
  await root.auth.changePassword('root', 'second')
  credentials.password = 'second'
  // An open watch needs no new login, so make the archiver connect again while its file is outdated.
  for (const member of cluster.members) await member.stop()
  await cluster.startAll()
  await archiver.waitForLine((line) => /authentication failed/.test(JSON.stringify(line)))
  writeFileSync(file, 'second\n')
  await archive('after')
})

test('a cluster that has been written to keeps serving without authentication', { skip: fullFormOnly }, async (t) => {
  const dataDir = testDirectory(t)
  for (const args of [[], [`--initial-root-password-file=${dataDir}/missing`]]) {
    await using member = await KeelsonProcess.start({ dataDir, args })
    await using client = new Client({ ...patient, endpoints: member.endpoint })
    assert.equal((await client.put('a', 'b')).header.revision, 2 + args.length)
  }
})
