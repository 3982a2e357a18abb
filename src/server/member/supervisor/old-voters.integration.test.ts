import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startHosts } from '../../../../test/support/host-cluster.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { recordServedRelease } from '../start/old-release.ts'

/** Like a member of 0.8, this one leaves the field `release` out of its `/version`. */
const oldRelease = { release: undefined as unknown as string }

test('a member waits for a voter that tells no release, unless it has served on this release before', async () => {
  await using cluster = await startHosts(['a', 'b', 'old'])
  const { a, b, old } = cluster
  await old.stop()
  await old.start({ config: oldRelease })

  await recordServedRelease(realFiles, a.path(), silentLogger)
  await a.stop()
  await a.start()

  await b.stop()
  const starting = b.start()
  await b.logs('this upgrade would skip a release')
  assert.doesNotMatch(a.log, /would skip a release/)
  await old.stop()
  await starting
})
