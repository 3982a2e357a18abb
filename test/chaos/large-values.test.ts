import assert from 'node:assert/strict'
import { test } from 'node:test'
import { methods, TestClient } from '../support/client.ts'
import { startCluster, TestCluster } from '../support/cluster.ts'
import { pollUntil } from '../support/eventually.ts'
import { TcpProxy } from '../support/peer/proxy.ts'
import { SeededEntropy } from '../support/simulated/entropy.ts'
import { LargeRegister } from '../support/workloads/large-register.ts'
import { seed } from './short-form.ts'

const lastRevision = 50
/** Each member holds all, some or none of the register in its cache. */
const cacheSizes = ['64MiB', '512KiB', '1KiB']

test('streamed values are linearizable and reach watchers whole, despite compactions at their own revisions', async (t) => {
  await using cluster = await TestCluster.create({ members: cacheSizes.length })
  await Promise.all(cacheSizes.map((size, i) => cluster.member(i).start([`--value-cache-bytes=${size}`])))
  await cluster.leader()
  const register = new LargeRegister(new SeededEntropy(seed))
  const watching = cluster.members.flatMap((member) =>
    [false, true].map(async (fragment) => {
      using connection = member.connect()
      await register.watch(connection, lastRevision, fragment)
    }),
  )
  const calling = cluster.members.map(async ({ client }, i) => {
    while (register.revision < lastRevision) await register.call(i, client)
  })
  await Promise.all([...watching, ...calling])
  t.diagnostic(`seed ${seed}: ${JSON.stringify(register.counts)}`)
  assert.equal(register.problem(), undefined)
  for (const [name, count] of Object.entries(register.counts)) assert.ok(count > 0, `the run has no ${name}`)
  await cluster.assertConsistent()
})

test("a watcher that stalls within a message gets its previous values after a compaction at the message's revision", async (t) => {
  await using cluster = await startCluster({ members: 1 })
  const { client, clientUrl } = cluster.member(0)
  const { hostname, port } = new URL(clientUrl)
  const proxy = await TcpProxy.start({ host: hostname, port: Number(port) })
  t.after(() => proxy.close())
  using connection = new TestClient(`127.0.0.1:${proxy.port}`)
  const register = new LargeRegister(new SeededEntropy(seed))
  const stallAndCompact = async (): Promise<void> => {
    for (const value of ['first', 'second']) await register.write(client, value)
    await pollUntil('the watcher has caught up', () => register.counts.eventsWithPrevious > 0, { intervalMs: 10 })
    let receivedBytes = 0
    const hasBegun = (): boolean => receivedBytes > 1000
    proxy.intercept = (chunk, { direction, deliver }) => {
      if (direction === 'toClient') receivedBytes += chunk.length
      // Without window updates, the member can send only the start of the message.
      if (hasBegun()) proxy.hold('toTarget')
      deliver(chunk)
    }
    await register.write(client, 'third')
    await pollUntil('the message has begun', hasBegun, { intervalMs: 10 })
    await client.call(methods.compact, { revision: register.revision, physical: true })
    proxy.intercept = (chunk, { deliver }) => deliver(chunk)
    proxy.restore()
  }
  await Promise.all([register.watch(connection, 4, false), stallAndCompact()])
})
