/** Which member `snapshot save` calls, and what it does if that member may be outdated. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { TestServer } from '../../../src/testing/index.ts'
import { startCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

function save(name: string, endpoints: readonly string[], { keep = 0, waitFor = '60s' } = {}) {
  const words = ['snapshot', 'save', name, `--endpoints=${endpoints}`, `--keep=${keep}`]
  return runKeelsonctl(words, { env: { KEELSONCTL_COMMAND_TIMEOUT: waitFor } })
}

/** How long the command waits for a member that cannot confirm. */
const waitFor = '2s'

test('a member that is cut off is passed over, and its own snapshot deletes nothing', async (t) => {
  await using server = await TestServer.start({ members: 3 })
  const [cutOff = '', ...others] = server.endpoints
  const directory = testDirectory(t)
  const file = join(testDirectory(t), 'etcd.db')
  const pattern = join(directory, '{time}.db')
  const first = '20200101T000000Z.db'
  assert.equal((await save(join(directory, first), [cutOff])).stderr, '')
  await server.client({ endpoints: cutOff }).put('early', '1')
  server.partition(0)
  await server.leader()
  await server.client({ endpoints: others }).put('order', 'acknowledged')

  assert.equal((await save(file, server.endpoints)).stderr, '')
  assert.ok(readFileSync(file).includes('acknowledged'))

  const outdated = await save(pattern, [cutOff], { keep: 1, waitFor })
  assert.match(outdated.stderr, /may lack acknowledged writes.*no older snapshot was deleted/s)
  assert.notEqual(outdated.status, 0)
  const second = '20200102T000000Z.db'
  renameSync(join(directory, readdirSync(directory).sort()[1] ?? ''), join(directory, second))
  const repeated = await save(pattern, [cutOff], { keep: 1, waitFor })
  assert.match(repeated.stderr, /20200102T000000Z.db already has its revision 2/)
  assert.notEqual(repeated.status, 0)
  assert.deepEqual(readdirSync(directory).sort(), [first, second])

  // Without a quorum, the newest data is rescued.
  server.partition(1)
  const rescue = await save(file, server.endpoints, { waitFor })
  assert.equal(rescue.status, 0, rescue.stderr)
  assert.match(rescue.stderr, /^Warning: .* may lack acknowledged writes\n$/)
  assert.ok(readFileSync(file).includes('acknowledged'))
})

test('root rescues the newest data with a password, and no other user logs in without a quorum', async (t) => {
  await using server = await TestServer.start({ members: 3 })
  const { auth } = server.client()
  for (const user of ['root', 'alice']) await auth.addUser(user, 'password')
  await auth.grantRole('root', 'root')
  await auth.enable()
  const [cutOff = '', ...others] = server.endpoints
  const credentials = { user: 'root', password: 'password' }
  await server.client({ endpoints: cutOff, credentials }).get('order')
  server.partition(0)
  await server.leader()
  await server.client({ endpoints: others, credentials }).put('order', 'acknowledged')
  server.partition(1)

  const file = join(testDirectory(t), 'etcd.db')
  const words = ['snapshot', 'save', file, `--endpoints=${server.endpoints}`, '--user=root:password']
  const rescue = await runKeelsonctl(words, { env: { KEELSONCTL_COMMAND_TIMEOUT: waitFor } })
  assert.equal(rescue.status, 0, rescue.stderr)
  assert.ok(readFileSync(file).includes('acknowledged'))
  const logIn = (name: string, password: string) =>
    server.client({ endpoints: cutOff }).call(AuthService.methods.authenticate, { name, password, forRescue: true })
  await assert.rejects(logIn('root', 'wrong'), /authentication failed/)
  await assert.rejects(logIn('alice', 'password'), /permission denied/)
})

test('a list with two clusters is rejected', { skip: fullFormOnly }, async (t) => {
  await using one = await TestServer.start()
  await using other = await TestServer.start()
  const directory = testDirectory(t)
  assert.match((await save(join(directory, 'x.db'), [one.endpoint, other.endpoint])).stderr, /different clusters/)
  assert.deepEqual(readdirSync(directory), [])
})

test('a learner counts as up to date while it reaches a quorum', { skip: fullFormOnly }, async (t) => {
  await using cluster = await startCluster({ members: 1 })
  const voter = cluster.member(0)
  const learner = await cluster.newMember()
  await using client = new Client({ endpoints: voter.endpoint, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  await client.cluster.add([learner.peerUrl], { learner: true })
  const peers = [voter, learner].map(({ name, peerUrl }) => `${name}=${peerUrl}`)
  await learner.start([`--initial-cluster=${peers}`, '--initial-cluster-state=existing'])
  const pattern = join(testDirectory(t), '{time}.db')
  const current = await save(pattern, [learner.endpoint], { keep: 1 })
  assert.deepEqual([current.status, current.stderr], [0, ''])
  await voter.kill()
  assert.match((await save(pattern, [learner.endpoint], { waitFor })).stderr, /may lack acknowledged writes/)
})
