/** Release 0.5 ignores the origin record, but must keep it, and restore the backups that carry it. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { addLearner, assertCaughtUp } from '../../support/large-store.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import { commandOutput } from '../../support/run-command.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const release = builtRelease('0.5.0')
const skip = fullFormOnly || (release === undefined && missingRelease('0.5.0'))

async function restart(member: ClusterMember, program: string | undefined): Promise<void> {
  await member.stop()
  member.program = program
  await member.start()
}

const readOrigin = async ({ client }: ClusterMember) => (await client.call(methods.status, { withOrigin: true })).origin

test('a cluster keeps one origin and prunes its backups through an upgrade, a return to 0.5 and another upgrade', {
  skip,
}, async (t) => {
  const target = testDirectory(t)
  const oldCtl = join(dirname(release ?? ''), 'keelsonctl.js')
  await using cluster = await startCluster({ members: 1, program: release })
  const leader = cluster.member(0)
  const learner = await addLearner(cluster)
  learner.program = release
  await learner.start()
  async function backUpWith(ctl: string): Promise<void> {
    await leader.client.put('key', 'value')
    await assertCaughtUp(learner, leader)
    const save = ['snapshot', 'save', `${target}/{time}.db`, '--keep=1', `--endpoints=${leader.running.endpoint}`]
    const told = await commandOutput(process.execPath, [ctl, ...save])
    assert.equal(readdirSync(target).length, 1, told)
  }
  const agree = () =>
    eventually('the members have one origin', async () => {
      const origin = await readOrigin(leader)
      assert.deepEqual(await readOrigin(learner), origin)
      return origin
    })

  await backUpWith(oldCtl)
  await restart(leader, undefined)
  const { id, kind } = (await readOrigin(leader)) ?? assert.fail()
  assert.equal(kind, 'adopted')
  await backUpWith(keelsonctlProgram)
  await restart(learner, undefined)
  assert.equal((await agree()).id, id)
  const restore = ['snapshot', 'restore', join(target, ...readdirSync(target)), `--data-dir=${testDirectory(t)}`]
  await commandOutput(process.execPath, [oldCtl, ...restore])

  await restart(leader, release)
  await backUpWith(oldCtl)
  await restart(learner, undefined)
  assert.equal(await readOrigin(leader), undefined)
  await restart(leader, undefined)
  assert.equal((await agree()).id, id)
  await backUpWith(keelsonctlProgram)
})
