/**
 * Measures the CPU time per put and per range, without tracing and at the chart's sampling rate of 1%.
 *
 * Two starts of the same build differ by a few percent, depending on JIT compilation, so repeat a close result.
 * `--beside FOLDER` adds another build to the comparison.
 */

import assert from 'node:assert/strict'
import { mkdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { KvService } from '../../src/generated/etcdserverpb/kv.ts'
import { startCollector } from '../support/fakes/collector.ts'
import { temporaryDirectory } from '../support/temporary-directory.ts'
import { type CpuCost, measureCpuCost, type Requests } from './cpu-time.ts'
import { formatDecimal, median, Table } from './figures.ts'
import { type KeelsonOptions, type Subject, startKeelson } from './subjects.ts'

/** Rarely executed code takes a while to be JIT-compiled. */
const warmUpSeconds = 16

export interface TracingOptions {
  readonly nodes: number
  readonly seconds: number
  readonly rounds: number
  /** Directory of another build to compare with. */
  readonly beside: string | undefined
  readonly nodesText: string
}

/** Without and with tracing. */
interface Pair<T> {
  readonly off: T
  readonly on: T
}

export function chartTracingFlags(collectorPort: number): string[] {
  return [
    '--enable-distributed-tracing',
    `--distributed-tracing-address=127.0.0.1:${collectorPort}`,
    '--distributed-tracing-sampling-rate=10000',
  ]
}

export async function tracing({ nodes, seconds, rounds, beside, nodesText }: TracingOptions): Promise<void> {
  const collector = await startCollector()
  await using data = await temporaryDirectory()
  const on = chartTracingFlags(collector.port)
  const directory = join(data.path, 'load')
  await mkdir(directory)
  const { put, range } = KvService.methods
  const workloads = [
    { name: 'put', path: put.path, message: put.request.encode({ key: 'k', value: Buffer.alloc(256, 'v') }) },
    { name: 'range', path: range.path, message: range.request.encode({ key: 'k' }) },
  ]
  const programs: [string, KeelsonOptions][] = [['', {}]]
  if (beside !== undefined) programs.push([`, ${beside}`, { program: resolve(beside, 'dist/cli/keelson.js') }])
  const table = new Table(`Microseconds of CPU time a request at 10x10; ${nodesText}`, [
    { title: 'request', width: 40, align: 'left' },
    { title: 'no tracing', width: 12 },
    { title: '1% sampled', width: 12 },
    { title: '% more', width: 8 },
    { title: 'range of rounds', width: 18 },
  ])
  for (const [i, [suffix, options]] of programs.entries()) {
    const start = (args: readonly string[]) =>
      startKeelson(nodes, join(data.path, `${i}-${args.length}`), { ...options, args })
    const subjects = { off: await start([]), on: await start(on) }
    for (const { name, ...workload } of workloads) {
      collector.exported.length = 0
      const costs = await measureInTurns(subjects, { ...workload, directory, seconds }, rounds)
      const spanName = workload.path.slice(1)
      assert.ok(
        collector.exported.some((batch) => batch.includes(spanName)),
        `no span ${spanName} was exported`,
      )
      table.row([`${name}${suffix}, all threads`, ...formatCosts(costs, 'perCpuSecond')])
      table.row([`${name}${suffix}, event loop`, ...formatCosts(costs, 'perLoopSecond')])
    }
    await Promise.all([subjects.off.stop(), subjects.on.stop()])
  }
  collector.close()
}

async function measureInTurns(subjects: Pair<Subject>, requests: Requests, rounds: number): Promise<Pair<CpuCost[]>> {
  const measure = (subject: Subject, seconds: number) =>
    measureCpuCost(subject, [subject.endpoint], { ...requests, seconds })
  const sides = ['off', 'on'] as const
  await Promise.all(sides.map((side) => measure(subjects[side], warmUpSeconds)))
  const costs: Pair<CpuCost[]> = { off: [], on: [] }
  for (let round = 0; round < rounds; round++) {
    // Alternate the order, so that neither case always runs second.
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
      costs[side].push(await measure(subjects[side], requests.seconds))
    }
  }
  return costs
}

function formatCosts({ off, on }: Pair<CpuCost[]>, per: keyof CpuCost): string[] {
  const format = (figure: number): string => formatDecimal(figure, 1)
  const microseconds = [off, on].map((runs) => 1e6 / median(runs.map((run) => run[per])))
  // Compare within each round, where both runs had the same background load.
  const percents = off.map((run, i) => (run[per] / (on[i]?.[per] ?? Number.NaN) - 1) * 100)
  const range = `${format(Math.min(...percents))} to ${format(Math.max(...percents))}`
  return [...microseconds.map(format), format(median(percents)), range]
}
