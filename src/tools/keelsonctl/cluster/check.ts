/** The `check` commands, which write many keys and measure memory usage or performance. */
import { defined } from '../../../base/assert.ts'
import type { Client } from '../../../client/index.ts'
import { MetricsText } from '../../../operations/metrics/metrics-text.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool, duration, type FlagSpecs, text } from '../../../platform/command-line/flags.ts'
import { quote } from '../../../platform/command-line/go-text.ts'
import { showProgress } from '../../../platform/command-line/progress.ts'
import { command, type Group } from '../shared/command.ts'
import { Interrupt } from '../shared/interrupt.ts'
import { httpGet } from '../shared/member-http.ts'
import type { Session } from '../shared/session.ts'
import { type LoadResult, runPuts } from './put-load.ts'

type Load = 's' | 'm' | 'l' | 'xl'

const loadNames: { readonly [name: string]: Load } = {
  s: 's',
  small: 's',
  m: 'm',
  medium: 'm',
  l: 'l',
  large: 'l',
  xl: 'xl',
  xLarge: 'xl',
}

/** The timeout for cleanup. Keys that are not deleted by then remain. */
const cleanupMs = 30_000

const datascaleLoads: { readonly [load in Load]: { readonly count: number; readonly clients: number } } = {
  s: { count: 10_000, clients: 50 },
  m: { count: 100_000, clients: 200 },
  l: { count: 1_000_000, clients: 500 },
  xl: { count: 3_000_000, clients: 1000 },
}
/** Split equally between key and value. */
const pairBytes = 1024
const memoryMetric = 'process_resident_memory_bytes'

const datascale = command({
  name: 'datascale',
  usage: 'check datascale [options]',
  summary: 'Measures how much memory a member needs for a number of keys',
  description: `Writes 1 KiB key-value pairs and reports how much the memory of the first endpoint's member grew: 10,000 pairs (s),
100,000 (m), 1,000,000 (l), 3,000,000 (xl). The keys are deleted afterwards.`,
  flags: checkFlags('/etcdctl-check-datascale/'),
  ignoresEtcdctlJson: true,
  async run({ session, flags }) {
    const load = datascaleLoads[parseLoad(flags.load)]
    const { prefix } = flags
    using clients = await openClients(session, load.clients)
    await requireEmptyPrefix(clients.first, prefix)
    const before = await readResidentMemory(session, 'before')
    const what = `${load.count} key-value pairs, ${pairBytes} bytes per key-value, ${load.clients} concurrent clients`
    await session.out(`Start data scale check for work load [${what}].\n`)
    using interrupt = new Interrupt()
    const { errors } = await runPutsWithProgress(clients.all, prefix, load.count, interrupt.signal)
    const after = await readResidentMemory(session, 'after')
    const revision = await deleteWritten(clients.first, prefix)
    if (interrupt.signal.aborted) throw new Failure(interrupt.exitCode, '')
    if (flags['auto-compact']) await compactAndReport(session, clients.first, revision)
    if (flags['auto-defrag']) await defragmentAndReport(session, clients.first)
    const result = {
      passed: errors.size === 0,
      keys: load.count,
      memory_bytes: after - before,
      errors: Object.fromEntries(errors),
    }
    if (errors.size > 0) {
      const lines = [...errors].map(([text, count]) => `FAIL: ERROR(${text}) -> ${count}\n`)
      await session.printResult(result, 'FAIL: too many errors\n', ...lines)
      throw new Failure(ExitCode.Error, '')
    }
    const usedMb = ((after - before) / 1024 ** 2).toFixed(2)
    await session.printResult(result, `PASS: Approximate system memory used : ${usedMb} MB.\n`)
  },
})

/** Writes `count` key-value pairs, and shows a progress bar until all puts have finished. */
export async function runPutsWithProgress(
  clients: readonly Client[],
  prefix: string,
  count: number,
  signal: AbortSignal,
) {
  using progress = showProgress({ label: 'writing', unit: 'keys', total: count })
  const half = pairBytes / 2
  return await runPuts({
    clients,
    prefix,
    keyBytes: half,
    valueBytes: half,
    count,
    signal,
    onPut: () => progress.add(1),
  })
}

/** Returns the resident memory of the first endpoint's member in bytes, or fails the check if it is unavailable. */
async function readResidentMemory(session: Session, when: 'before' | 'after'): Promise<number> {
  const [endpoint] = await session.endpoints()
  const { globals } = session
  try {
    const { body } = await httpGet(
      defined(endpoint, 'a session has an endpoint'),
      '/metrics',
      await session.access(),
      globals['command-timeout'],
    )
    const bytes = new MetricsText(body).sum(memoryMetric)
    if (bytes !== undefined && bytes > 0) return bytes
    await session.out(`could not find: ${memoryMetric}\n`)
  } catch (error) {
    if (!(error instanceof Error)) throw error
    await session.out(`fetch error: ${error.message}\n`)
  }
  const problem = `Could not read ${memoryMetric} ${when} the put operations`
  await session.printResult({ passed: false, errors: { [problem]: 1 } }, `FAIL: ${problem}.\n`)
  throw new Failure(ExitCode.Error, '')
}

const perfLoads: { readonly [load in Load]: { readonly perSecond: number; readonly clients: number } } = {
  s: { perSecond: 150, clients: 50 },
  m: { perSecond: 1000, clients: 200 },
  l: { perSecond: 8000, clients: 500 },
  xl: { perSecond: 15_000, clients: 1000 },
}
const perfKeyBytes = 256
const perfValueBytes = 1024

const minThroughputRatio = 0.9
const slowestSecondsMax = 0.5
const deviationSecondsMax = 0.1

const perf = command({
  name: 'perf',
  usage: 'check perf [options]',
  summary: 'Tests whether the cluster sustains a rate of writes',
  description: `Writes keys at a steady rate and reports whether the cluster keeps up: 150 puts per second from 50 clients (s), 1,000 from
200 (m), 8,000 from 500 (l), 15,000 from 1,000 (xl). The check passes with more than 90 % of that throughput, no put slower
than 500 ms, and a standard deviation of at most 100 ms. The keys are deleted afterwards.`,
  flags: { ...checkFlags('/etcdctl-check-perf/'), duration: duration('duration of the load', 60_000) },
  ignoresEtcdctlJson: true,
  async run({ session, flags }) {
    const load = perfLoads[parseLoad(flags.load)]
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
      runPuts({
        clients: clients.all,
        prefix,
        keyBytes: perfKeyBytes,
        valueBytes: perfValueBytes,
        perSecond: load.perSecond,
        signal,
      }),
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
  const json = {
    passed,
    writes_per_second: throughput,
    slowest_seconds: slowestSeconds,
    stddev_seconds: deviationSeconds,
    errors: Object.fromEntries(errors),
  }
  await session.printResult(json, `${lines.join('\n')}\n`)
  if (!passed) throw new Failure(ExitCode.Error, '')
}

function checkFlags(prefix: string) {
  return {
    load: text('workload size: s(mall), m(edium), l(arge) or xl', 's', { choices: ['s', 'm', 'l', 'xl'] }),
    prefix: text('prefix of the keys that the check writes and then deletes', prefix),
    'auto-compact': bool('compact to the last revision after the check'),
    'auto-defrag': bool('defragment after the check'),
  } as const satisfies FlagSpecs
}

function parseLoad(given: string): Load {
  const load = Object.hasOwn(loadNames, given) ? loadNames[given] : undefined
  if (load === undefined)
    throw new Failure(ExitCode.BadFeature, `unknown load option ${given}\nUse one of: s, m, l, xl.`)
  return load
}

/** Opens `count` clients, each with its own connection. They are closed together on disposal. */
async function openClients(
  session: Session,
  count: number,
): Promise<{ readonly first: Client; readonly all: readonly Client[] } & Disposable> {
  const first = await session.connect()
  const all = [first]
  while (all.length < count) all.push(await session.connect())
  return {
    first,
    all,
    [Symbol.dispose]: () => {
      for (const client of all) client.close()
    },
  }
}

/** @throws Failure if the prefix has keys, which the check would delete */
async function requireEmptyPrefix(client: Client, prefix: string): Promise<void> {
  const { kvs } = await client.kv.get(prefix, { prefix: true, limit: 1 })
  if (kvs.length === 0) return
  const advice = `Delete with 'keelsonctl del --prefix ${prefix}' first`
  throw new Failure(ExitCode.InvalidInput, `prefix ${quote(prefix)} has keys. ${advice}`)
}

/** Deletes the keys that the check wrote, and returns the revision of the delete. */
async function deleteWritten(client: Client, prefix: string): Promise<number> {
  const { header } = await client.kv.delete(prefix, { prefix: true, timeoutMs: cleanupMs })
  return header.revision
}

async function compactAndReport(session: Session, client: Client, revision: number): Promise<void> {
  await session.out(`Compacting with revision ${revision}\n`)
  await client.kv.compact(revision, { physical: true, timeoutMs: cleanupMs })
  await session.out(`Compacted with revision ${revision}\n`)
}

async function defragmentAndReport(session: Session, client: Client): Promise<void> {
  for (const endpoint of client.endpoints) {
    await session.out(`Defragmenting ${quote(endpoint)}\n`)
    await client.maintenance.defragment({ endpoint, timeoutMs: cleanupMs })
    await session.out(`Defragmented ${quote(endpoint)}\n`)
  }
}

export const check: Group = {
  name: 'check',
  summary: 'Checks the performance and memory usage of a cluster',
  commands: [datascale, perf],
}
