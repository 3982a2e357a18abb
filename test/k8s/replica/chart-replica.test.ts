/**
 * Runs every Kubernetes command of the migration guide against a real etcd with mutual TLS and authentication, and scales the release
 * while it follows. The test replaces only etcd's URLs, and adds the two values that the guide prescribes for authentication.
 */
import assert from 'node:assert/strict'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { Client } from '../../../src/client/index.ts'
import { replaceFile, TestCa, writePair } from '../../support/certificates.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { at, root } from '../../support/kubernetes/chart.ts'
import { apiPollMs, skipLong } from '../../support/kubernetes/control-plane.ts'
import { guideSections } from '../../support/kubernetes/guide-commands.ts'
import { pluginEnvironment } from '../../support/kubernetes/kubectl-plugin.ts'
import { commandOutput } from '../../support/run-command.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'

const skip = skipLong || (etcdMissing() ?? false)
const release = new ChartRelease(skip)
const credentials = { user: 'root', password: 'password-of-the-source' }
const options = { credentials, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const limitMs = 240_000

/** The address at which pods reach this machine, which follows the API server's address (see plane/README.md). */
async function findHostAddress(): Promise<string> {
  const serviceIp = at<string>(await release.plane.json('service', 'kubernetes'), 'spec', 'clusterIP')
  const [a, b, c] = serviceIp.split('.').map(Number)
  return `${a}.${b}.${(c ?? 0) - 32}.2`
}

/** The guide's commands for Kubernetes, without those for servers, which are in the same steps. */
function listGuideCommands(): string[] {
  const steps = guideSections('migration.md').get('Move a running cluster') ?? assert.fail('no such section')
  return steps.flatMap((step) => ('command' in step && /^(kubectl|helm) /.test(step.command) ? [step.command] : []))
}

test('a release follows etcd while it is scaled, and is then promoted', { skip }, async () => {
  const { plane } = release
  await using data = await temporaryDirectory()
  const host = await findHostAddress()
  const url = `https://${host}:${(await freePorts(1))[0]}`
  const ca = new TestCa('etcd')
  const caFile = await replaceFile(`${data.path}/ca.crt`, ca.cert)
  const server = await writePair(data.path, 'server', ca.issue({ cn: 'etcd', hosts: [host] }))
  const { cert, key } = ca.issue({ cn: 'replica' })
  await using etcd = await EtcdProcess.start(data.path, [
    ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`, '--bcrypt-cost=4'],
    ...[`--cert-file=${server.cert}`, `--key-file=${server.key}`, `--trusted-ca-file=${caFile}`],
  ])
  const tls = { ca: Buffer.from(ca.cert), cert: Buffer.from(cert), key: Buffer.from(key) }
  await using source = new Client({ ...options, endpoints: url, tls })
  await source.auth.addUser(credentials.user, credentials.password)
  await source.auth.grantRole('root', 'root')
  await source.auth.enable()
  await source.kv.put('base', 'yes')

  await replaceFile(`${data.path}/tls.crt`, cert)
  await replaceFile(`${data.path}/tls.key`, key)
  await replaceFile(`${data.path}/password`, credentials.password)
  symlinkSync(join(root, 'helm'), join(data.path, 'helm'))
  const env = pluginEnvironment(data.path, plane.kubeconfig)
  const shell = (command: string) => commandOutput('bash', ['-c', command], { cwd: data.path, env, limitMs })
  const settled = (voters: number) =>
    eventually(
      `${voters} voters, synced`,
      async () => {
        await pause(apiPollMs)
        const set = await plane.json('--namespace=keelson', 'statefulset', 'keelson')
        const summary = at<string>(set, 'metadata', 'annotations', 'keelson/membership')
        assert.match(summary, RegExp(`^${voters}/${voters} voters, leader .*, synced$`))
        return true
      },
      limitMs,
    )

  const [namespace = '', secret = '', install = '', verify = '', ...rest] = listGuideCommands()
  await shell(namespace)
  await shell(secret)
  await shell('kubectl -n keelson create secret generic login --from-literal=username=root --from-file=password')
  const withoutTls = install.replace(/--set tls\.client\S+/, '')
  await assert.rejects(shell(withoutTls), /requireCertificate=true.*follow\.allowAnonymous=true/)
  const notes = await shell(
    `${install.replace('https://etcd-1:2379,https://etcd-2:2379', url)} --set follow.authSecret=login,auth.existingSecret=login`,
  )
  assert.match(notes, /kubectl keelson .* replica promote/)
  assert.match(await shell(verify), /^Phase: +following$.*^Hashes: +equal/ms)
  const service = await plane.json('--namespace=keelson', 'service', 'keelson')
  const issued = await plane.json('--namespace=keelson', 'secret', 'keelson-client-tls')
  const read = (name: string) => Buffer.from(at<string>(issued, 'data', name), 'base64')
  await using replica = new Client({
    ...options,
    endpoints: `${at(service, 'spec', 'clusterIP')}:2379`,
    tls: { cert: read('tls.crt'), key: read('tls.key'), insecureSkipVerify: true },
  })
  assert.equal(await eventually('the base is served', () => replica.get('base')), 'yes')
  assert.ok(
    !(await shell('kubectl -n keelson logs keelson-0')).includes(credentials.password),
    'the password is logged',
  )

  for (const replicas of [5, 3]) {
    await shell(`kubectl -n keelson scale statefulset keelson --replicas=${replicas}`)
    await source.kv.put('at-source', `${replicas}`)
    await settled(replicas)
    await eventually('a write through the replica', () => replica.kv.put('at-replica', `${replicas}`))
    assert.deepEqual([await replica.get('at-source'), await source.get('at-replica')], [`${replicas}`, `${replicas}`])
  }

  const [promote = '', forget = '', upgrade = '', rollout = '', ...more] = rest
  assert.deepEqual(more, [])
  // On a busy machine, the replica can lag too far for the first attempt.
  await eventually('the promotion', () => shell(promote), limitMs)
  await assert.rejects(source.kv.put('late', 'no'), /corrupt/)
  await replica.kv.put('promoted', 'yes')

  await etcd.kill()
  assert.match(await shell(forget), /does not contact any other cluster/)
  await shell(upgrade)
  await shell(rollout)
  assert.doesNotMatch(await shell('kubectl -n keelson get pods -o jsonpath={..args}'), /--follow=/)
  assert.equal(await eventually('a read after the rollout', () => replica.get('promoted')), 'yes')
  await assert.rejects(
    release.upgrade('--namespace=keelson', `follow.endpoints={${url}}`),
    /only a new cluster can start to follow/,
  )
})
