/** No ordinary start reads the whole store. */
import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { TestCluster } from '../../support/cluster.ts'
import { flipBit } from '../../support/flip-bit.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import {
  assertKeys,
  deleteAndCompact,
  fill,
  howStarted,
  slowCompaction,
  untilSomeRowsAreCompacted,
} from '../../support/restarts.ts'

test('a start neither counts nor reads the older rows after a stop or a kill, also during a compaction', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await TestCluster.create({ members: 1 })
  const member = await fill(cluster)
  await member.start(slowCompaction)
  assert.equal(howStarted(member), 'neither counted nor read')
  for (const [i, ending] of (['kill', 'stop'] as const).entries()) {
    const left = await deleteAndCompact(member, i + 1)
    await untilSomeRowsAreCompacted(member)
    await member[ending]()
    await member.start(slowCompaction)
    assert.equal(howStarted(member), 'neither counted nor read', ending)
    await assertKeys(member, left)
  }
})

test('a start after a kill counts the rows if a table file has been written to', { skip: fullFormOnly }, async () => {
  await using cluster = await TestCluster.create({ members: 1 })
  const member = await fill(cluster)
  await member.start()
  await member.kill()
  const state = join(member.dataDir, 'member', 'state')
  for (const name of (await readdir(state)).filter((each) => each.endsWith('.sst'))) {
    // The second flip restores the contents.
    for (let i = 0; i < 2; i++) await flipBit(join(state, name))
  }
  await member.start()
  assert.match(String(howStarted(member)), /\.sst has changed/)
})
