/**
 * Keeps the outcome of each test file and each command of a stage in `.cache/test-results.jsonl`, below the working directory.
 * `--resume` then leaves out what has passed on the same sources, and `--failed` repeats only what failed in its last run.
 *
 * An outcome is `passed`, `failed`, `partial` or `aborted`. A partial run left out tests, so it does not count as a pass. An aborted
 * command failed outside its test files, for example while it built a tool.
 */
import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { git } from './git.ts'

export type Outcome = 'passed' | 'failed' | 'partial' | 'aborted'

export interface Run {
  readonly commit: string | undefined
  readonly variant: string
}

interface RunRecord extends Run {
  readonly name: string
  readonly outcome: Outcome
}

const historyFile = '.cache/test-results.jsonl'
export const rerunOptions = ['--resume', '--failed']
/** These variables change what a test file checks, so a result counts only for the same values. */
const variantVariable =
  /^(SEEDS?|CRASH_ROUNDS|ENDS|EVERY_STEP|REPLICA_STEPS|LOAD_SECONDS|TEST_FULL_FORM|KEELSON_(PREVIOUS|WALK|CONFORMANCE_.*))$/

/** The commit, followed by a digest of any uncommitted changes. Undefined outside a git checkout. */
function describeSources(): string | undefined {
  const head = git(['rev-parse', 'HEAD'])
  const status = git(['status', '--porcelain', '-z', '--no-renames', '-uall'])
  if (head.status !== 0 || status.status !== 0) return undefined
  const paths = status.stdout
    .split('\0')
    .slice(0, -1)
    .map((line) => line.slice(3))
  if (paths.length === 0) return head.stdout.trim()
  const changes = createHash('sha256')
  for (const path of paths.sort()) {
    changes
      .update(`\0${path}\0`)
      .update(statSync(path, { throwIfNoEntry: false })?.isFile() ? readFileSync(path) : '\0')
  }
  return `${head.stdout.trim()}+${changes.digest('hex').slice(0, 12)}`
}

/** What the results of a run are valid for. Call it before the run starts. */
export function describeRun(): Run {
  const variables = Object.entries(process.env).filter(([name]) => variantVariable.test(name))
  const variant = [process.version, ...variables.map((pair) => pair.join('=')).sort()].join(' ')
  return { commit: describeSources(), variant }
}

export function recordOutcome(run: Run, name: string, outcome: Outcome, seconds: number): void {
  const record = { name, outcome, seconds: Number(seconds.toFixed(1)), ...run, time: new Date().toISOString() }
  mkdirSync(dirname(historyFile), { recursive: true })
  // The leading newline separates the record from a line that a crash has cut short.
  appendFileSync(historyFile, `\n${JSON.stringify(record)}`)
}

/** The last record of each name that has the variant of `run`. */
function readLastRecords(run: Run): Map<string, RunRecord> {
  const lines = existsSync(historyFile) ? readFileSync(historyFile, 'utf8').split('\n') : []
  const records = lines.filter((line) => line.endsWith('Z"}')).map((line): RunRecord => JSON.parse(line))
  return new Map(records.filter(({ variant }) => variant === run.variant).map((record) => [record.name, record]))
}

/** Returns the `names` that must run. `option` is one of `rerunOptions`, or undefined for an ordinary run. */
export function pending(run: Run, option: string | undefined, names: readonly string[]): readonly string[] {
  if (option === undefined) return names
  const last = readLastRecords(run)
  return names.filter((name) => {
    const { outcome, commit } = last.get(name) ?? {}
    if (option === '--failed') return outcome === 'failed' || outcome === 'aborted'
    return outcome !== 'passed' || commit === undefined || commit !== run.commit
  })
}

/** The option for the test files of a command. An aborted command has no failed file, so with `--failed` it would run no test. */
export function optionForFiles(run: Run, option: string | undefined, command: string): string | undefined {
  return option === '--failed' && readLastRecords(run).get(command)?.outcome === 'aborted' ? '--resume' : option
}
