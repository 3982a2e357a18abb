/** `npm run sim -- replica`. See test/sim/replica/README.md. */
import { constants } from 'node:os'
import { parseArgs } from 'node:util'
import { optionsOrExit, wholeNumber } from '../../support/command-line.ts'
import { Totals } from '../cluster/runner/report.ts'
import { mutants } from './mutants.ts'
import { faultNames, generatePlan, type PlannedFault, scenarioNames } from './plan.ts'
import {
  findKillingRun,
  formatCommand,
  formatReport,
  openSimulator,
  planSweep,
  type ReplicaSimulator,
} from './search.ts'
import type { Outcome, RunRequest } from './worker.ts'

const usage = `npm run sim -- replica [--seconds 60] [--from SEED]                    random faults
npm run sim -- replica --sweep [--from SEED]                           each fault at each step
npm run sim -- replica --seed SEED [--faults STEP:NAME:MS,...|none] [--trace]   one run
npm run sim -- replica --mutants                                       a failing run for each mutant

--scenario NAME selects one of ${scenarioNames.join(', ')}.
--mutant NAME removes a safety rule. See test/sim/replica/README.md.`

type Options = ReturnType<typeof parseOptions>

function parseOptions(args: string[]) {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean' } as const
  const texts = { seed: text, from: text, seconds: text, scenario: text, faults: text, mutant: text }
  const { values } = parseArgs({ args, options: { ...texts, sweep: flag, mutants: flag, trace: flag } })
  const { seed, scenario, faults, mutant } = values
  if (seed === undefined && (faults !== undefined || values.trace)) {
    throw new RangeError('--faults and --trace are about one run: name it with --seed')
  }
  if ([seed, values.sweep, values.mutants].filter(Boolean).length > 1) {
    throw new RangeError('give only one of --seed, --sweep and --mutants')
  }
  return {
    ...values,
    seed: seed === undefined ? undefined : wholeNumber('--seed', seed),
    from: wholeNumber('--from', values.from ?? String(values.sweep ? 1 : Date.now())),
    seconds: wholeNumber('--seconds', values.seconds ?? '60'),
    scenario: scenario === undefined ? undefined : oneOf('--scenario', scenarioNames, scenario),
    mutant: mutant === undefined ? undefined : oneOf('--mutant', Object.keys(mutants), mutant),
    faults: faults === 'none' ? [] : faults?.split(',').map(parseFault),
  }
}

function oneOf<Name extends string>(flag: string, names: readonly Name[], text: string): Name {
  const name = names.find((each) => each === text)
  if (name === undefined) throw new RangeError(`${flag} takes one of ${names.join(', ')}, got "${text}"`)
  return name
}

function parseFault(text: string): PlannedFault {
  const [, step, name = '', forMs] = /^(\d+):([a-z-]+):(\d+)$/.exec(text) ?? []
  if (step === undefined)
    throw new RangeError(`--faults takes STEP:NAME:MS, such as 7:isolate-leader:4000, got "${text}"`)
  return { step: Number(step), name: oneOf('--faults', faultNames, name), forMs: Number(forMs) }
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

function formatHeadline({ request, violation }: Outcome): string {
  return `"${violation?.rule}": ${violation?.detail.split('\n', 1)[0]}\n  ${formatCommand(request)}`
}

async function* listRuns(
  simulator: ReplicaSimulator,
  { sweep, from, seconds, scenario, mutant }: Options,
): AsyncGenerator<RunRequest> {
  if (sweep) {
    for (const name of scenario === undefined ? scenarioNames : [scenario]) {
      const plans = await planSweep(simulator, { seed: from, scenario: name, mutant })
      print(`${name}: ${plans.at(-1)?.faults[0]?.step ?? 0} steps, ${plans.length} runs`)
      yield* plans
    }
    return
  }
  print(`seeds from ${from} on, for ${seconds} s`)
  const deadline = AbortSignal.timeout(seconds * 1000)
  for (let seed = from; !deadline.aborted; seed++) yield { ...generatePlan(seed, scenario), mutant }
}

async function search(simulator: ReplicaSimulator, options: Options): Promise<boolean> {
  const totals = new Totals()
  let failures = 0
  for await (const request of listRuns(simulator, options)) {
    const outcome = await simulator.run(request)
    totals.add(outcome)
    if (outcome.violation === undefined) continue
    failures++
    print(formatHeadline(outcome))
  }
  print(`${failures} failed of ${totals}`)
  return failures === 0
}

async function findMutants(simulator: ReplicaSimulator, names: readonly string[]): Promise<boolean> {
  let survivors = 0
  for (const name of names) {
    const outcome = await findKillingRun(simulator, name)
    if (outcome === undefined) survivors++
    print(`${name}: ${outcome === undefined ? 'NOT FOUND' : formatHeadline(outcome)}`)
  }
  return survivors === 0
}

async function main(options: Options): Promise<boolean> {
  const { seed, scenario, faults, mutant, trace } = options
  const names = Object.keys(mutants).filter((name) => (mutant === undefined ? options.mutants : name === mutant))
  using simulator = await openSimulator(names)
  if (options.mutants) return await findMutants(simulator, names)
  if (seed === undefined) return await search(simulator, options)
  const outcome = await simulator.run({
    ...generatePlan(seed, scenario),
    ...(faults && { faults }),
    mutant,
    verbose: trace,
  })
  print(formatReport(outcome))
  return outcome.violation === undefined
}

// Exit explicitly, so that the simulator removes its directory.
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => process.exit(128 + constants.signals[signal]))
process.exitCode = (await main(optionsOrExit(usage, parseOptions))) ? 0 : 1
