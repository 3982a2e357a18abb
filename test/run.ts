/**
 * Runs the tests of the stage `quick`, which need only Node.js. `--stage=A,B` selects other stages of `run/stages.ts`, and `--all`
 * selects every test. Directories and files select the tests below them: `npm test -- src/consensus/raft` runs one module. Other
 * options go to Node's test runner (`--test-name-pattern ...`).
 *
 * `--full` runs the full form of the selected files, or alone of all files that use `support/full-form.ts`.
 * `--verbose` prints every test, as a run of a single file does. `run/history.ts` describes `--resume` and `--failed`.
 *
 * `--test-concurrency=N` sets the number of files that run at once.
 *
 * A file in which no test passes for 15 minutes is treated as hung: it is killed and fails by name, instead of blocking the run.
 * `--test-timeout=MS` overrides the limit.
 */
import { spawn } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import { compile } from './run/compile.ts'
import { describeRun, pending, rerunOptions } from './run/history.ts'
import { hasVariants, root, sourceFiles, testFiles } from './run/sources.ts'
import { firstStage, stageOf, stages } from './run/stages.ts'
import { compiledPath } from './support/compiled.ts'
import { testFilesAtOnce } from './support/concurrency.ts'

/** The most resource-intensive tests, in descending order. */
const first = ['test/k8s', 'test/chaos', 'test/clients', 'test/e2e', 'test']

const isOwnOption = (word: string): boolean =>
  /^--(all$|full$|verbose$|stage=)/.test(word) || rerunOptions.includes(word)
const options = process.argv.slice(2).filter((word) => word.startsWith('-') && !isOwnOption(word))
const places = process.argv.slice(2).filter((word) => !word.startsWith('-'))
if (process.argv.includes('--full')) {
  process.env['TEST_FULL_FORM'] = '1'
  if (places.length === 0 && !process.argv.some((word) => /^--(all$|stage=)/.test(word)))
    places.push(...testFiles.filter(hasVariants))
}

/** Returns the value of the last `--name=N` option. */
function numberOf(name: string, otherwise: number): number {
  const word = options.findLast((option) => option.startsWith(`${name}=`))
  return word === undefined ? otherwise : Number(word.slice(name.length + 1))
}

function turnOf(file: string): number {
  const turn = first.findIndex((place) => file.startsWith(`${place}/`))
  return turn === -1 ? first.length : turn
}

function testsBelow(place: string): string[] {
  const path = resolve(root, place)
  if (!existsSync(path)) {
    console.error(`no such file or folder: ${place}`)
    process.exit(1)
  }
  if (statSync(path).isFile()) return [relative(root, path).replaceAll(sep, '/')]
  return testFiles.filter((file) => join(root, file).startsWith(join(path, '/')))
}

/** The stages whose tests run. */
function selectStages(): string[] {
  const withTests = Object.keys(stages).filter((name) => stages[name]?.directories !== undefined)
  const named = process.argv.flatMap((word) => /^--stage=(.*)/.exec(word)?.[1]?.split(',') ?? [])
  const unknown = named.find((name) => !withTests.includes(name))
  if (unknown !== undefined) {
    console.error(`no test files belong to a stage "${unknown}": use ${withTests.join(', ')}`)
    process.exit(2)
  }
  if (named.length > 0) return named
  return places.length > 0 || process.argv.includes('--all') ? withTests : [firstStage]
}

const found = [...new Set(places.length > 0 ? places.flatMap(testsBelow) : testFiles)]
  .sort()
  .sort((a, b) => turnOf(a) - turnOf(b))
const selected = selectStages()
const inStages = found.filter((file) => selected.includes(stageOf(file)))
if (inStages.length < found.length)
  console.log(
    `${inStages.length} of ${found.length} test files belong to ${selected.join(', ')}; --all runs every file`,
  )
if (inStages.length === 0) {
  console.error(`no tests below ${places.join(' ')}`)
  process.exit(1)
}

process.chdir(root)
// `.ci/run` passes the option in a variable, which also reaches a runner that a suite starts.
const { KEELSON_TEST_RERUN, ...inherited } = process.env
const rerun = process.argv.findLast((word) => rerunOptions.includes(word)) ?? KEELSON_TEST_RERUN
const run = describeRun()
const files = pending(run, rerun, inStages)
if (rerun !== undefined) console.log(`${rerun}: running ${files.length} of ${inStages.length} test files`)
const unchecked = rerun === '--failed' ? pending(run, '--resume', inStages).length - files.length : 0
if (unchecked > 0)
  console.log(`${unchecked} others have not passed on these sources with ${run.variant}: --resume runs them`)

await compile()
const atOnce = numberOf('--test-concurrency', testFilesAtOnce)
const timeoutMs = numberOf('--test-timeout', 15 * 60_000)
const isFiltered = options.some((option) => /^--test-(name-pattern|skip-pattern|only)/.test(option))
// Node.js treats a file as a test too, and skips it entirely unless its name matches a pattern.
if (options.some((option) => option.startsWith('--test-name-pattern')))
  options.push('--test-name-pattern=\\.test\\.js$')
const words = [
  ...options,
  'test/run/files.ts',
  ...(process.argv.includes('--verbose') || found.length === 1 ? ['--verbose'] : []),
  ...(isFiltered ? [] : [`--record=${JSON.stringify(run)}`]),
  String(atOnce),
  String(timeoutMs),
  ...files.map((file) => (sourceFiles.includes(file) ? compiledPath(file) : file)),
]
const child = spawn(process.execPath, words, {
  stdio: 'inherit',
  env: { KEELSON_VERIFY: '1', NODE_COMPILE_CACHE: join(root, '.cache/v8'), ...inherited },
})
child.on('exit', (code, signal) => process.exit(signal === null ? code : 1))
