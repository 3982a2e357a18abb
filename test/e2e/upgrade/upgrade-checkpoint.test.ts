/** The index checkpoint, its journal and the run record, on the way to release 0.6 and back. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { checkpointFileName } from '../../../src/storage/engine/checkpoint-file.ts'
import { TestCluster } from '../../support/cluster.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import {
  assertKeys,
  deleteAndCompact,
  fill,
  howStarted,
  slowCompaction,
  untilSomeRowsAreCompacted,
} from '../../support/restarts.ts'

const olderProgram = builtRelease('0.6.0')

test('release 0.6 opens the directory, and nothing stale is trusted after it has run', {
  skip: olderProgram === undefined && missingRelease('0.6.0'),
}, async () => {
  await using cluster = await TestCluster.create({ members: 1, program: olderProgram })
  const member = await fill(cluster)
  const switchTo = async (program: string | undefined, flags: readonly string[] = []): Promise<unknown> => {
    member.program = program
    await member.start(flags)
    return howStarted(member)
  }
  assert.equal(await switchTo(undefined), 'neither counted nor read')
  await member.stop()
  for (const [i, ending] of (isFullForm ? (['kill', 'stop'] as const) : (['kill'] as const)).entries()) {
    await switchTo(undefined, slowCompaction)
    let left = await deleteAndCompact(member, 2 * i + 1)
    await untilSomeRowsAreCompacted(member)
    await member[ending]()

    assert.equal(await switchTo(olderProgram), 'another version of this program wrote it')
    await assertKeys(member, left)
    left = await deleteAndCompact(member, 2 * i + 2, true)
    await member[ending]()
    assert.equal(existsSync(join(member.dataDir, 'member', 'state', checkpointFileName)), ending === 'stop')

    await switchTo(undefined)
    await assertKeys(member, left)
    await member.stop()
  }
})

test('a run record from before release 0.6 ran does not spare a start the count', {
  skip: fullFormOnly || (olderProgram === undefined && missingRelease('0.6.0')),
}, async () => {
  await using cluster = await TestCluster.create({ members: 1 })
  const member = await fill(cluster)
  await member.start()
  await member.kill()
  member.program = olderProgram
  await member.start()
  await member.stop()
  await member.start()
  await member.kill()
  member.program = undefined
  await member.start()
  assert.equal(howStarted(member), 'CURRENT has changed')
})
