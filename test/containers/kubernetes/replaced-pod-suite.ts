/** A deleted member's pod comes back with a new address, while cluster DNS still has the old one. */
import assert from 'node:assert/strict'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createConnection } from 'node:net'
import { eventually } from '../../support/eventually.ts'
import { untilPasses } from '../kit/commands.ts'
import { connect, type Release, releaseTest, smallValues } from '../kit/release.ts'

/** CoreDNS serves this hosts file in preference to the cluster's records. */
const dnsOverrides = '/etc/kubernetes/dns-overrides'

async function addressOf(release: Release, pod: string): Promise<string> {
  return (await release.kubectl('get', 'pod', pod, '--output=jsonpath={.status.podIP}')) || assert.fail('no address')
}

releaseTest('a replaced pod serves while DNS has its old address', 'replaced', async (release, t) => {
  await release.install(smallValues)
  const pod = 'keelson-1'
  const name = `${pod}.keelson-peers.${release.namespace}.svc.cluster.local`
  const old = await addressOf(release, pod)
  // A cache expires, so a test with one would have to measure time. This record stays outdated until the test ends.
  writeFileSync(dnsOverrides, `${old} ${name}\n${old} outdated.cluster.local\n`)
  t.after(() => writeFileSync(dnsOverrides, ''))
  await untilPasses('CoreDNS has read the file', () => lookup('outdated.cluster.local'))

  await release.kubectl('delete', 'pod', pod)
  const address = await untilPasses('the new pod has an address', () => addressOf(release, pod))
  assert.notEqual(address, old)

  // The Service sends clients to every ready pod, so the first connection must succeed.
  await eventually('/readyz succeeds', async () => (await fetch(`http://${address}:2381/readyz`)).ok || undefined)
  const socket = createConnection(2379, address)
  await once(socket, 'connect')
  socket.destroy()

  await using client = connect(`${address}:2379`)
  await eventually('the new pod accepts a write', () => client.kv.put('after', 'the replacement'))
  assert.equal(await client.get('after'), 'the replacement')
  assert.equal((await lookup(name)).address, old)
  assert.doesNotMatch(await release.kubectl('logs', pod), /member update/)
  await release.assertNoRestarts()
})
