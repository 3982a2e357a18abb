/** `npm run bench -- sick-member`: what Go clients see while one member of three is sick, and when none is. */
import { setMaxListeners } from 'node:events'
import { appendFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { errorMessage } from '../../../src/base/error-message.ts'
import { optionsOrExit, wholeNumber } from '../../support/command-line.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { buildGenerators } from '../../support/load-generators.ts'
import { type Run, runIsolated, type Server } from '../go-client/run.ts'
import { type Fault, faults, type Role } from './faults.ts'
import { healthySituations } from './healthy.ts'
import { brokenPromises } from './outcome.ts'
import { runFault } from './run-fault.ts'
import { startFaultTable, startTable } from './tables.ts'

const groups: Readonly<Record<string, readonly string[]>> = {
  outages: faults.filter(({ kind }) => kind === 'outage').map(({ name }) => name),
  slowdowns: faults.filter(({ kind }) => kind === 'slowdown').map(({ name }) => name),
  healthy: Object.keys(healthySituations),
}

const usage = `npm run bench -- sick-member [flags]

Puts each fault on the leader and on a follower of Keelson and etcd, which takes about a minute each. Then runs Keelson
for ten minutes in each situation without a sick member. Needs Linux, Go, etcd (npm run tools -- etcd) and an idle
machine. The exit code is 1 if Keelson breaks a promise, and 2 if a run could not finish.

  --only NAMES  comma-separated groups or their members (all)
${Object.entries(groups)
  .map(([group, names]) => `                  ${group}: ${names.join(', ')}`)
  .join('\n')}
  --jobs N      clusters that run at the same time (1)
  --no-etcd     runs only Keelson
  --percent N   shortens or lengthens each run (100)
  --save FILE   appends a line of JSON for each fault, with every request`

const options = optionsOrExit(usage, (args) => {
  const text = { type: 'string' } as const
  const flags = { only: text, jobs: text, percent: text, save: text, 'no-etcd': { type: 'boolean' } } as const
  const { values } = parseArgs({ args, options: flags })
  const known = Object.values(groups).flat()
  const names = values.only?.split(',').flatMap((name) => groups[name] ?? name) ?? known
  const unknown = names.find((name) => !known.includes(name))
  if (unknown !== undefined) throw new Error(`--only takes the names below, got "${unknown}"`)
  return {
    names,
    jobs: wholeNumber('--jobs', values.jobs ?? '1'),
    scale: wholeNumber('--percent', values.percent ?? '100') / 100,
    save: values.save,
    withEtcd: values['no-etcd'] !== true && faults.some(({ name }) => names.includes(name)),
  }
})

interface Trial {
  readonly title: string
  readonly server: Server
  /** Prints a row, and returns the promises that were broken. */
  measure(run: Run): Promise<readonly string[]>
}

const keelson: Server = { name: 'keelson', build: {} }
const servers = options.withEtcd ? [keelson, { name: 'etcd', build: undefined }] : [keelson]
const bothRoles: readonly Role[] = ['leader', 'follower']
const interruption = new AbortController()

/**
 * Runs the trials in batches, so that no cluster starts while another is measured. A trial that does not finish is tried once
 * more. Returns the exit code.
 */
async function runTrials(trials: readonly Trial[]): Promise<number> {
  const { jobs, scale } = options
  const { signal } = interruption
  const attempt = async ({ title, server, measure }: Trial): Promise<number> => {
    try {
      const broken = await runIsolated(measure, { server, scale, signal })
      for (const promise of broken) console.log(`  BROKEN: ${title}: ${promise}`)
      return Number(broken.length > 0)
    } catch (error) {
      console.error(`  ${title} did not finish: ${errorMessage(error)}`)
      return 2
    }
  }
  const codes = new Map<Trial, number>()
  const runAll = async (pending: readonly Trial[]): Promise<void> => {
    for (let first = 0; first < pending.length; first += jobs) {
      await Promise.all(pending.slice(first, first + jobs).map(async (trial) => codes.set(trial, await attempt(trial))))
      if (signal.aborted) process.exit(130)
    }
  }
  await runAll(trials)
  await runAll(trials.filter((trial) => codes.get(trial) === 2))
  return Math.max(0, ...codes.values())
}

async function measureFaults(kind: Fault['kind']): Promise<number> {
  const selected = faults.filter((fault) => fault.kind === kind && options.names.includes(fault.name))
  if (selected.length === 0) return 0
  const printRow = startFaultTable(kind)
  const trial = (fault: Fault, role: Role, server: Server): Trial => {
    const title = `${fault.name}, ${role}, ${server.name}`
    const measure = async (run: Run): Promise<string[]> => {
      const outcome = await runFault(run, fault, role)
      printRow(fault, role, server.name, outcome)
      if (options.save !== undefined)
        appendFileSync(options.save, `${JSON.stringify({ fault: fault.name, role, server: server.name, outcome })}\n`)
      return server === keelson ? brokenPromises(fault, outcome) : []
    }
    return { title, server, measure }
  }
  return runTrials(
    selected.flatMap((fault) =>
      (fault.roles ?? bothRoles).flatMap((role) => servers.map((server) => trial(fault, role, server))),
    ),
  )
}

async function measureHealthy(): Promise<number> {
  const selected = Object.entries(healthySituations).filter(([name]) => options.names.includes(name))
  if (selected.length === 0) return 0
  const table = startTable('No member is sick.', ['called sick', 'leader changes', 'failed requests'])
  return runTrials(
    selected.map(([title, situation]) => ({
      title,
      server: keelson,
      measure: async (run) => {
        const { sick, leaderChanges, failed } = await situation(run)
        table.row([title, sick.length, leaderChanges, failed].map(String))
        return leaderChanges > 1 ? [...sick, `the leader changed ${leaderChanges} times`] : sick
      },
    })),
  )
}

try {
  const missing = options.withEtcd ? etcdMissing() : undefined
  if (missing !== undefined) throw new Error(missing)
  buildGenerators()
  setMaxListeners(options.jobs, interruption.signal)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
  process.exitCode = Math.max(await measureFaults('outage'), await measureFaults('slowdown'), await measureHealthy())
} catch (error) {
  console.error(errorMessage(error))
  process.exitCode = 2
}
