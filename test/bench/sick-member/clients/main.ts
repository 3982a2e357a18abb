/** `npm run bench -- clients`: checks that no client is worse off in a fault than on etcd. */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorMessage } from '../../../../src/base/error-message.ts'
import { optionsOrExit } from '../../../support/command-line.ts'
import { etcdMissing } from '../../../support/etcd-process.ts'
import { isInstalled } from '../../../support/install.ts'
import { buildGenerators } from '../../../support/load-generators.ts'
import { missingRelease, previousProgram, previousRelease } from '../../../support/releases.ts'
import { commandOutput } from '../../../support/run-command.ts'
import type { Server } from '../../go-client/run.ts'
import { libraries } from './libraries.ts'
import { parseOptions, serverNames, usage } from './options.ts'
import { findExperience, type Outcome } from './outcome.ts'
import type { Clients, Logs } from './population.ts'
import { patroniName, preparePatroni } from './primary.ts'
import { printErrors, printFindings, printSituation, printSummary } from './report.ts'
import { runSituation } from './run-situation.ts'
import { describeSituation, type Situation } from './situations.ts'
import { patroniDirectory, patroniVersions } from './tools.ts'
import { brokenRequirements, latestRuns, worseThan } from './verdict.ts'

interface Trial {
  readonly server: Server
  readonly situation: Situation
  readonly isRepeat: boolean
}

/** A longer pause causes an election, and losses on etcd that would excuse those of this build. */
const relayPauseMsMax = 2000

const options = optionsOrExit(usage, parseOptions)
const interruption = new AbortController()
const outcomes: Outcome[] = []
const runsOf = (server: string, situation: Situation) => latestRuns(outcomes, server, situation)
const brokenBy = (server: string, situation: Situation) =>
  brokenRequirements(situation, runsOf(server, situation), runsOf('etcd', situation))
const describeTrial = ({ server, situation, isRepeat }: Trial): string =>
  `${describeSituation(situation)}, ${server.name}${isRepeat ? ', repeated' : ''}`

function load(file: string, flag: 'r' | 'a+'): void {
  for (const line of readFileSync(file, { encoding: 'utf8', flag }).split('\n').filter(Boolean)) {
    const run: Outcome = JSON.parse(line)
    outcomes.push({ ...run, experiences: run.experiences.filter(({ client }) => options.clients.includes(client)) })
  }
}

function findServer(name: string): Server {
  if (name === 'build') return { name, build: {} }
  if (name === 'etcd') {
    const missing = etcdMissing()
    if (missing !== undefined) throw new Error(missing)
    return { name, build: undefined }
  }
  const program = previousProgram()
  if (program === undefined) throw new Error(missingRelease(previousRelease.version))
  return { name, build: { program } }
}

async function prepareClients(owner: AsyncDisposableStack): Promise<Clients> {
  const selected = libraries.filter(({ name }) => options.clients.includes(name))
  const versions = patroniVersions.filter((version) => options.clients.includes(patroniName(version)))
  const needed = [...selected.flatMap(({ installation }) => installation ?? []), ...versions.map(patroniDirectory)]
  const missing = needed.find((directory) => !isInstalled(directory))
  if (missing !== undefined) throw new Error(`${missing} is not installed: run \`npm run tools -- client-drivers\``)
  buildGenerators()
  return { libraries: selected, patroni: await preparePatroni(versions, owner) }
}

/** Returns whether the run finished. */
async function runTrial(trial: Trial, clients: Clients, onReady: () => Promise<unknown>): Promise<boolean> {
  const { server, situation, isRepeat } = trial
  const title = describeTrial(trial)
  const logs: Logs = new Map()
  const startMs = Date.now()
  try {
    const run = await runSituation(server, situation, {
      ...clients,
      logs,
      onReady,
      isRepeat,
      signal: interruption.signal,
    })
    if (run.relayPauseMs > relayPauseMsMax)
      throw new Error(`the peer relays paused for ${run.relayPauseMs} ms: use an idle machine, or fewer jobs`)
    const outcome = { ...run, isRepeat }
    outcomes.push(outcome)
    if (options.save !== undefined) appendFileSync(options.save, `${JSON.stringify(outcome)}\n`)
    console.log(`${title}: finished in ${Math.round((Date.now() - startMs) / 1000)} s`)
    return true
  } catch (error) {
    console.error(`${title}: did not finish: ${errorMessage(error)}`)
    return false
  } finally {
    if (options.logs !== undefined) {
      const directory = join(options.logs, title.replaceAll(/\W+/g, '-'))
      mkdirSync(directory, { recursive: true })
      for (const [name, read] of logs) writeFileSync(join(directory, `${name}.log`), read())
    }
  }
}

/** Starts no fault until all clusters of the batch are ready, because their start takes most of the CPU. Returns the unfinished trials. */
async function runBatch(batch: readonly Trial[], clients: Clients): Promise<Trial[]> {
  const arrive: (() => void)[] = []
  const arrivals = batch.map(() => new Promise<void>((resolve) => arrive.push(resolve)))
  // A later writeback of PostgreSQL's files would stall the disks of all members.
  const flush = () => commandOutput('sync', ['--file-system', tmpdir()])
  await flush()
  const allReady = Promise.all(arrivals).then(flush)
  const finished = await Promise.all(
    batch.map((trial, i) => {
      const onReady = (): Promise<unknown> => {
        arrive[i]?.()
        return allReady
      }
      return runTrial(trial, clients, onReady).finally(arrive[i])
    }),
  )
  interruption.signal.throwIfAborted()
  return batch.filter((_, i) => !finished[i])
}

/** Returns the trials that failed to finish twice. */
async function measure(): Promise<Trial[]> {
  const servers = options.servers.map(findServer)
  await using owner = new AsyncDisposableStack()
  const clients = await prepareClients(owner)
  const runAll = async (trials: readonly Trial[]): Promise<Trial[]> => {
    const unfinished: Trial[] = []
    for (let first = 0; first < trials.length; first += options.jobs)
      unfinished.push(...(await runBatch(trials.slice(first, first + options.jobs), clients)))
    return unfinished
  }
  const trials = options.situations.flatMap((situation) =>
    servers.map((server) => ({ server, situation, isRepeat: false })),
  )
  const unfinished = await runAll(await runAll(trials))
  if (options['no-repeat'] || !options.servers.includes('build')) return unfinished
  const doubtful = options.situations.filter((situation) => brokenBy('build', situation).length > 0)
  for (const situation of doubtful)
    printFindings(`Repeating ${describeSituation(situation)}, because of`, brokenBy('build', situation))
  const repeats = trials
    .filter(
      (trial) => doubtful.includes(trial.situation) && trial.server.name !== 'release' && !unfinished.includes(trial),
    )
    .map((trial) => ({ ...trial, isRepeat: true }))
  return [...unfinished, ...(await runAll(await runAll(repeats)))]
}

/** Returns the exit code. */
function report(): number {
  const allRuns = (situation: Situation): Outcome[] => serverNames.flatMap((server) => runsOf(server, situation))
  const situations = options.situations.filter((situation) => allRuns(situation).length > 0)
  if (situations.length === 0) throw new Error('no run matches the selected faults and lengths')
  for (const situation of situations) {
    printSituation(situation, allRuns(situation))
    if (options.errors) allRuns(situation).forEach(printErrors)
    printFindings('The last release breaks these requirements', brokenBy('release', situation))
    const regressions = worseThan(situation, runsOf('build', situation), runsOf('release', situation))
    printFindings('This build is worse than the last release', regressions)
    printFindings('BROKEN by this build', brokenBy('build', situation))
  }
  const servers = serverNames.filter((server) => situations.some((situation) => runsOf(server, situation).length > 0))
  const firstRuns = situations.map((situation) => servers.flatMap((server) => runsOf(server, situation).slice(0, 1)))
  printSummary(
    servers,
    firstRuns.filter((runs) => runs.length === servers.length),
  )

  const judged = situations.filter((situation) => runsOf('build', situation).length > 0)
  const broken = judged.filter((situation) => brokenBy('build', situation).length > 0)
  console.log(`\nThis build breaks a requirement in ${broken.length} of ${judged.length} situations.`)
  for (const situation of broken) console.log(`  ${describeSituation(situation)}`)
  const incomplete = judged.filter(lacksReference)
  for (const situation of incomplete) console.error(`${describeSituation(situation)}: some clients have no run on etcd`)
  return incomplete.length > 0 ? 2 : Number(broken.length > 0)
}

function lacksReference(situation: Situation): boolean {
  const [etcd] = runsOf('etcd', situation)
  const experiences = runsOf('build', situation).flatMap((run) => run.experiences)
  return etcd === undefined || experiences.some((ours) => findExperience(etcd, ours) === undefined)
}

try {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
  if (options.judge !== undefined) load(options.judge, 'r')
  else if (options.save !== undefined) load(options.save, 'a+')
  const unfinished = options.judge === undefined ? await measure() : []
  const code = report()
  for (const trial of unfinished) console.error(`${describeTrial(trial)}: did not finish`)
  process.exitCode = unfinished.length > 0 ? 2 : code
} catch (error) {
  console.error(errorMessage(error))
  process.exitCode = interruption.signal.aborted ? 130 : 2
}
