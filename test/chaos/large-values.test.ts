import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestCluster } from '../support/cluster.ts'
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
