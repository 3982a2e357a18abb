import assert from 'node:assert/strict'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

const program = previousProgram()
const skip = program === undefined && missingRelease(previousRelease.version)

test('keelsonctl reads the data directory of a crashed member of the previous release', { skip }, async () => {
  await using cluster = await startCluster({ members: 1, program })
  const member = cluster.member(0)
  await member.client.put('in a table', 'value')
  await member.client.call(methods.defragment, {})
  await member.client.put('in the log', 'value')
  const { hash } = await member.client.call(methods.hashKv, {})
  await member.kill()
  const { stdout, stderr } = await runKeelsonctl(['snapshot', 'hashkv', member.dataDir])
  assert.equal(stdout, `${hash}, 3, -1\n`, stderr)
})
