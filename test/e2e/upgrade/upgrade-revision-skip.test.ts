/** The skip of revisions next to release 0.8, whose restore and `--force-new-cluster` skip nothing by default. */
import assert from 'node:assert/strict'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { defaultRevisionBump as billion } from '../../../src/state/mvcc/types/revision-bump.ts'
import { startCluster, TestCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import { restoreFlags } from '../../support/restore.ts'
import { commandOutput } from '../../support/run-command.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const release = builtRelease('0.8.0')
const skip = release === undefined && missingRelease('0.8.0')
const oldCtl = join(dirname(release ?? ''), 'keelsonctl.js')
const run = (program: string, ...args: string[]) => commandOutput(process.execPath, [program, ...args])

test('release 0.8 continues from the skip of a forced member, and reads its history', { skip }, async () => {
  await using cluster = await startCluster({ members: 2, program: release })
  const survivor = cluster.member(0)
  for (const value of ['old', 'new']) await survivor.client.put('key', value)
  await Promise.all(cluster.members.map((member) => member.kill()))
  survivor.program = undefined
  await survivor.start(['--force-new-cluster'])
  await survivor.kill()
  survivor.program = release
  await survivor.start(['--force-new-cluster'])
  assert.equal((await survivor.client.put('other', '')).header?.revision, 4 + billion)
  const history = `--from-snapshot=${survivor.dataDir}/member/before-skip.3.snap`
  await run(oldCtl, `--endpoints=${survivor.endpoint}`, 'revert', 'key', history, '--to-revision=2', '--other-cluster')
  assert.equal(String(await survivor.client.get('key')), 'old')
})

test('members that release 0.8 has restored or runs are compared by their skip', {
  skip: skip || fullFormOnly,
}, async (t) => {
  const file = join(testDirectory(t), 'backup.db')
  await using old = await startCluster({ members: 1, program: release })
  await old.member(0).client.put('key', 'value')
  await run(oldCtl, `--endpoints=${old.member(0).endpoint}`, 'snapshot', 'save', file)
  const plain = [oldCtl, 'snapshot', 'restore', file] as const
  const bumped = [...plain, `--bump-revision=${billion}`, '--mark-compacted'] as const
  const current = [keelsonctlProgram, 'snapshot', 'restore', file] as const
  // A member of release 0.8 makes no such check. The comparison of histories stops it before it serves.
  for (const [restores, programs, exitCode] of [
    [[current, bumped, plain], [undefined, release, undefined], 3],
    [[plain, plain, current], [release, undefined, undefined], 3],
    [[current, current, plain], [undefined, undefined, release], 7],
  ] as const) {
    await using cluster = await TestCluster.create({})
    for (const [i, [program, ...args]] of restores.entries()) {
      cluster.member(i).program = programs[i]
      await run(program, ...args, ...restoreFlags(cluster, cluster.member(i)))
    }
    await Promise.all([cluster.member(0).start(), cluster.member(1).start()])
    await cluster.member(0).client.put('key', 'later')
    const odd = cluster.member(2).spawn()
    assert.equal((await odd.ended()).code, exitCode)
    assert.doesNotMatch(odd.transcript(), /ready to serve client requests/)
    await cluster.member(1).client.put('key', 'last')
  }
})
