/** `npm run bench -- compare`: searches for ordinary situations in which this build is worse than etcd or the last release. */
import { randomInt } from 'node:crypto'
import { tmpdir } from 'node:os'
import { parseArgs } from 'node:util'
import { errorMessage } from '../../../src/base/error-message.ts'
import { quoteShellWord } from '../../../src/base/shell-word.ts'
import { errorCode } from '../../../src/platform/io/files.ts'
import { optionsOrExit, wholeNumber } from '../../support/command-line.ts'
import { etcdMissing } from '../../support/etcd-process.ts'
import { buildGenerators } from '../../support/load-generators.ts'
import { MemoryCgroup } from '../../support/memory-cgroup.ts'
import { buildRelease, previousRelease } from '../../support/releases.ts'
import { formatDecimal, formatInteger } from '../figures.ts'
import { MiB, runIsolated, type Server } from '../go-client/run.ts'
import { drawSituations } from './draw.ts'
import { confirmedFindings, type Outcome, type Role } from './findings.ts'
import { loadSeconds, runSituation } from './run-situation.ts'
import { describeSituation, type Situation } from './situation.ts'

const usage = `npm run bench -- compare [flags]

Runs random situations on this build, the previous release and etcd, and reports those in which this build is worse
twice in a row. Needs Linux, Go, etcd (npm run tools -- etcd) and an idle machine. Memory limits need root or a
delegated cgroup. The exit code is 1 if there is a finding, and 2 if the comparison could not run.

  --minutes N     starts no further situation after this time (20)
  --seed N        determines the situations (random)
  --situation N   runs only this situation of the seed, and prints all figures
  --seconds N     duration of the load in each run (${loadSeconds})
  --build REV     tests this release or git revision instead of the working tree
  --previous REV  the release or git revision to compare with (${previousRelease.version})
  --verbose       prints all figures`

const options = optionsOrExit(usage, (args) => {
  const text = { type: 'string' } as const
  const flags = { minutes: text, seed: text, situation: text, seconds: text, build: text, previous: text }
  const { values } = parseArgs({ args, options: { ...flags, verbose: { type: 'boolean' } } })
  const number = (name: keyof typeof flags) =>
    values[name] === undefined ? undefined : wholeNumber(`--${name}`, values[name])
  if (values.situation !== undefined && values.seed === undefined) throw new Error('--situation needs --seed')
  return {
    minutes: number('minutes') ?? 20,
    seed: number('seed') ?? randomInt(1, 1e6),
    situation: number('situation'),
    seconds: number('seconds'),
    build: values.build,
    previous: values.previous ?? previousRelease.version,
    verbose: values.verbose === true || values.situation !== undefined,
  }
})

type Servers = Readonly<Record<Role, Server>>

const interruption = new AbortController()

async function prepareServers(): Promise<Servers> {
  const missing = etcdMissing()
  if (missing !== undefined) throw new Error(missing)
  const release = async (name: string): Promise<Server> => ({ name, build: { program: await buildRelease(name) } })
  return {
    build: options.build === undefined ? { name: 'this build', build: {} } : await release(options.build),
    previous: await release(options.previous),
    etcd: { name: 'etcd', build: undefined },
  }
}

/** Returns why members cannot get a memory limit here, or undefined if they can. */
async function cgroupsMissing(): Promise<string | undefined> {
  const created = MemoryCgroup.create(512 * MiB)
  if (typeof created === 'string') return created
  await created[Symbol.asyncDispose]()
  return undefined
}

function commandFor(situation: number): string {
  const { build, previous, seconds, seed } = options
  const flags = Object.entries({ build, previous, seconds, seed, situation }).filter(([, value]) => value !== undefined)
  return [
    'npm run bench -- compare',
    ...flags.map(([name, value]) => `--${name} ${quoteShellWord(String(value))}`),
  ].join(' ')
}

function printOutcome({ name }: Server, outcome: Outcome): void {
  console.log(`  ${name}: ${outcome.death ?? 'operations, longest wait in ms, failures'}`)
  for (const [group, { completed, longestWaitMs, failed, firstError }] of Object.entries(outcome.groups)) {
    const figures = [completed, longestWaitMs, failed].map((figure) => formatInteger(figure).padStart(9))
    console.log(`    ${group.padEnd(26)}${figures.join('')}  ${firstError}`.trimEnd())
  }
}

/** Returns true if the build is worse in the situation. */
async function compareIn(situation: Situation, servers: Servers): Promise<boolean> {
  const scale = (options.seconds ?? loadSeconds) / loadSeconds
  const findings = await confirmedFindings(async (role) => {
    const server = servers[role]
    const outcome = await runIsolated((run) => runSituation(run, situation), {
      server,
      scale,
      signal: interruption.signal,
    })
    // A failure that the servers share is no finding, but it must not pass in silence.
    const hasFailed = outcome.death !== undefined || Object.values(outcome.groups).some(({ failed }) => failed > 0)
    if (options.verbose || hasFailed) printOutcome(server, outcome)
    return outcome
  })
  for (const { reference, subject, evidence } of findings) {
    console.log(`  WORSE than ${servers[reference].name}: ${subject}: ${evidence}`)
  }
  return findings.length > 0
}

/** Returns the exit code. */
async function compare(): Promise<number> {
  const servers = await prepareServers()
  buildGenerators()
  const noCgroups = await cgroupsMissing()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interruption.abort())
  console.log(
    `Comparing ${servers.build.name} with ${servers.previous.name} and etcd: seed ${options.seed}, Node.js ${process.version}`,
  )
  const startMs = performance.now()
  const minutes = (): number => (performance.now() - startMs) / 60_000
  const situations = drawSituations(options.seed)
  const worse: number[] = []
  let compared = 0
  let skipped = 0
  for (
    let number = 1;
    options.situation === undefined ? minutes() < options.minutes : number <= options.situation;
    number++
  ) {
    const situation = situations.next().value
    if (number < (options.situation ?? 1)) continue
    console.log(`\nSituation ${number}, at ${formatDecimal(minutes(), 1)} min: ${describeSituation(situation)}`)
    if (situation.memoryLimitMiB !== undefined && noCgroups !== undefined) {
      console.log(`  skipped: ${noCgroups}; run as root, or in a delegated cgroup`)
      skipped++
      continue
    }
    compared++
    if (!(await compareIn(situation, servers))) continue
    worse.push(number)
    console.log(`  To reproduce: ${commandFor(number)}`)
  }
  const list = worse.length === 0 ? '' : ` (${worse.join(', ')})`
  console.log(
    `\nWorse in ${worse.length} of ${compared} situations${list}, ${skipped} skipped, in ${formatDecimal(minutes(), 1)} min`,
  )
  return compared === 0 ? 2 : Number(worse.length > 0)
}

try {
  process.exitCode = await compare()
} catch (error) {
  const { aborted } = interruption.signal
  const advice = errorCode(error) === 'ENOSPC' ? `: free some space in ${tmpdir()}, or set TMPDIR` : ''
  console.error(aborted ? 'interrupted' : errorMessage(error) + advice)
  process.exitCode = aborted ? 130 : 2
}
