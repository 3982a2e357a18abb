/** `npm run sim -- --whole` and `npm run sim -- mutants`. The flags are described in test/sim/cluster/README.md. */
import { availableParallelism, constants } from 'node:os'
import { parseArgs } from 'node:util'
import { optionsOrExit, wholeNumber } from '../../support/command-line.ts'
import { directedPlan } from './directed-plans.ts'
import { mutants } from './mutants.ts'
import { generatePlan } from './plan.ts'
import type { Outcome } from './run.ts'
import { formatRunReport, Totals } from './runner/report.ts'
import { shrink } from './runner/shrink.ts'
import { Simulator } from './runner/simulator.ts'

const usage = `npm run sim -- --whole [--seconds 60] [--from SEED] [--jobs N] [--keep-going]   until a seed fails
npm run sim -- --whole --seed SEED [--only 3,6|none] [--trace] [--shrink]       one run, or some of its faults
npm run sim -- mutants [--mutant A,B] [--from SEED] [--jobs N]                  a failing seed for each mutant

--fast-path limits a search to the seeds in which every member has the fast path on.
--mutant NAME also breaks a rule in a search or a single run. See test/sim/cluster/README.md.`

/** A mutant that survives this many seeds counts as undetected. */
const seedsPerMutant = 500
const progressMs = 60_000

type Options = ReturnType<typeof parseOptions>

function parseOptions(args: string[]) {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean' } as const
  const texts = { seed: text, only: text, from: text, seconds: text, jobs: text, mutant: text }
  const flags = { whole: flag, mutants: flag, trace: flag, shrink: flag, 'keep-going': flag, 'fast-path': flag }
  const { values } = parseArgs({ args, options: { ...texts, ...flags } })
  const { seed, only, mutant } = values
  const alone = mutant === undefined ? [] : [mutant]
  const bundled = values.mutants ? (mutant?.split(',') ?? Object.keys(mutants)) : alone
  if (bundled.some((name) => !Object.hasOwn(mutants, name))) {
    throw new RangeError(`--mutant takes one of ${Object.keys(mutants).join(', ')}, got ${mutant}`)
  }
  if (seed === undefined && (only !== undefined || values.trace || values.shrink)) {
    throw new RangeError('--only, --trace and --shrink are about one run: name it with --seed')
  }
  if (values['fast-path'] && (seed !== undefined || values.mutants)) {
    throw new RangeError('--fast-path selects the seeds of a search: use it without --seed and mutants')
  }
  if (seed !== undefined && values.mutants) {
    throw new RangeError(`--seed runs one mutant: npm run sim -- --whole --seed ${seed} --mutant NAME`)
  }
  return {
    ...values,
    bundled,
    seed: seed === undefined ? undefined : wholeNumber('--seed', seed),
    only: only === 'none' ? [] : only?.split(',').map((number) => faultNumber(number, Number(seed))),
    from: wholeNumber('--from', values.from ?? String(values.mutants ? 1 : Date.now())),
    seconds: wholeNumber('--seconds', values.seconds ?? '60'),
    jobs: wholeNumber('--jobs', values.jobs ?? String(availableParallelism())),
  }
}

function faultNumber(text: string, seed: number): number {
  const number = wholeNumber('--only', text)
  if (generatePlan(seed, [number]).faults.length > 0) return number
  throw new RangeError(`--only: seed ${seed} has the faults 1 to ${generatePlan(seed).faults.length}, got ${number}`)
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

async function replay(seed: number, options: Options): Promise<boolean> {
  using simulator = await Simulator.open(options.bundled)
  const outcome = await simulator.run({ seed, only: options.only, mutant: options.mutant, verbose: options.trace })
  const passed = outcome.violation === undefined
  print(
    formatRunReport(
      options.shrink && !passed ? await shrink(simulator, outcome, options.mutant) : outcome,
      options.mutant,
    ),
  )
  return passed
}

async function search(options: Options): Promise<boolean> {
  print(`seeds from ${options.from} on, for ${options.seconds} s`)
  const over = AbortSignal.timeout(options.seconds * 1000)
  const totals = new Totals()
  let next = options.from
  let failures = 0
  setInterval(() => print(`so far ${failures} failed of ${totals.extent}`), progressMs).unref()
  await inParallel(options, async () => {
    using simulator = await Simulator.open(options.bundled)
    do {
      while (options['fast-path'] && generatePlan(next).profile.fastPath !== 1) next++
      const outcome = await simulator.run({ seed: next++, mutant: options.mutant })
      totals.add(outcome)
      if (outcome.violation === undefined) continue
      print(headlineOf(outcome))
      if (++failures === 1 && !options['keep-going'])
        print(formatRunReport(await shrink(simulator, outcome, options.mutant), options.mutant))
    } while (!over.aborted && (failures === 0 || options['keep-going']))
  })
  print(`${failures} failed of ${totals}`)
  return failures === 0
}

async function huntMutants(options: Options): Promise<boolean> {
  const names = [...options.bundled]
  const totals = new Totals()
  let survivors = 0
  await inParallel(options, async () => {
    using simulator = await Simulator.open(options.bundled)
    for (let name = names.shift(); name !== undefined; name = names.shift()) {
      const found = await findKillingSeed(name, { simulator, totals, from: options.from })
      if (found === undefined) survivors++
      const seeds = found === undefined ? seedsPerMutant : found.plan.seed - options.from + 1
      print(
        `${name.padEnd(32)} ${String(seeds).padStart(4)} seeds  ${found === undefined ? 'NOT FOUND' : headlineOf(found)}`,
      )
    }
  })
  print(`${survivors} not found in ${totals}`)
  return survivors === 0
}

/** Finds the first seed that fails with the mutant and passes without it. */
async function findKillingSeed(
  name: string,
  { simulator, totals, from }: { simulator: Simulator; totals: Totals; from: number },
): Promise<Outcome | undefined> {
  for (let seed = from; seed < from + seedsPerMutant; seed++) {
    const request = { seed, plan: directedPlan(name, seed) }
    const outcome = await simulator.run({ ...request, mutant: name })
    totals.add(outcome)
    if (outcome.violation !== undefined && (await simulator.run(request)).violation === undefined) return outcome
  }
  return undefined
}

function headlineOf({ plan, violation }: Outcome): string {
  return `seed ${plan.seed} breaks "${violation?.rule}": ${violation?.detail.split('\n', 1)[0]?.slice(0, 160)}`
}

async function inParallel({ jobs }: Options, job: () => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: jobs }, job))
}

async function main(options: Options): Promise<number> {
  if (options.seed !== undefined) return (await replay(options.seed, options)) ? 0 : 1
  return (await (options.mutants ? huntMutants(options) : search(options))) ? 0 : 1
}

// Exit explicitly, so that each simulator removes its directory.
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => process.exit(128 + constants.signals[signal]))
process.exitCode = await main(optionsOrExit(usage, parseOptions))
