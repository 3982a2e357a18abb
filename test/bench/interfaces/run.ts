/** Compares the CPU time of workloads on one member of Keelson and of etcd. It counts all threads, until the server is idle again. */
import { resolve } from 'node:path'
import { TestClient } from '../../support/client.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'
import { ProcessCpuTime, untilIdle } from '../cpu-time.ts'
import { formatDecimal, formatInteger, median, ratioCells, ratioTitles, Table } from '../figures.ts'
import type { Dimension, Server } from '../growth-workloads.ts'
import { createCluster, createKeelsonCluster, type KeelsonOptions, startSubject } from '../subjects.ts'

/** Workloads that share a server. */
export type Group = Omit<Dimension, 'size'>

export interface ComparisonOptions {
  readonly rounds: number
  readonly sizes: readonly number[]
  /** The names of the groups to run. Defaults to all. */
  readonly parts: readonly string[] | undefined
  readonly beside: string | undefined
  readonly nodeArgs: readonly string[]
}

const args = ['--max-txn-ops=1000']

export async function compareCpuTime(groups: readonly Group[], options: ComparisonOptions): Promise<void> {
  const { rounds, sizes, parts, beside, nodeArgs } = options
  const names = groups.map(({ of }) => of)
  const unknown = parts?.find((part) => !names.includes(part))
  if (unknown !== undefined) throw new Error(`there is no group "${unknown}", only ${names.join(', ')}`)
  const servers = new Map<string, KeelsonOptions | undefined>([['keelson', { nodeArgs }]])
  const missing = etcdMissing()
  if (missing === undefined) servers.set('etcd', undefined)
  else console.log(`${missing}; etcd is not measured`)
  if (beside !== undefined) servers.set('beside', { program: resolve(beside, 'dist/cli/keelson.js') })
  const table = new Table(`CPU time in milliseconds, and its ratio to etcd's; medians of ${rounds} rounds`, [
    { title: 'work', width: 66, align: 'left' },
    { title: 'keys', width: 8 },
    ...[...servers.keys(), ...ratioTitles].map((title) => ({ title, width: 8 })),
  ])
  for (const group of groups.filter(({ of }) => parts?.includes(of) ?? true)) {
    for (const size of sizes) {
      const runs = new Map([...servers.keys()].map((name): [string, number[][]] => [name, []]))
      for (let round = 0; round < rounds; round++) {
        const order = round % 2 === 0 ? [...servers] : [...servers].toReversed()
        for (const [name, build] of order) runs.get(name)?.push(await measureGroup(group, size, build))
      }
      for (const [i, { work }] of group.works.entries()) {
        const column = (name: string): number[] => runs.get(name)?.map((run) => run[i] ?? Number.NaN) ?? []
        table.row([
          `${group.of}: ${work}`,
          formatInteger(size),
          ...[...servers.keys()].map((name) => formatDecimal(median(column(name)), 1)),
          ...ratioCells(column('keelson'), column('etcd')),
        ])
      }
    }
  }
}

/** @param build undefined for etcd */
async function measureGroup(group: Group, size: number, build: KeelsonOptions | undefined): Promise<number[]> {
  await using data = await temporaryDirectory()
  await using cluster = await (build === undefined
    ? createCluster(undefined, 1, data.path, args)
    : createKeelsonCluster(1, data.path, { ...build, args }))
  const { endpoint, pids, stop } = await startSubject(cluster)
  using client = new TestClient(endpoint)
  const server: Server = { client, endpoint, size, sockets: [] }
  const cpuTime = new ProcessCpuTime(pids[0] ?? 0)
  const readWhenIdle = async (): Promise<number> => {
    await untilIdle(() => cpuTime.readMs())
    return cpuTime.readMs()
  }
  await group.prepare?.(server)
  const usedMs: number[] = []
  for (const { prepare, run } of group.works) {
    await prepare?.(server)
    const before = await readWhenIdle()
    await run(server)
    usedMs.push((await readWhenIdle()) - before)
  }
  for (const socket of server.sockets) socket[Symbol.dispose]()
  await stop()
  return usedMs
}
