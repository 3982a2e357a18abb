import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { compiledPath, compiledUrl, compileModule } from '../support/compiled.ts'
import { patchedSources, root } from '../support/patch.ts'
import type { Mutant } from './mutate.ts'

const timeoutMs = 5 * 60_000

/**
 * Runs the mutant's test file in a new process, up to the first failure, because a later test may hang.
 * `test/run.ts` must have compiled the sources.
 * @throws Error if the patch does not apply or compile, because any test would then fail
 */
export async function runMutant({ patch, test }: Omit<Mutant, 'name'>): Promise<'killed' | 'survived' | 'hung'> {
  const modules: Record<string, string> = {}
  for (const [path, source] of patchedSources([patch])) {
    modules[compiledUrl(path)] = (await compileModule(path, source)).code
  }
  const hooks = ['--import', './test/mutants/use-patched.ts']
  const child = spawn(process.execPath, [...hooks, '--test-reporter=tap', compiledPath(test)], {
    cwd: root,
    env: { ...process.env, KEELSON_VERIFY: '1', TEST_FULL_FORM: '1', PATCHED_MODULES: JSON.stringify(modules) },
    stdio: ['ignore', 'pipe', 'ignore'],
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
  })
  let hasFailed = false
  createInterface(child.stdout).on('line', (line) => {
    if (!line.startsWith('not ok ')) return
    hasFailed = true
    child.kill('SIGKILL')
  })
  const [code] = await once(child, 'close')
  if (hasFailed) return 'killed'
  if (child.killed) return 'hung'
  return code === 0 ? 'survived' : 'killed'
}
