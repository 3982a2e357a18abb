/** The image's entry point and health check, without a container engine. test/containers runs them on Docker. */
import assert from 'node:assert/strict'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { projectRoot } from '../../support/installation.ts'
import { builtProgram, KeelsonProcess } from '../../support/keelson-process.ts'
import { container, lacksPidNamespaces } from '../../support/pid-namespace.ts'
import { commandOutput } from '../../support/run-command.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

test('the entry point runs the program that a command names', { skip: lacksPidNamespaces }, async () => {
  const commands = {
    '': 'keelson',
    '--data-dir=/var/lib/etcd': 'keelson --data-dir=/var/lib/etcd',
    'gateway start': 'keelson gateway start',
    'etcd -name a': 'etcd -name a',
    '/usr/local/bin/etcd': 'etcd',
    'etcdctl get etcd': 'etcdctl get etcd',
    '/opt/bitnami/scripts/etcd/entrypoint.sh /opt/bitnami/scripts/etcd/run.sh': 'etcd',
    'echo other': 'other',
  }
  const image = `exec <"$0"; mount -t tmpfs image /opt; mkdir -p /opt/keelson/bin /opt/bin; cd /opt; cat >launch
    for name in keelson etcd etcdctl; do
      printf '#!/bin/sh\\necho %s "$@"' $name >keelson/bin/$name; cp launch bin/$name
    done
    chmod -R +x .; PATH=/opt/bin:$PATH; for command; do keelson $command; done`
  const words = [...container, 'sh', '-ec', image, join(projectRoot, 'deploy/launch'), ...Object.keys(commands)]
  assert.deepEqual((await commandOutput('env', words)).trim().split('\n'), Object.values(commands))
})

test('ETCD_ROOT_PASSWORD protects a new cluster, locks nobody out of an open one, and passes the health check', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async (t) => {
  const options = { dataDir: testDirectory(t), env: { _KEELSON_IMAGE: '1', ETCD_ROOT_PASSWORD: 'example' } }
  await using first = await KeelsonProcess.start(options)
  await first.waitForLine((line) => line['status'] === 'SERVING')
  await using anonymous = new Client({ endpoints: first.endpoint })
  await assert.rejects(anonymous.kv.put('a', '1'), /user name is empty/)
  const check = () => commandOutput(process.execPath, [join(dirname(builtProgram), 'health-check.js')])
  assert.match(await check(), /"health":"true"/)

  await using root = new Client({ endpoints: first.endpoint, credentials: { user: 'root', password: 'example' } })
  await root.kv.put('a', '1')
  await root.auth.disable()
  await first.stop()
  await using second = await KeelsonProcess.start({ ...options, args: ['--quota-backend-bytes=1'] })
  assert.match(second.transcript(), /authentication is disabled.*ETCD_ROOT_PASSWORD/)
  await using client = new Client({ endpoints: second.endpoint })
  assert.equal(await client.get('a'), '1')

  await assert.rejects(client.kv.put('b', '2'), /database space exceeded/)
  await eventually('the alarm fails the check', () => assert.rejects(check()).then(() => true))
})

test("a store keeps the listen address of its first start, with or without Bitnami's variables", {
  skip: fullFormOnly || lacksPidNamespaces,
}, async (t) => {
  async function readAddress(dataDir: string, ...variables: string[]): Promise<unknown> {
    // The default ports need a network namespace.
    const isolated = ['unshare', '-rn', 'sh', '-ec', 'ip link set lo up; exec env "$@"', 'sh', ...variables]
    await using member = KeelsonProcess.spawnCommand([
      ...isolated,
      process.execPath,
      builtProgram,
      `--data-dir=${dataDir}`,
    ])
    const line = await member.waitForLine(({ msg }) => msg === 'now serving client')
    await member.stop()
    return line['address']
  }
  const image = ['_KEELSON_IMAGE=1', 'ALLOW_NONE_AUTHENTICATION=yes']
  for (const [first, expected] of [
    [[], 'http://localhost:2379'],
    [image, 'http://0.0.0.0:2379'],
  ] as const) {
    const dataDir = testDirectory(t)
    assert.deepEqual([await readAddress(dataDir, ...first), await readAddress(dataDir, ...image)], [expected, expected])
  }
})
