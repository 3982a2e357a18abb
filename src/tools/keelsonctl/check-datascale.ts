/** `check datascale`: measures a member's memory usage for a given amount of data. */

import { defined } from '../../base/assert.ts'
import type { Client } from '../../client/index.ts'
import { ExitCode, Failure } from '../command-line/failure.ts'
import { showProgress } from '../command-line/progress.ts'
import { MetricsText } from '../doctor/metrics-text.ts'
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
import { readGlobalTls } from './shared/global-flags.ts'
import { Interrupt } from './shared/interrupt.ts'
import { httpGet } from './shared/member-http.ts'
import { runPuts } from './shared/put-load.ts'
import type { Session } from './shared/session.ts'

const loads: { readonly [load in Load]: { readonly count: number; readonly clients: number } } = {
  s: { count: 10_000, clients: 50 },
  m: { count: 100_000, clients: 200 },
  l: { count: 1_000_000, clients: 500 },
  xl: { count: 3_000_000, clients: 1000 },
}
/** Split equally between key and value. */
const pairBytes = 1024
const memoryMetric = 'process_resident_memory_bytes'

export const checkDatascale = command({
  name: 'datascale',
  usage: 'check datascale [options]',
  summary: 'Check the memory usage of holding data for different workloads on a given server endpoint.',
  description: `Writes 1 KiB key-value pairs and reports how much the memory of the first endpoint's member grew: 10,000 pairs (s),
100,000 (m), 1,000,000 (l), 3,000,000 (xl). The keys are deleted afterwards.`,
  flags: checkFlags('/etcdctl-check-datascale/'),
  async run({ session, flags }) {
    const load = loads[parseLoad(flags.load)]
    const { prefix } = flags
    using clients = await openClients(session, load.clients)
    await requireEmptyPrefix(clients.first, prefix)
    const before = await readResidentMemory(session, 'before')
    const what = `${load.count} key-value pairs, ${pairBytes} bytes per key-value, ${load.clients} concurrent clients`
    await session.out(`Start data scale check for work load [${what}].\n`)
    using interrupt = new Interrupt()
    const { errors } = await writePairs(clients.all, prefix, load.count, interrupt.signal)
    const after = await readResidentMemory(session, 'after')
    const revision = await deleteWritten(clients.first, prefix)
    if (interrupt.signal.aborted) throw new Failure(interrupt.exitCode, '')
    if (flags['auto-compact']) await compactAndReport(session, clients.first, revision)
    if (flags['auto-defrag']) await defragmentAndReport(session, clients.first)
    if (errors.size > 0) {
      const lines = [...errors].map(([text, count]) => `FAIL: ERROR(${text}) -> ${count}\n`)
      await session.out('FAIL: too many errors\n', ...lines)
      throw new Failure(ExitCode.Error, '')
    }
    const usedMb = ((after - before) / 1024 ** 2).toFixed(2)
    await session.out(`PASS: Approximate system memory used : ${usedMb} MB.\n`)
  },
})

async function writePairs(clients: readonly Client[], prefix: string, count: number, signal: AbortSignal) {
  using progress = showProgress({ label: 'writing', unit: 'keys', total: count })
  const half = pairBytes / 2
  return runPuts({ clients, prefix, keyBytes: half, valueBytes: half, count, signal, onPut: () => progress.add(1) })
}

/** Returns the resident memory of the first endpoint's member in bytes, or fails the check if it is unavailable. */
async function readResidentMemory(session: Session, when: 'before' | 'after'): Promise<number> {
  const [endpoint] = await session.endpoints()
  const { globals } = session
  try {
    const { body } = await httpGet(
      defined(endpoint, 'a session has an endpoint'),
      '/metrics',
      readGlobalTls(globals),
      globals['command-timeout'],
    )
    const bytes = new MetricsText(body).sum(memoryMetric)
    if (bytes !== undefined && bytes > 0) return bytes
    await session.out(`could not find: ${memoryMetric}\n`)
  } catch (error) {
    if (!(error instanceof Error)) throw error
    await session.out(`fetch error: ${error.message}\n`)
  }
  await session.out(`FAIL: Could not read ${memoryMetric} ${when} the put operations.\n`)
  throw new Failure(ExitCode.Error, '')
}
