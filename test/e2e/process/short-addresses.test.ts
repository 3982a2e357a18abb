/** Command lines whose addresses have no scheme or no host, as Voyager-DB and Mini-etcd write them. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

async function output(...words: string[]): Promise<string> {
  const { status, stdout, stderr } = await runKeelsonctl(words)
  assert.equal(status, 0, stderr)
  return stdout
}

test('members, proxies and keelsonctl take :PORT, and --enable-c-raft alone forms one region', {
  skip: fullFormOnly,
}, async (t) => {
  await using directory = await temporaryDirectory()
  const ports = await freePorts(8)
  const [gatewayPort, proxyPort] = ports.slice(6)
  const names = ['n1', 'n2', 'n3']
  const cluster = names.map((name, i) => `${name}=http://127.0.0.1:${ports[3 + i]}`).join()
  await using n1 = member(0)
  await using n2 = member(1)
  await using n3 = member(2)
  function member(i: number): KeelsonProcess {
    const own = [`--name=${names[i]}`, `--data-dir=${directory.path}/${i}`, `--initial-cluster=${cluster}`]
    const listen = [`--client-listen=:${ports[i]}`, `--peer-listen=:${ports[3 + i]}`]
    return KeelsonProcess.spawnWith([...own, ...listen, '--enable-c-raft'])
  }
  for (const each of [n1, n2, n3]) await each.waitForLine(({ msg }) => msg === 'ready to serve client requests')

  await t.test('keelsonctl', async () => {
    assert.equal(await output(`--endpoints=:${ports[0]}`, 'put', 'foo', 'bar'), 'OK\n')
    assert.equal(await output('--endpoint', `localhost:${ports[1]}`, 'get', 'foo'), 'foo\nbar\n')
  })

  await t.test('the region', async () => {
    assert.match(await output('region', 'list', `--endpoint=http://:${ports[names.length - 1]}`), /^default\b.*\n$/)
    await n1.waitForLine(({ msg }) => msg.includes('keelsonctl region add'))
  })

  await t.test('a gateway in front of a gRPC proxy', async () => {
    const flags = (own?: number, target?: number) => [`--listen-addr=:${own}`, `--endpoints=:${target}`]
    await using _proxy = await KeelsonProcess.startProxy('grpc-proxy', flags(proxyPort, ports[0]))
    await using _gateway = await KeelsonProcess.startProxy('gateway', flags(gatewayPort, proxyPort))
    assert.equal(await output(`--endpoints=:${gatewayPort}`, 'get', 'foo'), 'foo\nbar\n')
  })
})
