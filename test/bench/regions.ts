/**
 * Compares a plain cluster with C-Raft, each with nine members in three regions over the same delayed links. A region's
 * clients connect to a member that is neither the leader nor the region leader. Only one cluster runs at a time,
 * because nine members saturate a small machine. All values are distinct because C-Raft compresses them, which rules
 * out h2load.
 */

import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { defined } from '../../src/base/assert.ts'
import { methods } from '../support/client.ts'
import type { TestCluster } from '../support/cluster.ts'
import { startCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { enableCRaft, findRegionLeader, limitBandwidth, splitIntoRegions } from '../support/regions.ts'
import { formatDecimal, formatInteger, median, Table } from './figures.ts'
import { GrpcSocket } from './grpc-socket.ts'
import { cpuSeconds, serverEnvironment } from './subjects.ts'

const latencyMs = 40
const valueBytes = 256
/** Long, because nine processes JIT-compile the same code on the same cores. */
const warmUpSeconds = 25
const places = ['leading region', 'second region', 'third region']
const { path, request } = methods.put

type Figures = [name: string, value: number][]

interface Load {
  /** Per region. */
  readonly inFlight: number
  readonly values: keyof typeof values
  /** Bandwidth between two regions, in each direction. */
  readonly megabits?: number
}

let noise: Buffer = Buffer.alloc(0)

const values = {
  random(): Buffer {
    noise = noise.length > valueBytes ? noise.subarray(valueBytes) : randomBytes(1024 * valueBytes)
    return noise.subarray(0, valueBytes)
  },
  /** A synthetic service registry record of about the same size. */
  JSON(): Buffer {
    const record = {
      id: randomUUID(),
      service: `service-${randomInt(200)}`,
      address: `10.${randomInt(256)}.${randomInt(256)}.${randomInt(256)}:${randomInt(1024, 65_536)}`,
      session: randomUUID(),
      version: `1.${randomInt(30)}.${randomInt(10)}`,
      status: 'passing',
      weight: randomInt(100),
      renewedAt: new Date().toISOString(),
    }
    return Buffer.from(JSON.stringify(record))
  },
}

const fullLoad: Load = { inFlight: 512, values: 'random' }
const loads: readonly Load[] = [
  fullLoad,
  { ...fullLoad, values: 'JSON' },
  { ...fullLoad, inFlight: 64 },
  { ...fullLoad, inFlight: 1 },
  { ...fullLoad, megabits: 20 },
]

export async function regions(seconds: number): Promise<void> {
  const plain = await measure(false, seconds)
  const cRaft = await measure(true, seconds)
  for (const [i, { inFlight, values, megabits }] of loads.entries()) {
    const links = `${latencyMs} ms one way, ${megabits === undefined ? 'any bandwidth' : `${megabits} Mbit/s`}`
    const table = new Table(`${inFlight} in flight at each of 3 regions of 3; ${values} values; links of ${links}`, [
      { title: 'figure', width: 36 },
      ...['plain', 'C-Raft', 'ratio'].map((title) => ({ title, width: 9 })),
    ])
    for (const [row, [name, off]] of defined(plain[i], 'each load was run').entries()) {
      const [, on] = defined(cRaft[i]?.[row], 'both clusters have the same figures')
      table.row([name, formatInteger(off), formatInteger(on), formatDecimal(on / off)])
    }
  }
}

async function measure(cRaft: boolean, seconds: number): Promise<Figures[]> {
  await using cluster = await startCluster({
    members: 9,
    proxied: true,
    env: serverEnvironment,
    prepare: (created) => {
      const regions = splitIntoRegions(created)
      if (cRaft) enableCRaft(regions)
      created.setLatency(latencyMs)
    },
  })
  const parts = splitIntoRegions(cluster)
  const leader = await cluster.leader()
  const endpoints: string[] = []
  for (const region of parts.toSorted((a, b) => Number(b.includes(leader)) - Number(a.includes(leader)))) {
    const busy = cRaft ? await findRegionLeader(region) : leader
    const follower = region.find((member) => member !== busy)
    endpoints.push(defined(follower, 'a region has a follower').endpoint)
  }
  await run(cluster, endpoints, fullLoad, warmUpSeconds)
  const figures: Figures[] = []
  for (const load of loads) {
    limitBandwidth(parts, load.megabits ?? Number.POSITIVE_INFINITY)
    figures.push(await run(cluster, endpoints, load, seconds))
  }
  if ((await cluster.leader()) !== leader)
    throw new Error('the leader changed during the run: repeat it on a quieter machine')
  return figures
}

async function run(cluster: TestCluster, endpoints: readonly string[], load: Load, seconds: number): Promise<Figures> {
  const bytes = (): number => cluster.members.reduce((sum, { proxy }) => sum + (proxy?.longBytes ?? 0), 0)
  const cpu = (): number => cpuSeconds(cluster.running.map(({ running }) => running.pid))
  const bytesBefore = bytes()
  const cpuBefore = cpu()
  const runs = await Promise.all(endpoints.map((endpoint) => putFor(seconds, endpoint, load)))
  const puts = runs.reduce((sum, { latenciesMs }) => sum + latenciesMs.length, 0)
  return [
    ['puts/s, all regions', runs.reduce((sum, { rate }) => sum + rate, 0)],
    ...runs.flatMap(
      ({ rate, latenciesMs }, i): Figures => [
        [`puts/s, ${places[i]}`, rate],
        [`p50 in the ${places[i]}, ms`, median(latenciesMs)],
      ],
    ),
    ['bytes between regions per put', (bytes() - bytesBefore) / puts],
    ['CPU time of all members per put, µs', ((cpu() - cpuBefore) * 1e6) / puts],
  ]
}

/** Each caller writes its own key. Puts still in flight at the end are included in the count and the elapsed time. */
async function putFor(seconds: number, endpoint: string, load: Load): Promise<{ rate: number; latenciesMs: number[] }> {
  using socket = await GrpcSocket.open(endpoint)
  const latenciesMs: number[] = []
  const beganMs = performance.now()
  let callers = load.inFlight
  let answeredMs = beganMs
  const put = (key: string): void => {
    const sentMs = performance.now()
    socket.unary(path, request.encode({ key, value: values[load.values]() }), () => {
      answeredMs = performance.now()
      latenciesMs.push(answeredMs - sentMs)
      if (answeredMs - beganMs < seconds * 1000) put(key)
      else callers--
    })
  }
  for (let i = 0; i < load.inFlight; i++) put(`bench/${randomBytes(4).toString('hex')}`)
  await sleep(seconds * 1000)
  await eventually('all puts complete', async () => callers === 0 || undefined).finally(() => socket.check())
  return { rate: (1000 * latenciesMs.length) / (answeredMs - beganMs), latenciesMs }
}
