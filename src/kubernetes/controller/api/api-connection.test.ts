import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { ca, toPem } from '../../../../test/support/issue-certificate.ts'
import {
  clusterCaPem,
  FakeApiServer,
  privateHost,
  proxyLogin,
  startProxy,
} from '../../../../test/support/kubernetes/fake-api-server.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { ApiConnection } from './api-connection.ts'

/** Lists the pods twice. */
async function countPods(t: TestContext, cluster: object): Promise<number> {
  const kubeconfig = join(testDirectory(t), 'config')
  const config = {
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
    clusters: [{ name: 'c', cluster: { 'certificate-authority-data': btoa(clusterCaPem), ...cluster } }],
    users: [{ name: 'u', user: { token: 'sesame' } }],
  }
  writeFileSync(kubeconfig, JSON.stringify(config))
  const connection = new ApiConnection({
    kubeconfig,
    namespace: 'shop',
    clock: new SimulatedClock(),
    onError: () => {},
  })
  t.after(() => connection.close())
  await connection.call('listPods', {})
  return (await connection.call<{ items: unknown[] }>('listPods', {})).items.length
}

test('an intermediate CA is a trust anchor, and another CA or name is rejected before the token is sent', async (t) => {
  const api = await FakeApiServer.start(t, 0)
  const server = `https://127.0.0.1:${api.port}`
  const otherCa = { server, 'certificate-authority-data': btoa(toPem([ca()])) }
  await assert.rejects(countPods(t, otherCa), /signed by unknown authority/)
  await assert.rejects(countPods(t, { server, 'tls-server-name': 'other.invalid' }), /not other.invalid/)
  assert.equal(api.requests.length, 0)
  assert.equal(await countPods(t, { server }), 3)
  assert.equal(await countPods(t, { ...otherCa, 'insecure-skip-tls-verify': true }), 3)
})

for (const scheme of ['http', 'socks5'] as const) {
  test(`calls share one connection through a proxy, and verify the server's name (${scheme})`, async (t) => {
    const api = await FakeApiServer.start(t, 0)
    const proxy = { 'proxy-url': `${scheme}://${proxyLogin}@127.0.0.1:${await startProxy(t, scheme, api.port)}` }
    await assert.rejects(countPods(t, { ...proxy, server: 'https://other.invalid' }), /not other.invalid/)
    assert.equal(await countPods(t, { ...proxy, server: `https://${privateHost}` }), 3)
    assert.equal(new Set(api.requests.map(({ socket }) => socket)).size, 1)
    assert.equal(await countPods(t, { ...proxy, server: `https://127.0.0.1:${api.port}` }), 3)
  })
}
