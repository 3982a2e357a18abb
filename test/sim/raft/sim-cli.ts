/** Simulates Raft groups for a given time, or replays one seed. */
import { parseArgs } from 'node:util'
import { optionsOrExit } from '../../support/command-line.ts'
import { brokenEarlyCommitRules } from '../../support/raft/broken-early-commit-rules.ts'
import { brokenFastRules } from '../../support/raft/broken-fast-rules.ts'
import { type BrokenRule, brokenRules } from '../../support/raft/broken-rules.ts'
import { defaultSteps, type Failure, lastLines, runSeed } from './run-seed.ts'
import { runSeeds } from './run-seeds.ts'

const usage = `npm run sim -- [--seconds 60] [--from SEED]   Raft groups, until a seed fails
npm run sim -- --seed SEED                    one run, with its trace
npm run sim -- --whole --help                 the simulation of whole members

--steps N sets the length of a run; --break RULE breaks a rule on purpose. See test/sim/raft/README.md.`

/** Number of trace lines printed with a failure. */
const traceLines = 60

interface Arguments {
  readonly seed: number | undefined
  readonly seconds: number
  readonly from: number
  readonly steps: number
  readonly broken: BrokenRule | undefined
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

function parseArguments(args: readonly string[]): Arguments {
  const text = { type: 'string' } as const
  const options = { seed: text, seconds: text, from: text, steps: text, break: text }
  const { values } = parseArgs({ args: [...args], options })
  return {
    seed: values.seed === undefined ? undefined : parseWhole('--seed', values.seed),
    seconds: parseWhole('--seconds', values.seconds ?? '60'),
    // Default to a time-based seed, so that each long run covers new seeds.
    from: parseWhole('--from', values.from ?? String(Date.now())),
    steps: parseWhole('--steps', values.steps ?? String(defaultSteps)),
    broken: values.break === undefined ? undefined : parseRule(values.break),
  }
}

function parseWhole(name: string, value: string): number {
  const number = Number(value)
  if (!Number.isSafeInteger(number) || number < 0) throw new RangeError(`${name} takes a whole number, got ${value}`)
  return number
}

function parseRule(value: string): BrokenRule {
  const rules = Object.keys({ ...brokenRules, ...brokenFastRules, ...brokenEarlyCommitRules })
  if (rules.includes(value)) return value as BrokenRule
  throw new RangeError(`--break takes one of ${rules.join(', ')}, got ${value}`)
}

function printFailure({ seed, step, what }: Failure, { steps, broken }: Arguments): void {
  for (const line of lastLines(seed, { steps, broken }, traceLines)) print(line)
  print(`\nFAILED  seed ${seed}  step ${step}\n${what}\n`)
  const flags = `${steps === defaultSteps ? '' : ` --steps ${steps}`}${broken === undefined ? '' : ` --break ${broken}`}`
  print(`run it again with its whole trace: npm run sim -- --seed ${seed}${flags}`)
}

function replay(seed: number, { steps, broken }: Arguments): number {
  const { failure, stats } = runSeed(seed, { steps, broken, trace: print })
  print(
    `\n${Object.entries(stats)
      .map(([what, count]) => `${what} ${count}`)
      .join('  ')}`,
  )
  print(
    failure === undefined ? `\nseed ${seed} passed` : `\nFAILED  seed ${seed}  step ${failure.step}\n${failure.what}`,
  )
  return failure === undefined ? 0 : 1
}

async function search(options: Arguments): Promise<number> {
  const { seconds, from, steps, broken } = options
  print(`seeds from ${from} on, ${steps} steps each, for ${seconds} s`)
  const timeUp = new AbortController()
  setTimeout(() => timeUp.abort(), seconds * 1000).unref()
  const { signal } = timeUp
  const { runs, failure } = await runSeeds({ first: from, steps, signal, ...(broken && { broken }) })
  print(`${runs} runs`)
  if (failure !== undefined) printFailure(failure, options)
  return failure === undefined ? 0 : 1
}

async function main(options: Arguments): Promise<number> {
  return options.seed === undefined ? await search(options) : replay(options.seed, options)
}

process.exitCode = await main(optionsOrExit(usage, parseArguments))
