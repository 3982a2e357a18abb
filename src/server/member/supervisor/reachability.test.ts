import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Reachability } from './reachability.ts'

for (const { name, own, listed, isConnected = false, dials = false, advises = false } of [
  { name: 'dials a missing peer that has moved too', own: 'new', listed: 'new', dials: true, advises: true },
  { name: 'names the remedy if its flag lacks the new URL of the peer', own: 'new', listed: 'old', advises: true },
  { name: 'ignores the flag for a connected peer', own: 'new', listed: 'new', isConnected: true },
  { name: 'ignores the flag', own: 'old', listed: 'new' },
]) {
  test(`a member at its ${own} address ${name}`, () => {
    const suggested = new Set<string>()
    const advice: unknown[] = []
    const reachability = new Reachability({
      memberId: 1n,
      logger: { warn: (_msg, fields) => void advice.push(fields?.['advice']) },
      advertisedUrls: [`http://${own}-a:2380`],
      registeredUrls: () => ['http://old-a:2380'],
      initialCluster: [{ name: 'b', peerUrls: [`http://${listed}-b:2380`] }],
      peers: () => [{ id: 2n, name: 'b', peerUrls: ['http://old-b:2380'] }],
      isConnected: () => isConnected,
      suggest: (id, urls) => void suggested.add(`${id}=${urls}`),
      isOneWay: () => false,
      announce: () => undefined,
    })
    for (let i = 0; i < 20; i++) reachability.check()
    assert.deepEqual([...suggested], dials ? ['2=http://new-b:2380'] : [])
    assert.equal(advice.join().includes('--initial-cluster'), advises)
  })
}

for (const { registered, advertised = registered, advisesUpdate } of [
  { registered: 'a.db.test', advisesUpdate: false },
  { registered: 'a.db.test', advertised: 'b.db.test', advisesUpdate: true },
  { registered: '192.0.2.1', advisesUpdate: true },
]) {
  const outcome = advisesUpdate ? 'advises' : 'does not advise'
  test(`an unreachable member at ${advertised}, registered as ${registered}, ${outcome} \`member update\``, () => {
    const advice: unknown[] = []
    const reachability = new Reachability({
      memberId: 1n,
      logger: { warn: (_msg, fields) => void advice.push(fields?.['advice']) },
      advertisedUrls: [`http://${advertised}:2380`],
      registeredUrls: () => [`http://${registered}:2380`],
      initialCluster: [],
      peers: () => [],
      isConnected: () => true,
      suggest: () => undefined,
      isOneWay: () => true,
      announce: () => undefined,
    })
    for (let i = 0; i < 20; i++) reachability.check()
    assert.equal(advice.length, 1)
    assert.equal(advice.join().includes('member update'), advisesUpdate)
  })
}
