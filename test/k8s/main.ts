/**
 * `npm run suite -- kubernetes`: builds any missing control plane binaries and runs all tests of this directory in
 * full. `--lean` runs the short form that CI runs for every change. `--build` only builds the binaries.
 * Other arguments, such as paths, go to the test runner.
 */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { hasGo } from '../support/install.ts'
import { controlPlaneMissing, programsFolder, script } from '../support/kubernetes/control-plane.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
if (process.platform === 'linux' && process.getuid?.() === 0 && hasGo()) {
  const built = spawnSync(script('build'), [programsFolder()], { stdio: ['ignore', 'inherit', 'inherit'] })
  if (built.status !== 0) process.exit(built.status ?? 1)
} else if (process.argv.includes('--build')) {
  process.stderr.write('cannot build the Kubernetes control plane: it needs Linux, root and Go on the PATH\n')
  process.exit(1)
}
if (!process.argv.includes('--build')) process.exit(runTests())

function runTests(): number {
  const problem = controlPlaneMissing()
  if (problem !== undefined) process.stderr.write(`skipped: ${problem}\n`)
  const form = process.argv.includes('--lean') ? [] : ['--full']
  const words = process.argv.slice(2).filter((word) => word !== '--lean')
  const places = words.every((word) => word.startsWith('-')) ? ['test/k8s'] : []
  const { status } = spawnSync(process.execPath, ['test/run.ts', ...form, ...places, ...words], {
    cwd: root,
    stdio: 'inherit',
  })
  return status ?? 1
}
