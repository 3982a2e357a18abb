/** `doctor` against real members. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { parseCallerId } from '../../support/peer/caller.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { annLogin, enableTestAuth } from '../security/auth-setup.ts'

const destructive = /force-new-cluster|member remove/

test('doctor tells a member that it cannot reach from a member that is down', { skip: fullFormOnly }, async (t) => {
  // A closed port would cost each run the dial timeout.
  const stranger = createServer((_request, response) => response.writeHead(404).end()).listen(0, '127.0.0.1')
  t.after(() => stranger.close())
  await once(stranger, 'listening')
  const { port } = stranger.address() as AddressInfo
  await using cluster = await startCluster({
    members: 3,
    proxied: true,
    args: [`--advertise-client-urls=http://127.0.0.1:${port}`, '--bcrypt-cost=4'],
    // Like a load balancer's address, the URL of the third member leads to another member.
    prepare: (created) => {
      const member = created.member(2)
      member.args = [...member.args, `--advertise-client-urls=${created.member(0).clientUrl}`]
    },
  })
  const first = cluster.member(0)
  const second = cluster.member(1)
  const third = cluster.member(2)
  /** Waits for the expected output. No output before it may give `forbidden` advice. */
  const expect = (
    at: ClusterMember,
    expected: RegExp,
    forbidden: RegExp,
    env: Record<string, string> = {},
  ): Promise<string> => {
    const outputs: string[] = []
    return eventually(`doctor prints ${expected}`, async () => {
      const { stdout, stderr } = await runKeelsonctl([`--endpoints=${at.clientUrl}`, 'doctor'], { env })
      outputs.push(stdout)
      assert.match(stdout + stderr, expected)
      return stdout
    }).finally(() => assert.doesNotMatch(outputs.join(), forbidden))
  }
  const healthy = /^ok +quorum +3 of 3/m

  await t.test('a member reports on the others', async () => {
    const output = await expect(first, healthy, destructive)
    assert.match(output, /^note +members +m2 responds to m1, but cannot be queried from here/m)
  })

  await t.test('a learner reports on the voters', async () => {
    await using client = new Client({ endpoints: [first.clientUrl] })
    const learner = await cluster.newMember(['--initial-cluster-state=existing'])
    const { member } = await eventually('the addition', () => client.cluster.add([learner.peerUrl], { learner: true }))
    await learner.start([`--initial-cluster=${cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`)}`])
    await expect(learner, healthy, destructive)
    await client.cluster.remove(member?.id ?? 0n)
    await cluster.forget(learner)
  })

  await t.test('an isolated member does not speak for the majority', async () => {
    cluster.isolate(third)
    // A request for a report does not name its sender.
    for (const { proxy } of [first, second])
      proxy?.hold('both', (head) => ['', third.idHex].includes(parseCallerId(head)))
    await expect(third, /^CRITICAL +quorum +1 of 3 .* read failed.*\n.*behind a partition/m, destructive, {
      KEELSONCTL_COMMAND_TIMEOUT: '5s',
    })
    cluster.heal()
  })

  await t.test('a user without the root role learns that the leader has lost a member', async () => {
    await cluster.leader()
    await enableTestAuth(first.endpoint)
    await third.kill()
    const login = { KEELSONCTL_USER: `${annLogin.user}:${annLogin.password}` }
    await expect(second, new RegExp(`member remove ${third.idHex}`), /force-new-cluster/, login)
    assert.equal(
      await expect(second, /authentication failed/, destructive, { KEELSONCTL_USER: `${annLogin.user}:wrong` }),
      '',
    )
  })

  await t.test('a lost quorum is reported although it prevents the login', async () => {
    await first.kill()
    await expect(
      second,
      /^CRITICAL +quorum +the login as ann did not complete.*responds, and has no leader/ms,
      destructive,
      {
        KEELSONCTL_USER: `${annLogin.user}:${annLogin.password}`,
        KEELSONCTL_COMMAND_TIMEOUT: '3s',
      },
    )
  })
})

test('doctor compares the hashes of an idle cluster at its compact revision', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ members: 2 })
  const endpoints = `--endpoints=${cluster.endpoints.join()}`
  await runKeelsonctl([endpoints, 'put', 'key', 'old'])
  await runKeelsonctl([endpoints, 'put', 'key', 'new'])
  const restarted = cluster.member(1)
  const { stdout } = await runKeelsonctl([`--endpoints=${restarted.endpoint}`, 'compaction', '--physical', '3'])
  assert.equal(stdout, 'compacted revision 3\n')
  // Only the other member keeps its hash from before the compaction.
  await restarted.stop()
  await restarted.start()
  await eventually('doctor finds equal hashes', async () => {
    const doctor = await runKeelsonctl([endpoints, 'doctor', '--hash'])
    assert.match(doctor.stdout, /^ok +hash +all members have the same data at revision 3$/m)
    return true
  })
})
