import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolver } from '../../../platform/io/dns/lookup.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { isDeliberateCopy } from './running-cluster.ts'

const anywhere = 'http://0.0.0.0:2380'

for (const [advertised, listened, isCopy] of [
  ['http://localhost:2380', anywhere, false],
  ['http://m1.test:2380', anywhere, false],
  ['https://M1.test:2380', anywhere, false],
  ['http://10.0.0.1:2380', anywhere, false],
  ['http://10.0.0.2:2380', 'http://10.0.0.1:2380', false],
  ['unix:///run/m1', anywhere, false],
  ['http://10.0.0.2:2380', anywhere, true],
  ['http://unknown.test:2380', anywhere, true],
  ['http://m1.test:12380', 'http://10.0.0.1:12380', true],
] as const) {
  test(`a process that advertises ${advertised} and listens on ${listened} is ${isCopy ? 'a copy' : 'the member'}`, async (t) => {
    t.mock.method(resolver, 'addressesToDial', async (host: string) => {
      if (host === 'unknown.test') throw new Error('no such host')
      return ['10.0.0.1']
    })
    const own = { advertisePeerUrls: [advertised], listenPeerUrls: [listened] }
    assert.equal(await isDeliberateCopy(own, ['http://m1.test:2380', 'unix:///run/m1'], silentLogger), isCopy)
  })
}
