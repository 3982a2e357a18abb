/** `check perf`: checks whether the cluster sustains a steady load of puts. */

import { ExitCode, Failure } from '../command-line/failure.ts'
import { duration } from '../command-line/flags.ts'
import { showProgress } from '../command-line/progress.ts'
import {
  checkFlags,
  compactAndReport,
  defragmentAndReport,
  deleteWritten,
  type Load,
  openClients,
  parseLoad,
  requireEmptyPrefix,
} from './shared/check.ts'
import { command } from './shared/command.ts'
import { Interrupt } from './shared/interrupt.ts'
import { type LoadResult, runPuts } from './shared/put-load.ts'
import type { Session } from './shared/session.ts'

const loads: { readonly [load in Load]: { readonly perSecond: number; readonly clients: number } } = {
  s: { perSecond: 150, clients: 50 },
  m: { perSecond: 1000, clients: 200 },
  l: { perSecond: 8000, clients: 500 },
  xl: { perSecond: 15_000, clients: 1000 },
}
const keyBytes = 256
const valueBytes = 1024

const minThroughputRatio = 0.9
const slowestSecondsMax = 0.5
const deviationSecondsMax = 0.1

export const checkPerf = command({
  name: 'perf',
  usage: 'check perf [options]',
  summary: 'Check the performance of the cluster',
  description: `Writes keys at a steady rate and reports whether the cluster keeps up: 150 puts per second from 50 clients (s), 1,000 from
200 (m), 8,000 from 500 (l), 15,000 from 1,000 (xl). The check passes with more than 90 % of that throughput, no put slower
than 500 ms, and a standard deviation of at most 100 ms. The keys are deleted afterwards.`,
  flags: { ...checkFlags('/etcdctl-check-perf/'), duration: duration('duration of the load', 60_000) },
  async run({ session, flags }) {
    const load = loads[parseLoad(flags.load)]
    const { prefix } = flags
    using clients = await openClients(session, load.clients)
    await requireEmptyPrefix(clients.first, prefix)
    using interrupt = new Interrupt()
    // Do not use AbortSignal.timeout here. If only AbortSignal.any references that signal, it can be garbage-collected
    // and then never fires.
    const deadline = new AbortController()
    setTimeout(() => deadline.abort(), flags.duration).unref()
    const signal = AbortSignal.any([interrupt.signal, deadline.signal])
    const result = await withProgressBar(flags.duration / 1000, () =>
      runPuts({ clients: clients.all, prefix, keyBytes, valueBytes, perSecond: load.perSecond, signal }),
    )
    try {
      const revision = await deleteWritten(clients.first, prefix)
      if (flags['auto-compact']) await compactAndReport(session, clients.first, revision)
    } catch (error) {
      if (!(error instanceof Error)) throw error
      await session.out(`FAIL: Cleanup failed during key deletion: ERROR(${error.message})\n`)
    }
    if (flags['auto-defrag']) await defragmentAndReport(session, clients.first)
    await reportPerfResult(session, result, load.perSecond)
  },
})

/** The bar shows the elapsed time. */
async function withProgressBar<T>(seconds: number, work: () => Promise<T>): Promise<T> {
  using progress = showProgress({ label: 'writing', unit: 'seconds', total: seconds })
  const timer = setInterval(() => progress.add(1), 1000)
  try {
    return await work()
  } finally {
    clearInterval(timer)
  }
}

async function reportPerfResult(session: Session, result: LoadResult, wanted: number): Promise<void> {
  const { perSecond, slowestSeconds, deviationSeconds, errors } = result
  const lines: string[] = []
  let passed = true
  const addResult = (isPass: boolean, passText: string, failText: string): void => {
    lines.push(isPass ? `PASS: ${passText}` : failText)
    passed &&= isPass
  }
  if (errors.size > 0) {
    passed = false
    lines.push('FAIL: too many errors')
    for (const [text, count] of errors) lines.push(`FAIL: ERROR(${text}) -> ${count}`)
  }
  const throughput = Math.floor(perSecond) + 1
  addResult(
    perSecond / wanted > minThroughputRatio,
    `Throughput is ${throughput} writes/s`,
    `FAIL: Throughput too low: ${throughput} writes/s`,
  )
  const slowest = `${slowestSeconds.toFixed(6)}s`
  addResult(
    slowestSeconds <= slowestSecondsMax,
    `Slowest request took ${slowest}`,
    `Slowest request took too long: ${slowest}`,
  )
  const deviation = `${deviationSeconds.toFixed(6)}s`
  addResult(deviationSeconds <= deviationSecondsMax, `Stddev is ${deviation}`, `Stddev too high: ${deviation}`)
  lines.push(passed ? 'PASS' : 'FAIL')
  await session.out(`${lines.join('\n')}\n`)
  if (!passed) throw new Failure(ExitCode.Error, '')
}
