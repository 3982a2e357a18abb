/**
 * Prometheus scrapes the members, and evaluates the queries of etcd's dashboard and alerts.
 */

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { methods, StreamReader } from '../support/client.ts'
import type { ClusterMember } from '../support/cluster.ts'
import { startCluster } from '../support/cluster.ts'
import { ConsumerProcess, killLeader } from '../support/consumer-process.ts'
import { installations } from '../support/external-programs.ts'
import { freePorts } from '../support/free-port.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { dashboardQueries } from './dashboard-queries.ts'

const { prometheus } = installations

/** The value of each series in the result of an instant query. */
async function evaluate(port: number, query: string): Promise<number[]> {
  const response = await fetch(`http://127.0.0.1:${port}/api/v1/query?${new URLSearchParams({ query })}`)
  const text = await response.text()
  assert.ok(response.ok, `${query}: ${text}`)
  const { data } = JSON.parse(text) as { data: { result: { value: [time: number, value: string] }[] } }
  return data.result.map(({ value }) => Number(value[1]))
}

/** Opens a watch stream and a lease stream, which stay open until the member stops. */
async function openStreams({ client }: ClusterMember): Promise<void> {
  const watch = client.stream(methods.watch)
  watch.write({ requestUnion: { case: 'createRequest', value: { key: 'key' } } })
  const keepAlive = client.stream(methods.leaseKeepAlive)
  keepAlive.write({ id: (await client.call(methods.leaseGrant, { ttl: 600 })).id })
  await Promise.all([new StreamReader(watch).next(), new StreamReader(keepAlive).next()])
}

test("etcd's dashboard and alerts have data after the leader is killed", prometheus.testOptions, async () => {
  // As in etcd, the histogram of RPC latency needs this flag.
  await using cluster = await startCluster({ args: ['--metrics=extensive'] })
  await using directory = await temporaryDirectory()
  const [port = 0] = await freePorts(1)
  const job = { job_name: 'etcd', scrape_interval: '2s', static_configs: [{ targets: cluster.endpoints }] }
  // JSON is valid YAML.
  await writeFile(join(directory.path, 'prometheus.yml'), JSON.stringify({ scrape_configs: [job] }))
  const args = [`--web.listen-address=127.0.0.1:${port}`]
  await using server = new ConsumerProcess(prometheus.program('prometheus'), args, { cwd: directory.path })
  const reaches = (query: string, expected: number) =>
    server.until(`${query} is ${expected}`, async () => (await evaluate(port, query))[0] === expected)
  await reaches('sum(etcd_server_has_leader)', 3)

  await killLeader(cluster)
  const survivor = await cluster.leader()
  await openStreams(survivor)
  await reaches('count(up == 0)', 1)
  await reaches('sum(etcd_server_has_leader)', 2)
  await reaches('sum(etcd_server_is_leader)', 1)

  for (const { name, query, mayBeZero = false } of dashboardQueries) {
    await server.until(`"${name}" has data: ${query}`, async () => {
      await survivor.client.put('key', 'value')
      return (await evaluate(port, query)).some((value) => value > 0 || (mayBeZero && value === 0))
    })
  }
})
