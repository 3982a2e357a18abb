/** The body of `.ci/run`: installs what the selected stages need, runs them, and prints one summary. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { type Result, readResults, summarize } from '../support/results.ts'
import { describeRun, optionForFiles, pending, recordOutcome, rerunOptions } from './history.ts'
import { changedPaths, describeSelection, selectTests } from './selection.ts'
import { formatMinutes, StageTimes } from './stage-times.ts'
import { firstStage, stageNamed, stageOf, stages } from './stages.ts'

const everyChange = Object.keys(stages).filter((name) => !stageNamed(name).nightly)
const nightly = Object.keys(stages).filter((name) => stageNamed(name).nightly)
const describe = (name: string): string => `  ${name.padEnd(17)}${stageNamed(name).summary}`
const usage = [
  'usage: .ci/run [OPTION] [STAGE | nightly]...',
  '       .ci/run [OPTION] changed [BASE]   what the changes since BASE need (default: origin/main)',
  '  --install        only install what the stages need',
  '  --list           print the names of the stages as JSON, or the selection for a change',
  '  --resume         leave out what has already passed on these sources',
  '  --failed         run only what failed in its last run',
  '\nEvery change (the default):',
  ...everyChange.map(describe),
  '\nNightly:',
  ...nightly.map(describe),
].join('\n')

/** The row of the times for everything that is installed. */
const installation = 'installation'
const options = ['--install', '--list', ...rerunOptions]
const words = process.argv.slice(2)
const rerun = words.findLast((word) => rerunOptions.includes(word))
const results: Result[] = []
const times = new StageTimes()

function printHeading(title: string): void {
  console.log(`\n== ${formatMinutes(process.uptime())} ${title}`)
}

interface RunOptions {
  /** The stage whose command this is. Undefined for test files, whose time counts for their own stages. */
  readonly stage?: string
  readonly isCheck?: boolean
  readonly files?: readonly string[]
  readonly option?: string | undefined
}

/** Returns whether the command succeeded. A check that reports no tests of its own counts as one test. */
function run(commandLine: string, { stage, isCheck = false, files = [], option = rerun }: RunOptions = {}): boolean {
  printHeading(files.length === 0 ? commandLine : `${commandLine} (${files.length} files)`)
  const [command = '', ...args] = [...commandLine.split(' '), ...files]
  const directory = mkdtempSync(join(tmpdir(), 'keelson-ci-'))
  const file = join(directory, 'results')
  const env = { ...process.env, KEELSON_TEST_RESULTS: file, KEELSON_TEST_RERUN: option }
  const startSeconds = process.uptime()
  const { status, signal, error } = spawnSync(command, args, { stdio: ['ignore', 'inherit', 'inherit'], env })
  const reported = readResults(file)
  rmSync(directory, { recursive: true })
  results.push(...reported)
  const seconds = process.uptime() - startSeconds
  if (stage === undefined) times.divide(seconds, reported)
  else times.add(stage, seconds)
  if (status === 0 && isCheck && reported.length === 0) results.push({ passed: 1, failures: [], skipped: [] })
  if (status !== 0 && !reported.some(({ failures }) => failures.length > 0)) {
    const cause = error?.message ?? signal ?? `exit code ${status}`
    results.push({ passed: 0, failures: [`${commandLine}: ${cause}`], skipped: [], isAborted: true })
  }
  return status === 0
}

function install(selected: readonly string[]): boolean {
  const names = selected.flatMap((name) => [name, ...(stageNamed(name).toolsOf ?? [])])
  if (selected.some((name) => stageNamed(name).usesImageEngine)) names.push('engine')
  // A package is recognized by a program on the PATH, or by a file's absolute path.
  const isPresent = (file: string) =>
    process.env['PATH']?.split(delimiter).some((folder) => existsSync(resolve(folder, file)))
  const programs: Record<string, string> = Object.assign({}, ...names.map((name) => stageNamed(name).packages))
  const packages = Object.entries(programs).flatMap(([program, name]) => (isPresent(program) ? [] : [name]))
  const commands = [
    ...(packages.length === 0
      ? []
      : ['apt-get update -qq', `apt-get install -y -qq --no-install-recommends ${packages.join(' ')}`]),
    ...new Set(
      names.flatMap((name) => stageNamed(name).tools ?? []).map((tool) => `npm run --silent tools -- ${tool}`),
    ),
  ]
  return commands.every((command) => run(command, { stage: installation }))
}

/** Runs an npm script of a stage, and keeps its outcome. */
function runScript(script: string, stage: string): boolean {
  const name = `npm run --silent ${script}`
  const current = describeRun()
  if (pending(current, rerun, [name]).length === 0) {
    printHeading(`${name}: left out by ${rerun}`)
    return true
  }
  const startSeconds = process.uptime()
  const earlier = results.length
  const option = optionForFiles(current, rerun, name)
  const succeeded = run(name, { stage, isCheck: true, option })
  const own = results.slice(earlier)
  const isPartial = option === '--failed' || own.some(({ skipped }) => skipped.length > 0)
  const success = isPartial ? 'partial' : 'passed'
  const failure = own.some(({ isAborted }) => isAborted) ? 'aborted' : 'failed'
  recordOutcome(current, name, succeeded ? success : failure, process.uptime() - startSeconds)
  return succeeded
}

function check(names: readonly string[]): boolean {
  const engine = names.some((name) => stageNamed(name).usesImageEngine) ? 'suite -- image-engine ' : ''
  const outcomes = names.flatMap((name) =>
    (stageNamed(name).commands ?? []).map((script) => runScript(engine + script, name)),
  )
  const withTests = names.filter((name) => stageNamed(name).directories !== undefined).join()
  const test = engine === '' ? 'npm test' : `npm run --silent ${engine}test`
  const tests = withTests === firstStage ? test : `${test} -- --stage=${withTests}`
  if (withTests !== '') outcomes.push(run(tests, { isCheck: true }))
  return outcomes.every(Boolean)
}

/**
 * A failure in the first stage stops the run. The other stages of every change share one queue of test files, so that no processor
 * waits for the last file of a stage. Nightly stages run one by one, so that a tool that fails to install affects only its stage.
 */
function runStages(names: readonly string[]): boolean {
  if (names.includes(firstStage) && !check([firstStage])) return false
  const shared = names.filter((name) => name !== firstStage && everyChange.includes(name))
  const groups = [shared, ...names.filter((name) => nightly.includes(name)).map((name) => [name])]
  return groups.map((group) => install(group) && check(group)).every(Boolean)
}

/** Installs the tools of the stages if that is all that was asked for, or else calls `runChecks`. Prints the summary. */
function execute(names: readonly string[], runChecks: () => boolean): void {
  console.log(`Node.js ${process.version}, stages: ${names.join(', ')}`)
  const succeeded =
    run('node scripts/setup.mjs', { stage: installation }) &&
    (words.includes('--install') ? install(names) : runChecks())
  printHeading('summary')
  console.log(times.describe())
  console.log(summarize(results))
  process.exitCode = succeeded ? 0 : 1
}

function exitWithUsage(message: string): never {
  console.error(`${message}\n${usage}`)
  process.exit(2)
}

function runNamed(operands: readonly string[]): void {
  const named = operands.flatMap((word) => (word === 'nightly' ? nightly : [word]))
  const unknown = named.find((name) => !Object.hasOwn(stages, name))
  if (unknown !== undefined) exitWithUsage(`unknown stage "${unknown}"`)
  const selected = named.length > 0 ? [...new Set(named)] : everyChange
  if (words.includes('--list')) console.log(JSON.stringify(selected))
  else execute(selected, () => runStages(selected))
}

function findChanges([base, extra]: readonly string[]): ReturnType<typeof changedPaths> {
  if (extra !== undefined) exitWithUsage(`unexpected argument "${extra}": "changed" takes one base`)
  try {
    return changedPaths(base)
  } catch (error) {
    return exitWithUsage((error as Error).message)
  }
}

function runChanged(operands: readonly string[]): void {
  const { base, paths } = findChanges(operands)
  if (paths.length === 0) exitWithUsage(`nothing has changed since ${base}: name an earlier commit, such as HEAD~1`)
  const selection = selectTests(paths)
  console.log([`Changed since ${base}:`, ...paths].join('\n  '))
  console.log(`Selected:\n${describeSelection(selection)}`)
  if (words.includes('--list')) return

  const { files, fullForm } = selection
  const fullFormStages = fullForm.map(stageOf).map((name) => (name === 'kubernetes' ? 'kubernetes-full' : name))
  const names = [...new Set([...files.map(stageOf), ...fullFormStages])]
  const runFiles = (command: string, files: readonly string[]) =>
    files.length === 0 || run(command, { isCheck: true, files })
  const runTests = () => [runFiles('npm test --silent --', files), runFiles('npm test --silent -- --full', fullForm)]
  execute(names, () => runScript('lint', firstStage) && install(names) && runTests().every(Boolean))
}

const operands = words.filter((word) => !options.includes(word))
if (operands.some((word) => ['help', '--help', '-h'].includes(word))) console.log(usage)
else if (operands[0] === 'changed') runChanged(operands.slice(1))
else runNamed(operands)
