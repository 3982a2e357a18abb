/** Measures the time from starting all members until a write is acknowledged. */

import { join } from 'node:path'
import { TestClient } from '../support/client.ts'
import { etcdMissing } from '../support/etcd-process.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { formatDecimal, formatInteger, median, percentile, Table } from './figures.ts'
import { type Cluster, createCluster, startSubject } from './subjects.ts'

type Prepare = (directory: string) => Promise<Cluster>

interface Times {
  /** Milliseconds for new clusters (`cold`) and for restarts on existing data (`again`). */
  readonly cold: number[]
  readonly again: number[]
}

export async function startTimes({ nodes, starts }: { nodes: number; starts: number }): Promise<void> {
  const table = new Table(`Milliseconds from a start of ${nodes} to a first write, median of ${starts}`, [
    { title: '', width: 26, align: 'left' },
    { title: 'new', width: 8 },
    { title: 'p90', width: 8 },
    { title: 'restart', width: 8 },
    { title: 'p90', width: 8 },
    { title: 'etcd, new', width: 13 },
    { title: 'etcd, restart', width: 17 },
  ])
  for (const flag of ['--pre-vote=true', '--pre-vote=false']) {
    const ours = await measure((directory) => createCluster({}, nodes, directory, [flag]), starts)
    const theirs: Times =
      etcdMissing() === undefined
        ? await measure((directory) => createCluster(undefined, nodes, directory, [flag]), starts)
        : { cold: [], again: [] }
    const row = (name: string, { cold, again }: Times): string[] => [
      `${name} ${flag}`,
      formatInteger(median(cold)),
      formatInteger(percentile(cold, 0.9)),
      formatInteger(median(again)),
      formatInteger(percentile(again, 0.9)),
    ]
    const compared = [median(ours.cold) / median(theirs.cold), median(ours.again) / median(theirs.again)]
    table.row([...row('keelson', ours), ...compared.map((each) => formatDecimal(each))])
    if (theirs.cold.length > 0) table.row(row('etcd', theirs))
  }
}

async function measure(prepare: Prepare, starts: number): Promise<Times> {
  const times: Times = { cold: [], again: [] }
  for (let i = 0; i < starts; i++) {
    await using data = await temporaryDirectory()
    await using cluster = await prepare(join(data.path, 'cluster'))
    times.cold.push(await untilWritten(cluster))
    times.again.push(await untilWritten(cluster))
  }
  return times
}

async function untilWritten(cluster: Cluster): Promise<number> {
  const startMs = performance.now()
  const subject = await startSubject(cluster)
  using client = new TestClient(subject.endpoint)
  await client.put('first', 'x')
  const tookMs = performance.now() - startMs
  await subject.stop()
  return tookMs
}
