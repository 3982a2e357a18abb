/** The Clients service on a real cluster, and the `keelsonctl` commands that use it. One member runs the grpc-js host. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AuthorKind, Client, compare, op } from '../../../src/client/index.ts'
import { Code } from '../../../src/rules/errors.ts'
import { TestCluster } from '../../support/cluster.ts'
import { ConsoleApiClient } from '../../support/console-api-client.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { scrape } from '../../support/metrics-session.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { annLogin, enableTestAuth, rootLogin } from '../security/auth-setup.ts'

test('clients and authors', async (t) => {
  await using cluster = await TestCluster.create({ args: ['--bcrypt-cost=4'] })
  const first = cluster.member(0)
  const second = cluster.member(1)
  const third = cluster.member(2)
  second.args = [...second.args, '--grpc-host=grpc-js']
  const metricsEndpoint = `127.0.0.1:${await freePorts(1)}`
  third.args = [...third.args, `--listen-metrics-urls=http://${metricsEndpoint}`]
  await cluster.startAll()

  await t.test('the log of the start has no stream or vote, names the peers, and has no decimal ID', async () => {
    const { running } = first
    await running.waitForLine((line) => line.msg === 'peer became active' && line['remote-peer-name'] === second.name)
    const { lines } = running
    const find = (message: string) => lines.find(({ msg }) => msg === message)
    assert.equal(find('starting an etcd server')?.['bcrypt-cost'], 4)
    assert.equal(find('starting an etcd server')?.['max-txn-ops'], undefined)
    assert.deepEqual(
      String(find('switched to configuration')?.['voters-names']).split(' ').sort(),
      cluster.members.map(({ name }) => name),
    )
    assert.doesNotMatch(running.transcript(), /established TCP streaming|counted a vote/)
    for (const { idHex } of cluster.members) assert.ok(!running.transcript().includes(String(BigInt(`0x${idHex}`))))
  })

  await enableTestAuth(first.endpoint)
  const connect = (endpoint: string, credentials: typeof annLogin): Client =>
    new Client({ endpoints: [endpoint], credentials, requestTimeoutMs: 60_000 })
  await using root = connect(first.endpoint, rootLogin)
  await using annOnSecond = connect(second.endpoint, annLogin)
  await using annOnThird = connect(third.endpoint, annLogin)
  const ctl = (user: string, ...args: string[]) =>
    runKeelsonctl([`--endpoints=${first.endpoint}`, `--user=${user}`, ...args])
  /** A busy machine may delay a member's response beyond the time limit. */
  const fromAll = <T extends { missingMembers: readonly unknown[] }>(ask: () => Promise<T>): Promise<T> =>
    eventually('all members respond', async () => {
      const response = await ask()
      return response.missingMembers.length === 0 ? response : undefined
    })
  const findAnn = async () => (await fromAll(() => root.clients.list())).clients.find(({ id }) => id === 'user:ann')
  const authorOf = async (revision: number) => (await fromAll(() => root.clients.authors([revision]))).authors[0]

  await t.test('a client is summed over the members that it uses', async () => {
    const watches = [annOnSecond.watch('ann/a'), annOnThird.watch('ann/a'), annOnThird.watch('ann/b')]
    const watching = watches.map((watch) => watch[Symbol.asyncIterator]().next())
    const ann = await eventually("ann's traffic is listed", async () => {
      for (const client of [annOnSecond, annOnThird]) {
        await Promise.all([1, 2, 3].map((i) => client.put(`ann/jobs/${i}`, 'x'.repeat(10_000))))
        await client.get('ann/config/a')
      }
      const found = await findAnn()
      const isRead = found?.reads?.prefixes.some(({ prefix }) => prefix === 'ann/config/')
      return found?.watchers === 3 && isRead && (found.writes?.bytes ?? 0) > 60_000 ? found : undefined
    })
    assert.deepEqual(
      [ann.user, ann.addresses, ann.members, ann.connections, ann.writes?.prefixes[0]?.prefix],
      ['ann', ['127.0.0.1'], [second.name, third.name], 2, 'ann/jobs/'],
    )
    assert.equal(ann.userAgents.length, 1)
    await eventually("the third member's metrics show ann", async () => {
      await annOnThird.put('ann/jobs/1', 'x')
      const metrics = await scrape(metricsEndpoint)
      assert.match(metrics, /^keelson_top_client_connections_count\{client="user:ann"\} 1$/m)
      assert.match(metrics, /^keelson_top_client_watchers_count\{client="user:ann"\} 2$/m)
      for (const name of ['requests_count', 'traffic_bytes', 'wait_seconds'])
        assert.match(
          metrics,
          new RegExp(`^keelson_top_client_${name}\\{client="user:ann",kind="write"\\} [0.]*[1-9]`, 'm'),
        )
      return true
    })
    await root.quotas.set('ann/', { keys: 1000 })
    await eventually('the metrics port names the quota', async () =>
      (await scrape(metricsEndpoint)).includes('keelson_quota_limit_keys_count{prefix="ann/"} 1000'),
    )
    const withoutLogin = await scrape(third.endpoint)
    assert.doesNotMatch(withoutLogin, /\bann\b/)
    assert.match(withoutLogin, /^keelson_quota_limit_keys_count\{prefix="#1"\} 1000$/m)
    assert.match(withoutLogin, /^keelson_quota_used_keys_count\{prefix="#1"\} [1-9]/m)
    await root.quotas.remove('ann/')
    for (const watch of watches) watch.close()
    await Promise.all(watching)
    await eventually('the watchers are gone', async () => ((await findAnn())?.watchers === 0 ? true : undefined))
    assert.match(
      (await ctl('root:rootpw', 'clients')).stdout,
      /^CLIENT +CONNS +WATCHERS.*\nuser:root .*\n {2}addresses: +127\.0\.0\.1\n/s,
    )
  })

  await t.test('a revision has the author who changed keys, whichever member is asked', async () => {
    const put = (await annOnSecond.put('ann/k', 'v')).header.revision
    // These responses have the same revision, but change nothing.
    await root.delete('ann/missing')
    await root.kv.txn({ compare: [compare.version('ann/k', '=', 9)], success: [op.put('ann/k', 'w')] })
    await root.leases.revoke((await root.leases.grant(600)).id)
    const { kind, client, address, member } = (await authorOf(put)) ?? {}
    assert.deepEqual([kind, client, address, member], [AuthorKind.CLIENT, 'user:ann', '127.0.0.1', second.name])
    assert.equal((await authorOf(put + 1))?.kind, AuthorKind.UNKNOWN)

    const { id } = await root.leases.grant(600)
    await annOnThird.put('ann/k', 'leased', { leaseId: id })
    await root.leases.revoke(id)
    assert.equal((await authorOf(put + 2))?.client, 'user:root')
  })

  await t.test('history shows authors and lease expiries, to administrators only', async () => {
    await eventually('a key is attached to a short lease', async () =>
      annOnThird.put('ann/short', 'v', { leaseId: (await annOnThird.leases.grant(1)).id }),
    )
    await eventually('history shows the expiry', async () => {
      const { stdout } = await ctl('root:rootpw', 'history', '--authors', 'ann/short')
      assert.match(stdout, /^\d+\t\S+\tDELETE\t\tlease expired\n\d+\t\S+\tPUT\tv\tby user:ann from 127\.0\.0\.1\n/)
      return true
    })
    assert.match((await ctl('root:rootpw', 'history', '-w', 'json', 'ann/short')).stdout, /"client":"user:ann"/)
    assert.match((await ctl('ann:annpw', 'history', '--authors', 'ann/short')).stdout, /\tDELETE\n.*\tPUT\tv\n/)
    assert.match(
      (await ctl('root:rootpw', 'history', '--prefix', '--deletes', 'ann/')).stdout,
      /\tDELETE\tann\/short\tlease expired\n.*\tDELETE\tann\/k\tby user:root /s,
    )
    await assert.rejects(annOnThird.clients.authors([2]), { code: Code.PermissionDenied })
  })

  await t.test(
    'a disconnected client reconnects, and a blocked client is rejected until the block is lifted',
    async () => {
      await fromAll(() => root.clients.disconnect('user:ann'))
      assert.equal((await findAnn())?.connections ?? 0, 0)
      for (const ann of [annOnSecond, annOnThird]) await eventually('ann has reconnected', () => ann.kv.get('ann/k'))
      await fromAll(() => root.clients.disconnect('user:ann', { blockSeconds: 3600 }))
      for (const ann of [annOnSecond, annOnThird]) await assert.rejects(ann.kv.get('ann/k'), /has blocked this client/)
      await eventually('ann is listed beyond the limit, with rejected requests', async () => {
        await assert.rejects(annOnSecond.kv.get('ann/k'))
        await root.put('other', 'x'.repeat(1_000_000))
        const [, ann] = (await root.clients.list({ limit: 1 })).clients
        return ann?.id === 'user:ann' && ann.blockedSeconds > 0 && ann.rejectedRequests > 0 ? true : undefined
      })
      await root.put('other', 'clients are served')
      assert.match(
        (await ctl('root:rootpw', 'clients', 'disconnect', 'user:ann')).stdout,
        /^Closed \d+ connections? of user:ann\./,
      )
      for (const ann of [annOnSecond, annOnThird])
        await eventually('ann is served again', async () => {
          await root.clients.disconnect('user:ann')
          return ann.kv.get('ann/k')
        })
    },
  )

  await t.test('an administrator who blocks their own id can lift the block', async () => {
    await root.clients.disconnect('user:root', { blockSeconds: 3600 })
    await assert.rejects(root.kv.get('k'), /has blocked this client/)
    await fromAll(() => root.clients.disconnect('user:root'))
    await root.kv.get('k')
  })

  await t.test('root can log in from a blocked address to lift the block, and other users cannot', async () => {
    await root.clients.disconnect('address:127.0.0.1', { blockSeconds: 3600 })
    assert.match((await ctl('ann:annpw', 'get', 'ann/k')).stderr, /has blocked this client/)
    await ConsoleApiClient.open(first.endpoint, rootLogin)
    assert.match((await ctl('root:rootpw', 'clients', 'disconnect', 'address:127.0.0.1')).stdout, /is not blocked/)
    await fromAll(() => root.clients.disconnect('address:127.0.0.1'))
  })

  await t.test('invalid requests are rejected by value', async () => {
    await assert.rejects(root.clients.disconnect('ann'), /"ann" is not a client ID/)
    await assert.rejects(root.clients.disconnect('user:ann', { blockSeconds: 86_401 }), /is 86401: use at most 86400/)
    await assert.rejects(root.clients.list({ limit: 1001 }), /limit is 1001/)
    await assert.rejects(root.clients.authors(new Array(1001).fill(2)), /revisions is 1001/)
    assert.match((await ctl('root:rootpw', 'clients', '--block=1m')).stderr, /--block needs a client/)
  })

  await t.test('a member that is down is named, and the authors of its writes are unknown', async () => {
    const { revision } = (await annOnThird.put('ann/last', 'v')).header
    await root.get('ann/last')
    await third.kill()
    const { authors, missingMembers } = await root.clients.authors([revision])
    assert.equal(authors[0]?.kind, AuthorKind.UNKNOWN)
    assert.ok(missingMembers.some(({ name }) => name === third.name))
    await eventually('the other members have a leader', () => root.get('ann/last'))
    const { stdout, stderr } = await ctl('root:rootpw', 'history', '--authors', 'ann/last')
    assert.match(stdout, /\tauthor no longer known\n$/)
    assert.match(stderr, new RegExp(`member ${third.name} did not respond`))
  })
})
