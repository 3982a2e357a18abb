/** `--compact-to-fit=if-new` and `revert` next to release 0.7, which neither passes the setting on nor checks a revert. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import { replicaCalls, startReplica } from '../../support/replica.ts'
import { countOriginals, deleteApp, followAdvice, valueBytes } from '../../support/revert-stories.ts'
import { rewrite } from '../../support/rewrite-load.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const release = builtRelease('0.7.0')
const skip = release === undefined && missingRelease('0.7.0')
const full = { skip: fullFormOnly || skip }
const quota = `--quota-backend-bytes=${100 * (valueBytes + 50)}`
const args = ['--compact-to-fit=if-new', '--unsafe-no-fsync', `--max-request-bytes=${4 * valueBytes}`]

async function restart(member: ClusterMember, program: string | undefined, ...flags: string[]): Promise<void> {
  await member.stop()
  member.program = program
  await member.start(flags)
}

async function isActive({ endpoint }: ClusterMember): Promise<boolean> {
  return parseMetricSamples(await scrape(endpoint)).get('keelson_compact_to_fit_enabled_count') === 1
}

function revert({ endpoint }: ClusterMember, revision: number) {
  return runKeelsonctl(['revert', '/app/', `--to-revision=${revision}`, `--endpoints=${endpoint}`])
}

test('if-new stays off in a store that release 0.7 has forced, also through another force', { skip }, async () => {
  await using cluster = await startCluster({ members: 1, args, program: release })
  const member = cluster.member(0)
  await restart(member, release, '--force-new-cluster')
  await restart(member, undefined)
  assert.equal(await isActive(member), false)
  await restart(member, undefined, '--force-new-cluster')
  assert.equal(await isActive(member), false)
})

test(
  'a forced cluster keeps if-new while one member knows of it, and loses it once all have returned to 0.7',
  full,
  async () => {
    await using cluster = await startCluster({ members: 1, args: [...args, quota], program: release })
    const first = cluster.member(0)
    await restart(first, undefined, '--force-new-cluster')
    const second = await cluster.newMember([`--join=${first.peerUrl}`])
    second.program = release
    await second.start()
    assert.deepEqual([await isActive(first), await isActive(second)], [true, false])
    await rewrite([first.client], { keys: 4, valueBytes }, 300)
    await cluster.assertConsistent()
    await restart(second, undefined)
    await eventually('the upgraded member compacts to fit', async () => (await isActive(second)) || undefined)

    for (const member of [first, second]) await restart(member, release)
    await cluster.assertConsistent()
    for (const member of [first, second]) await restart(member, undefined)
    await cluster.assertConsistent()
    assert.deepEqual([await isActive(first), await isActive(second)], [false, false])
  },
)

test('a revert is checked against a member of release 0.7, whichever member it is sent to', full, async (t) => {
  await using cluster = await startCluster({
    members: 2,
    args: [...args, '--election-timeout=5000'],
    prepare: ({ members: [, old = assert.fail()] }) => {
      old.args = [...old.args, quota]
      old.program = release
    },
  })
  const [upgraded, old] = [cluster.member(0), cluster.member(1)]
  assert.match((await revert(old, await deleteApp(old.client, 10))).stdout, /10 changed/)
  const revision = await deleteApp(old.client, 45)
  assert.match((await revert(upgraded, revision)).stderr, /quota of member m2/)
  const { stderr } = await revert(old, revision)
  assert.match(stderr, /quota of member m2, and release 0.7/)
  await followAdvice(stderr, testDirectory(t))
  assert.equal(await countOriginals(old.client), 45)
})

for (const [where, program] of [
  ['this release', undefined],
  ['release 0.7', release],
] as const)
  test(`a revert at a replica of ${where} is checked against a source of release 0.7`, full, async () => {
    await using source = await startCluster({ members: 1, args: [...args, quota], program: release })
    await using replica = await startReplica(source.endpoints, { args: [...args, '--compact-to-fit=never'], program })
    const member = replica.member(0)
    assert.match((await revert(member, await deleteApp(member.client, 10))).stdout, /10 changed/)
    const { stderr } = await revert(member, await deleteApp(member.client, 45))
    assert.match(stderr, /replica's source, .*quota of member m1, and release 0.7/)
  })

for (const [where, program] of [
  ['this release', undefined],
  ['release 0.7', release],
] as const)
  for (const setting of ['if-new', 'never'])
    test(`an upgraded replica learns that its source runs ${where} with ${setting}`, full, async () => {
      await using source = await startCluster({ members: 1, args: [...args, `--compact-to-fit=${setting}`], program })
      await using replica = await startReplica(source.endpoints, { args, program: release })
      const member = replica.member(0)
      await restart(member, undefined)
      await using client = new Client({ endpoints: replica.endpoints })
      // Without its source, a promotion depends on what the replica has learned while it followed.
      const sourceLost = program === undefined && setting === 'if-new'
      if (sourceLost) {
        await eventually('the replica has the mark', async () => {
          const { origin } = await member.client.call(methods.status, { withOrigin: true })
          return origin?.inheritsIfNew || undefined
        })
        await source.member(0).kill()
      }
      const { warnings } = await replicaCalls(client).promote({ ignoreClients: true, sourceLost })
      assert.equal(warnings.join().includes('grow without limit'), setting === 'never')
      assert.equal(await isActive(member), setting === 'if-new')
    })

test(
  'a store that release 0.7 ran with never is not said to stay active, and a force goes by the flag',
  full,
  async (t) => {
    await using cluster = await startCluster({ members: 1, args: ['--compact-to-fit=never'], program: release })
    const member = cluster.member(0)
    await deleteApp(member.client, 2)
    const options = { cwd: testDirectory(t) }
    await runKeelsonctl(['snapshot', 'save', 'old.db', `--endpoints=${member.endpoint}`], options)
    const { stderr } = await runKeelsonctl(['snapshot', 'restore', 'old.db', '--bump-revision=0'], options)
    assert.match(stderr, /does not record whether.*if-new applies.*--compact-to-fit=never/)
    await restart(member, undefined, '--force-new-cluster')
    await restart(member, undefined, '--compact-to-fit=if-new')
    assert.equal(await isActive(member), false)
  },
)
