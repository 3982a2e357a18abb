/**
 * Runs the tests of the stage `quick`, which need only Node.js. `--stage=A,B` selects other stages of `run/stages.mjs`, and `--all`
 * selects every test. Directories and files select the tests below them: `npm test -- src/consensus/raft` runs one module. Other
 * options go to Node's test runner (`--test-name-pattern ...`).
 *
 * Most files in `test/` spend most of their time waiting, so more files run concurrently than there are processors.
 * `--test-concurrency=N` overrides the number.
 *
 * A file that runs for more than 15 minutes is treated as hung and fails by name, instead of blocking the run.
 * `--test-timeout=MS` overrides the limit.
 */
import { spawn } from 'node:child_process'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { compile } from './run/compile.mjs'
import { firstStage, stageOf, stages } from './run/stages.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
/** The most resource-intensive tests, in descending order. */
const first = ['test/k8s', 'test/chaos', 'test/clients', 'test/e2e', 'test']

const options = process.argv.slice(2).filter((word) => word.startsWith('-') && !/^--(all$|stage=)/.test(word))
const places = process.argv.slice(2).filter((word) => !word.startsWith('-'))

/** Returns the value of the last `--name=N` option. */
function numberOf(name, otherwise) {
  const word = options.findLast((option) => option.startsWith(`${name}=`))
  return word === undefined ? otherwise : Number(word.slice(name.length + 1))
}

function turnOf(file) {
  const turn = first.findIndex((place) => file.startsWith(join(place, '/')))
  return turn === -1 ? first.length : turn
}

function testsBelow(place) {
  const path = join(root, place)
  if (!existsSync(path)) {
    console.error(`no such file or folder: ${place}`)
    process.exit(1)
  }
  if (statSync(path).isFile()) return [place]
  return readdirSync(path, { withFileTypes: true }).flatMap((entry) => {
    const below = join(place, entry.name)
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : testsBelow(below)
    return entry.name.endsWith('.test.ts') ? [below] : []
  })
}

/** The stages whose tests run. */
function selectStages() {
  const withTests = Object.keys(stages).filter((name) => stages[name].tests !== undefined)
  const named = process.argv.flatMap((word) => /^--stage=(.*)/.exec(word)?.[1].split(',') ?? [])
  const unknown = named.find((name) => !withTests.includes(name))
  if (unknown !== undefined) {
    console.error(`no test files belong to a stage "${unknown}": use ${withTests.join(', ')}`)
    process.exit(2)
  }
  if (named.length > 0) return named
  return places.length > 0 || process.argv.includes('--all') ? withTests : [firstStage]
}

const found = (places.length > 0 ? places : ['src', 'scripts', 'test'])
  .flatMap(testsBelow)
  .sort()
  .sort((a, b) => turnOf(a) - turnOf(b))
const selected = selectStages()
const files = found.filter((file) => selected.includes(stageOf(file)))
if (files.length < found.length)
  console.log(`running ${files.length} of ${found.length} test files (${selected.join(', ')}); --all runs every file`)
if (files.length === 0) {
  console.error(`no tests below ${places.join(' ')}`)
  process.exit(1)
}
await compile()
const atOnce = numberOf('--test-concurrency', 2 * availableParallelism())
const timeoutMs = numberOf('--test-timeout', 15 * 60_000)
// Node.js 20 treats a file as a test too, and skips it entirely unless its name matches a pattern.
if (options.some((option) => option.startsWith('--test-name-pattern')))
  options.push('--test-name-pattern=\\.test\\.ts$')
const words = [...options, '--import', './test/run/use-compiled.mjs', 'test/run/files.mjs', atOnce, timeoutMs, ...files]
const child = spawn(process.execPath, words, {
  cwd: root,
  stdio: 'inherit',
  env: { KEELSON_VERIFY: '1', NODE_COMPILE_CACHE: join(root, 'node_modules/.cache/keelson-v8'), ...process.env },
})
child.on('exit', (code, signal) => process.exit(signal === null ? code : 1))
