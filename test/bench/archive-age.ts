/**
 * Compares this build with the last release on old archives, in a bucket that takes 25 ms for each request.
 * `--smoke` runs one pair with a hundredth of the segments. `--no-previous` measures only this build.
 */
import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Client } from '../../src/client/index.ts'
import { fillArchive } from '../support/aged-archive.ts'
import { KeelsonProcess } from '../support/keelson-process.ts'
import { LoggedProcess } from '../support/logged-process.ts'
import { MemoryBucket } from '../support/memory-bucket.ts'
import { buildRelease, previousRelease } from '../support/releases.ts'
import { keelsonctlProgram } from '../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { formatDecimal, formatInteger, median, Table } from './figures.ts'

const { smoke, 'no-previous': isAlone } = parseArgs({
  options: { smoke: { type: 'boolean' }, 'no-previous': { type: 'boolean' } },
}).values
const pairs = smoke ? 1 : 3
const segmentsPerDay = smoke ? 86 : 8640
const latencyMs = 25
/** A run that takes longer is stopped, and is not repeated. */
const limitSeconds = 30

const current = { name: 'this build', program: keelsonctlProgram }
const allBuilds = [current]
if (!isAlone) {
  const releaseDirectory = dirname(await buildRelease(previousRelease.version))
  allBuilds.push({ name: previousRelease.version, program: join(releaseDirectory, 'keelsonctl.js') })
}

await using directory = await temporaryDirectory()
await using member = await KeelsonProcess.start({ dataDir: join(directory.path, 'data') })
await using client = new Client({ endpoints: member.endpoint })
await using bucket = await MemoryBucket.start()
bucket.intercept = () => delay(latencyMs)

/** Returns 0 once the process has exited. */
function readPeakMiB(pid: number): Promise<number> {
  return readFile(`/proc/${pid}/status`, 'utf8').then(
    (status) => Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? 0) / 1024,
    () => 0,
  )
}

/** Runs a command until it exits or stores a segment. */
async function measure(program: string, args: readonly string[]) {
  await client.put('key', 'value')
  await using work = await temporaryDirectory()
  Object.assign(bucket, { requests: [], connections: 0 })
  const startMs = performance.now()
  const options = { cwd: work.path, env: bucket.environment }
  await using child = new LoggedProcess([process.execPath, program, 'archive', ...args], options)
  const hasStored = () => bucket.requests.some((each) => each.startsWith('PUT') && each.endsWith('.seg'))
  let seconds = 0
  let peakMiB = 0
  while (child.exit === undefined && !hasStored() && seconds < limitSeconds) {
    await delay(latencyMs)
    peakMiB = Math.max(peakMiB, await readPeakMiB(child.pid))
    seconds = (performance.now() - startMs) / 1000
  }
  if (child.exit !== undefined && child.exit.code !== 0) throw new Error(child.describe())
  const { requests, connections } = bucket
  const listings = requests.filter((each) => each.startsWith('LIST')).length
  return { seconds, requests: requests.length, listings, connections, peakMiB }
}

type Run = Awaited<ReturnType<typeof measure>>

const table = new Table(`Archives in S3 at ${latencyMs} ms a request (medians)`, [
  { title: 'task', width: 26, align: 'left' },
  ...['build', 'runs', 'seconds', 'requests', 'listings', 'connections', 'peak MiB'].map((title) => ({
    title,
    width: 11,
  })),
])

async function compare(task: string, args: readonly string[], builds = allBuilds, rounds = pairs) {
  const results = builds.map((build) => ({ ...build, runs: [] as Run[] }))
  const wasStopped = ({ seconds }: Run): boolean => seconds >= limitSeconds
  for (let round = 0; round < rounds; round++)
    for (const { program, runs } of round % 2 === 0 ? results : results.toReversed())
      if (!runs.some(wasStopped)) runs.push(await measure(program, args))
  for (const { name, runs } of results) {
    const middle = (field: keyof Run): number => median(runs.map((run) => run[field]))
    const seconds = runs.some(wasStopped) ? `over ${limitSeconds}` : formatDecimal(middle('seconds'), 1)
    const counts = (['requests', 'listings', 'connections', 'peakMiB'] as const).map(middle).map(formatInteger)
    table.row([task, name, String(runs.length), seconds, ...counts])
  }
}

// The prefixes ascend, because the bucket adds keys fastest at its end.
const hour = await fillArchive(bucket, 'a', client, { days: 1, segments: Math.ceil(segmentsPerDay / 24) })
await compare('restore an hour', ['restore', hour, 'restored.snap'])
const day = await fillArchive(bucket, 'b', client, { days: 1, segments: segmentsPerDay })
await compare('restore a day', ['restore', day, 'restored.snap'], [current], 1)
await compare('verify a day', ['verify', day], [current], 1)
for (const days of [7, 90]) {
  const age = { days, segments: segmentsPerDay, newestSegments: 30, isHollow: true }
  const location = await fillArchive(bucket, `c${days}`, client, age)
  const flags = [`--endpoints=${member.endpoint}`, `--to=${location}`, '--every=1s', `--keep=${days}d`]
  await compare(`start with ${days} days stored`, ['run', ...flags])
}
