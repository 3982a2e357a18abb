/** The body of `.ci/run`: installs what the selected stages need, runs them, and prints one summary. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { readResults, summarize } from '../support/results.mjs'
import { firstStage, stages } from './stages.mjs'

const everyChange = Object.keys(stages).filter((name) => !stages[name].nightly)
const nightly = Object.keys(stages).filter((name) => stages[name].nightly)
const describe = (name) => `  ${name.padEnd(17)}${stages[name].summary}`
const usage = [
  'usage: .ci/run [--install | --list] [STAGE | nightly]...',
  '  --install        only install what the stages need',
  '  --list           print the names of the stages as JSON',
  '\nEvery change (the default):',
  ...everyChange.map(describe),
  '\nNightly:',
  ...nightly.map(describe),
].join('\n')

const results = []

function printHeading(title) {
  const seconds = Math.floor(process.uptime())
  console.log(`\n== ${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')} ${title}`)
}

/** Returns whether the command succeeded. A check that reports no tests of its own counts as one test. */
function run(commandLine, { isCheck = false } = {}) {
  printHeading(commandLine)
  const [command, ...args] = commandLine.split(' ')
  const directory = mkdtempSync(join(tmpdir(), 'keelson-ci-'))
  const file = join(directory, 'results')
  const env = { ...process.env, KEELSON_TEST_RESULTS: file }
  const { status, signal, error } = spawnSync(command, args, { stdio: ['ignore', 'inherit', 'inherit'], env })
  const reported = readResults(file)
  rmSync(directory, { recursive: true })
  results.push(...reported)
  if (status === 0 && isCheck && reported.length === 0) results.push({ passed: 1, failures: [], skipped: [] })
  if (status !== 0 && !reported.some(({ failures }) => failures.length > 0)) {
    const cause = error?.message ?? signal ?? `exit code ${status}`
    results.push({ passed: 0, failures: [`${commandLine}: ${cause}`], skipped: [] })
  }
  return status === 0
}

function install(names) {
  const isOnPath = (program) => process.env.PATH.split(delimiter).some((folder) => existsSync(join(folder, program)))
  const programs = Object.assign({}, ...names.map((name) => stages[name].packages))
  const packages = Object.entries(programs).flatMap(([program, name]) => (isOnPath(program) ? [] : [name]))
  const commands = [
    ...(packages.length === 0
      ? []
      : ['apt-get update -qq', `apt-get install -y -qq --no-install-recommends ${packages.join(' ')}`]),
    ...new Set(names.flatMap((name) => stages[name].tools ?? []).map((tool) => `npm run --silent tools -- ${tool}`)),
  ]
  return commands.every((command) => run(command))
}

function check(names) {
  const commands = names.flatMap((name) => stages[name].commands ?? []).map((command) => `npm run --silent ${command}`)
  const withTests = names.filter((name) => stages[name].tests !== undefined).join()
  if (withTests !== '') commands.push(withTests === firstStage ? 'npm test' : `npm test -- --stage=${withTests}`)
  return commands.map((command) => run(command, { isCheck: true })).every(Boolean)
}

/**
 * A failure in the first stage stops the run. The other stages of every change share one queue of test files, so that no processor
 * waits for the last file of a stage. Nightly stages run one by one, so that a tool that fails to install affects only its stage.
 */
function runStages(names) {
  if (names.includes(firstStage) && !check([firstStage])) return false
  const shared = names.filter((name) => name !== firstStage && everyChange.includes(name))
  const groups = [shared, ...names.filter((name) => nightly.includes(name)).map((name) => [name])]
  return groups.map((group) => install(group) && check(group)).every(Boolean)
}

const words = process.argv.slice(2)
const named = words
  .filter((word) => word !== '--install' && word !== '--list')
  .flatMap((word) => (word === 'nightly' ? nightly : [word]))
const unknown = named.find((name) => !Object.hasOwn(stages, name))
const selected = named.length > 0 ? [...new Set(named)] : everyChange

if (['help', '--help', '-h'].includes(unknown)) console.log(usage)
else if (unknown !== undefined) {
  console.error(`unknown stage "${unknown}"\n${usage}`)
  process.exitCode = 2
} else if (words.includes('--list')) console.log(JSON.stringify(selected))
else {
  console.log(`Node.js ${process.version}, stages: ${selected.join(', ')}`)
  const succeeded =
    run('node scripts/setup.mjs') && (words.includes('--install') ? install(selected) : runStages(selected))
  printHeading('summary')
  console.log(summarize(results))
  process.exitCode = succeeded ? 0 : 1
}
