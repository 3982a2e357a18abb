/** Who may join a cluster that has authentication enabled. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { startReplica } from '../../support/replica.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { enableTestAuth, rootLogin } from './auth-setup.ts'

const args = ['--bcrypt-cost=4']
const login = `${rootLogin.user}:${rootLogin.password}`

function waitForPromotion(joiner: KeelsonProcess): Promise<unknown> {
  return joiner.waitForLine(({ msg }) => msg === 'promoted to a voter')
}

/** Starts a joiner twice with the same words, and runs the command that it prints in between. */
async function assertJoinsOnlyOnceAdded({ endpoint }: ClusterMember, words: readonly string[]): Promise<void> {
  await using refused = KeelsonProcess.spawnWith(words)
  assert.equal((await refused.ended()).code, 2)
  await using root = new Client({ endpoints: [endpoint], credentials: rootLogin, requestTimeoutMs: 60_000 })
  assert.equal((await root.cluster.list()).members.length, 1)
  const [, command = ''] = /keelsonctl (member add joiner --learner --peer-urls=[^"]+)/.exec(refused.transcript()) ?? []
  assert.notEqual(command, '', refused.transcript())
  const { status, stderr } = await runKeelsonctl([`--endpoints=${endpoint}`, `--user=${login}`, ...command.split(' ')])
  assert.equal(status, 0, stderr)
  await using joiner = KeelsonProcess.spawnWith(words)
  await waitForPromotion(joiner)
}

async function joinFlags({ peerUrl }: ClusterMember, dataDir: string): Promise<string[]> {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`)
  return [
    '--name=joiner',
    `--data-dir=${dataDir}`,
    `--client-listen=${client}`,
    `--peer-listen=${peer}`,
    `--join=${peerUrl}`,
  ]
}

test('without a certificate or a secret, only a member that root has added joins', async (t) => {
  await using cluster = await startCluster({ members: 1, args })
  await enableTestAuth(cluster.member(0).endpoint)
  await assertJoinsOnlyOnceAdded(cluster.member(0), await joinFlags(cluster.member(0), testDirectory(t)))
})

test('the same holds for a join flag that names a client address', { skip: fullFormOnly }, async (t) => {
  await using cluster = await startCluster({ members: 1, args })
  const { endpoint } = cluster.member(0)
  await enableTestAuth(endpoint)
  const [client, peer] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`)
  const flags = ['-id=joiner', `-haddr=${client}`, `-raddr=${peer}`, `-join=${endpoint}`]
  await assertJoinsOnlyOnceAdded(cluster.member(0), ['vault', ...flags, testDirectory(t)])
})

test('the same holds on a standby', { skip: fullFormOnly }, async (t) => {
  await using source = await startCluster({ members: 1, args })
  await enableTestAuth(source.member(0).endpoint)
  const asRoot = `--follow-user=${login}`
  await using standby = await startReplica([source.member(0).clientUrl], { args: [...args, asRoot] })
  await assertJoinsOnlyOnceAdded(standby.member(0), [...(await joinFlags(standby.member(0), testDirectory(t))), asRoot])
})

test('a shared secret proves a joiner', { skip: fullFormOnly }, async (t) => {
  const secret = await replaceFile(join(testDirectory(t), 'secret'), 'the secret of this cluster')
  await using cluster = await startCluster({ members: 1, args: [...args, `--lifecycle-secret-file=${secret}`] })
  await enableTestAuth(cluster.member(0).endpoint)
  await waitForPromotion((await cluster.newMember([`--join=${cluster.member(0).peerUrl}`])).spawn())
})

test('a peer certificate proves a joiner', async (t) => {
  const directory = testDirectory(t)
  const issuer = new TestCa('peers')
  const ca = await replaceFile(join(directory, 'ca.pem'), issuer.cert)
  const pair = await writePair(directory, 'member', issuer.issue({ hosts: ['127.0.0.1'] }))
  const password = await replaceFile(join(directory, 'password'), rootLogin.password)
  const withAuth = [...args, `--initial-root-password-file=${password}`]
  await using cluster = await startCluster({ members: 1, tls: { ca, ...pair }, args: withAuth })
  await waitForPromotion((await cluster.newMember([`--join=${cluster.member(0).peerUrl}`])).spawn())
})
