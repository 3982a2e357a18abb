import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

test('keelsonctl takes names for members, and stays useful once the quorum is lost', {
  skip: fullFormOnly,
}, async (t) => {
  await using cluster = await startCluster({ members: 2 })
  const leader = await cluster.leader()
  const [survivor = assert.fail()] = await cluster.followers()
  const ctl = (...words: string[]) => runKeelsonctl([`--endpoints=${cluster.endpoints.join()}`, ...words])

  await t.test('a name selects the member to update, and the new leader', async () => {
    const updated = await ctl('member', 'update', leader.name, `--peer-urls=${leader.peerUrl}`)
    assert.match(updated.stdout, new RegExp(`^Member +${leader.idHex} updated`), updated.stderr)
    const moved = await ctl('move-leader', survivor.name)
    assert.equal(moved.stdout, `Leadership transferred from ${leader.idHex} to ${survivor.idHex}\n`)
  })

  for (const words of ['user add root:hunter2', 'auth enable']) assert.equal((await ctl(...words.split(' '))).status, 0)
  await leader.kill()
  const flags = [`--endpoints=${survivor.endpoint}`, '--user=root:hunter2']
  const impatient = (...words: string[]) =>
    runKeelsonctl([...flags, ...words], { env: { KEELSONCTL_COMMAND_TIMEOUT: '2s' } })
  const [read, removal, status] = await Promise.all([
    impatient('get', 'k'),
    impatient('member', 'remove', leader.name),
    impatient('endpoint', 'status', '-w', 'json'),
  ])

  await t.test(
    'a timeout names the likely cause and doctor, with the connection flags and without the password',
    () => {
      for (const { stderr } of [read, removal]) {
        const [error, cause, next] = stderr.split('\n')
        assert.match(error ?? '', /^Error: (context deadline exceeded|etcdserver: )/)
        assert.match(cause ?? '', /^Likely cause: .*(quorum|majority)/)
        assert.equal(next, `To check the cluster, run: keelsonctl doctor --endpoints=${survivor.endpoint} --user=root`)
      }
    },
  )

  await t.test('root still gets the status of the survivor', () => {
    assert.equal(status.status, 0, status.stderr)
    assert.match(status.stdout, new RegExp(`"member_id":${survivor.id},.*"raftIndex":`))
  })
})
