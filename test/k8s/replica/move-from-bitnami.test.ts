/** Runs the migration guide's commands on a release that embeds real etcd in the layout of Bitnami's chart. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { at, root, writeParentChart } from '../../support/kubernetes/chart.ts'
import { ControlPlane, programsFolder, skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { etcdImage } from '../../support/kubernetes/images.ts'
import { migrationExamples } from '../../support/migration-guide.ts'
import { commandOutput } from '../../support/run-command.ts'
import { SteadyWrites } from '../../support/steady-writes.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const section = {
  enabled: true,
  prefix: '/shop',
  auth: { rbac: { create: true } },
  controller: { replicas: 1 },
  minReadySeconds: 1,
}

test("a release moves from Bitnami's layout with its keys, revisions and users", { skip }, async (t) => {
  const cwd = testDirectory(t)
  await using plane = await ControlPlane.up(programsFolder(), { etcd: etcdImage })
  const before = writeParentChart(join(cwd, 'before'), section, join(root, 'test/k8s/bitnami-layout'))
  const after = writeParentChart(join(cwd, 'shop'), section)
  await plane.helm('install', 'shop', before, '--wait')
  const password = atob(at(await plane.json('secret', 'shop-etcd'), 'data', 'etcd-root-password'))
  const connect = async (service: string, login: object = { credentials: { user: 'root', password } }) => {
    const endpoints = `${at(await plane.json('service', service), 'spec', 'clusterIP')}:2379`
    return new Client({ endpoints, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000, ...login })
  }
  await using etcd = await connect('shop-etcd')
  await etcd.auth.addUser('root', password)
  await etcd.auth.grantRole('root', 'root')
  await etcd.auth.enable()
  await etcd.kv.put('/shop/before', 'yes')

  const [keep = '', follow = '', promote = '', finish = ''] = migrationExamples('migration-bitnami.md', 'Steps')
  const env = { PATH: `${programsFolder()}:${process.env['PATH']}`, KUBECONFIG: plane.kubeconfig, HOME: cwd }
  const variables = keep.match(/^ *\w+=.*\n/gm)?.join('')
  const run = (step: string) => commandOutput('bash', ['-ec', `${variables}${step}`], { cwd, env })

  const swap = ['upgrade', 'shop', after, '--set=etcd.auth.rbac.create=false']
  await assert.rejects(plane.helm(...swap), /shop-etcd runs Bitnami's etcd, and cannot be converted in place/)
  await assert.rejects(run(follow), /shop-etcd would be left behind/)
  await run(keep)
  await assert.rejects(plane.helm(...swap, '--set=etcd.fullnameOverride=other'), /shop-etcd would be left behind/)
  const sameLabels = ['--set=etcd.fullnameOverride=other', '--set=etcd.follow.endpoints={http://shop-etcd:2379}']
  await assert.rejects(plane.helm(...swap, ...sameLabels), /same labels .* set nameOverride=keelson/)
  await run(follow)
  assert.equal(atob(at(await plane.json('secret', 'shop-keelson'), 'data', 'etcd-root-password')), password)
  await etcd.kv.put('/shop/during', 'yes')
  const { kvs } = await etcd.kv.get('/shop/', { prefix: true })

  await using keelson = await connect('shop-keelson')
  await using writes = new SteadyWrites({ writers: 2, gapMs: 200, write: (id) => keelson.kv.put(`load/${id}`, '') })
  // On a busy machine, the replica can lag too far for the first attempt.
  await writes.assertUndisturbedBy(() => eventually('the promotion', () => run(promote)))
  await writes.stop()
  await run(finish)
  await plane.kubectl('rollout', 'status', 'statefulset/shop-keelson')

  assert.equal(await plane.kubectl('get', 'pods', '--selector=app.kubernetes.io/name=etcd', '--output=name'), '')
  assert.deepEqual((await keelson.kv.get('/shop/', { prefix: true })).kvs, kvs)
  assert.equal((await keelson.kv.get('load/', { prefix: true })).count, writes.acknowledged.flat().length)
  await using anonymous = await connect('shop-keelson', {})
  await assert.rejects(anonymous.get('/shop/before'), /user name is empty/)
})
