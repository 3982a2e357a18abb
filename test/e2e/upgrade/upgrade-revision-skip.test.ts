/** The floor of a recovery's revisions next to the previous release, which skips only a billion. */
import assert from 'node:assert/strict'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { defaultRevisionBump as billion } from '../../../src/state/mvcc/types/revision-bump.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster, TestCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { assertRecoveredAt } from '../../support/recovery-revision.ts'
import { missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'
import { restoreFlags } from '../../support/restore.ts'
import { commandOutput } from '../../support/run-command.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const release = previousProgram()
const skip = release === undefined && missingRelease(previousRelease.version)
const oldCtl = join(dirname(release ?? ''), 'keelsonctl.js')
const run = (program: string, ...args: string[]) => commandOutput(process.execPath, [program, ...args])

async function readRevision({ client }: ClusterMember): Promise<number> {
  return (await client.call(methods.range, { key: 'any' })).header?.revision ?? assert.fail()
}

test('the previous release and the floor of revisions', { skip }, async (t) => {
  const file = join(testDirectory(t), 'backup.db')
  const restoreAll = (cluster: TestCluster) =>
    Promise.all(
      cluster.members.map((member) =>
        run(keelsonctlProgram, 'snapshot', 'restore', file, ...restoreFlags(cluster, member)),
      ),
    )

  await t.test('it continues from the skip of a forced member, and reads its history', async () => {
    await using cluster = await startCluster({ members: 2, program: release })
    const survivor = cluster.member(0)
    for (const value of ['old', 'new']) await survivor.client.put('key', value)
    await run(oldCtl, `--endpoints=${survivor.endpoint}`, 'snapshot', 'save', file)
    await Promise.all(cluster.members.map((member) => member.kill()))
    const sinceMs = Date.now()
    survivor.program = undefined
    await survivor.start(['--force-new-cluster'])
    await survivor.kill()
    survivor.program = release
    await survivor.start(['--force-new-cluster'])
    assertRecoveredAt(await readRevision(survivor), { from: 3, sinceMs })
    const history = `--from-snapshot=${survivor.dataDir}/member/before-skip.3.snap`
    const at = `--endpoints=${survivor.endpoint}`
    await run(oldCtl, at, 'revert', 'key', history, '--to-revision=2', '--other-cluster')
    assert.equal(String(await survivor.client.get('key')), 'old')
  })

  await t.test(
    "it applies the skip of a restored cluster's log, after a kill and as a late member",
    {
      skip: fullFormOnly,
    },
    async () => {
      await using cluster = await TestCluster.create({})
      const [first = assert.fail(), second = assert.fail(), late = assert.fail()] = cluster.members
      await restoreAll(cluster)
      const sinceMs = Date.now()
      await Promise.all([first.start(), second.start()])
      const revision = await readRevision(first)
      assertRecoveredAt(revision, { from: 3, sinceMs })
      await second.kill()
      for (const member of [second, late]) member.program = release
      await Promise.all([second.start(), late.start()])
      assert.equal((await late.client.put('key', 'later')).header?.revision, revision + 1)
      await cluster.assertConsistent()
    },
  )

  await t.test(
    'a restored cluster that it has served does not skip at an upgrade, or for a late member',
    {
      skip: fullFormOnly,
    },
    async () => {
      await using cluster = await TestCluster.create({})
      const [first = assert.fail(), second = assert.fail(), late = assert.fail()] = cluster.members
      await restoreAll(cluster)
      for (const member of [first, second]) member.program = release
      await Promise.all([first.start(), second.start()])
      await Promise.all([first.kill(), second.kill()])
      first.program = undefined
      await Promise.all([first.start(), late.start()])
      assert.equal(await readRevision(late), 3 + billion)
    },
  )
})
