/** `--compact-to-fit=if-new` in the stores of release 0.7, which did not record the setting. */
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
import { deleteApp, valueBytes } from '../../support/revert-stories.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const release = builtRelease('0.7.0')
const skip = release === undefined && missingRelease('0.7.0')
const full = { skip: fullFormOnly || skip }
const args = ['--compact-to-fit=if-new', '--unsafe-no-fsync', `--max-request-bytes=${4 * valueBytes}`]

async function restart(member: ClusterMember, program: string | undefined, ...flags: string[]): Promise<void> {
  await member.stop()
  member.program = program
  await member.start(flags)
}

async function isActive({ endpoint }: ClusterMember): Promise<boolean> {
  return parseMetricSamples(await scrape(endpoint)).get('keelson_compact_to_fit_enabled_count') === 1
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

for (const setting of ['if-new', 'never'])
  test(`an upgraded replica learns that its source runs with ${setting}`, full, async () => {
    await using source = await startCluster({ members: 1, args: [...args, `--compact-to-fit=${setting}`] })
    await using replica = await startReplica(source.endpoints, { args, program: release })
    const member = replica.member(0)
    await restart(member, undefined)
    await using client = new Client({ endpoints: replica.endpoints })
    // Without its source, a promotion depends on what the replica has learned while it followed.
    const sourceLost = setting === 'if-new'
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
