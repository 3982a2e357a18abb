/**
 * `npm run suite -- mutants [TEXT...]`: checks that the tests detect each fault in `mutants.ts`, or each fault whose name
 * contains one of the texts. A name starts with the path of the patched file.
 *
 * The test files first run unchanged. Each then runs once per mutant, with the patch applied as the module is loaded, so
 * the working tree is never modified. The exit code is 0 only if every test file passes without its patches and fails
 * with each of them. A test that hangs does not count as failing.
 */
import { spawnSync } from 'node:child_process'
import { testFilesAtOnce } from '../support/concurrency.ts'
import { root } from '../support/patch.ts'
import { mutants } from './mutants.ts'
import { runMutant } from './run-mutant.ts'

const texts = process.argv.slice(2)
const selected = mutants.filter(({ name }) => texts.length === 0 || texts.some((text) => name.includes(text)))
if (selected.length === 0) {
  process.stderr.write(`no mutant's name contains ${texts.join(' or ')}: see test/mutants/mutants.ts\n`)
  process.exit(2)
}

const tests = new Set(selected.map(({ test }) => test))
if (spawnSync(process.execPath, ['test/run.ts', '--full', ...tests], { cwd: root, stdio: 'inherit' }).status !== 0) {
  process.stderr.write('the tests fail without any mutant\n')
  process.exit(1)
}

const waiting = selected.values()
let killed = 0

async function runWaiting(): Promise<void> {
  for (const mutant of waiting) {
    const outcome = await runMutant(mutant)
    if (outcome === 'killed') killed++
    process.stdout.write(`${outcome.padEnd(8)} ${mutant.name}${outcome === 'killed' ? '' : ` (${mutant.test})`}\n`)
  }
}

await Promise.all(Array.from({ length: testFilesAtOnce }, runWaiting))
process.stdout.write(`${killed} of ${selected.length} mutants killed\n`)
process.exitCode = killed === selected.length ? 0 : 1
