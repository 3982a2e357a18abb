/** `keelson gateway`: clients use one address to reach any available member. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestClient } from '../../support/client.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { assertStartFails, KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

test('the gateway forwards calls despite a dead endpoint, and finds a member that returns', async () => {
  await using data = await temporaryDirectory()
  const [port = 0, dead = 0] = await freePorts(2)
  const endpoints = `--endpoints=127.0.0.1:${dead},http://127.0.0.1:${port}`
  await using gateway = await KeelsonProcess.startProxy('gateway', [endpoints, '--retry-delay=1h'])
  const start = (): Promise<KeelsonProcess> => KeelsonProcess.start({ dataDir: data.path, port })
  {
    await using _member = await start()
    using client = new TestClient(gateway.endpoint)
    await client.put('k', 'v')
    assert.equal((await fetch(`http://${gateway.endpoint}/health`)).status, 200)
  }
  await assert.rejects(fetch(`http://${gateway.endpoint}/health`))
  await using _again = await start()
  using client = new TestClient(gateway.endpoint)
  assert.equal(String(await client.get('k')), 'v')
  assert.deepEqual(await gateway.stop(), { code: 0, signal: null })
})

test('a gateway that would forward to itself is rejected', async () => {
  const [port = 0] = await freePorts(1)
  const own = [`--listen-addr=127.0.0.1:${port}`, `--endpoints=localhost:${port}`]
  await assertStartFails(KeelsonProcess.startProxy('gateway', own), /should not resolve to the gateway listen addr/)
})

test('a gateway starts and serves while the name of one endpoint does not resolve', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  await using member = await KeelsonProcess.start({ dataDir: data.path })
  // An empty label makes the lookup fail without a DNS query.
  await using gateway = await KeelsonProcess.startProxy('gateway', [
    '--listen-addr=127.0.0.1:0',
    `--endpoints=gone..invalid:2379,${member.endpoint}`,
  ])
  assert.equal((await fetch(`http://${gateway.endpoint}/version`)).status, 200)
})
