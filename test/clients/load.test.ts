/**
 * Load tests with real client libraries: no call may fail, whatever runs concurrently on one connection. Each library
 * uses HTTP/2 differently: bandwidth-probing pings, window sizes, thousands of streams, long lists mixed with short
 * calls.
 *
 * Each test runs for one second. `LOAD_SECONDS=60 node test/run.ts test/clients/load.test.ts` runs each for a minute.
 */

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import type { TestCluster } from '../support/cluster.ts'
import { startCluster } from '../support/cluster.ts'
import { etcdBenchmark, goLoad, nodeLoad, python, pythonLoad, rustLoad } from './prepared.ts'
import { missing, runClient } from './run-client.ts'

const seconds = process.env['LOAD_SECONDS'] ?? '1'

/**
 * Writes time out after five seconds plus two election timeouts. On a slow disk or a busy machine, the default is too
 * short for this load.
 */
const longTimeoutArgs = ['--unsafe-no-fsync', '--heartbeat-interval=500', '--election-timeout=5000']

const clients = [
  { name: 'clientv3 (Go)', program: goLoad, args: [] },
  { name: 'gRPC\u2019s C core, by etcd3 (Python)', program: python, args: [pythonLoad] },
  { name: 'grpc-js (Node)', program: process.execPath, args: [nodeLoad] },
  { name: 'etcd-client on tonic (Rust)', program: rustLoad, args: [] },
]

for (const members of [1, 3]) {
  let cluster: TestCluster | undefined
  after(() => cluster?.[Symbol.asyncDispose]())
  /** The address of a follower, if there is one, so that requests are forwarded to the leader. */
  const address = async (): Promise<string[]> => {
    cluster ??= await startCluster({ members, args: longTimeoutArgs })
    const member = (await cluster.followers())[0] ?? (await cluster.leader())
    return member.endpoint.split(':')
  }
  const where = members === 1 ? 'one member' : 'three members'

  for (const { name, program, args } of clients) {
    test(`${name} under load, ${where}: no call fails`, { skip: missing(program) }, async (t) => {
      const said = await runClient(program, [...args, ...(await address()), seconds])
      assert.match(said, /none failed/)
      t.diagnostic(said.trim())
    })
  }

  test(`etcd\u2019s benchmark, four clients on one connection, ${where}: no put fails`, {
    skip: missing(etcdBenchmark),
  }, async () => {
    const endpoint = (await address()).join(':')
    const load = ['--conns', '1', '--clients', '4', 'put', '--total', `${5_000 * Number(seconds)}`]
    const said = await runClient(etcdBenchmark, ['--endpoints', endpoint, ...load])
    assert.match(said, /Requests\/sec/)
    assert.doesNotMatch(said, /Error distribution/)
  })
}
