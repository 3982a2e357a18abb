/** Runs the `sh` blocks of the tutorial in one shell, on free ports, and compares their output with the `text` blocks. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { freePorts } from '../../support/free-port.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const tutorialPort = /\b[123]?23(?:79|80)\b/g
const stepEnd = '--- end of step ---'

/** Stands in for the first terminal, and for the client's default endpoint. */
const startCluster = `node scripts/cluster.ts > cluster.log &
until grep -q 'Three members' cluster.log; do kill -0 $!; sleep 0.2; done
export KEELSONCTL_ENDPOINTS=127.0.0.1:2379
`

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
/** Masks the second column of `history`. */
const maskTimes = (output: string): string => output.replaceAll(/(?<=^\d+\t)[^\t]*/gm, 'TIME')

/** Replaces each port with a free one, which is the same in all texts. */
async function withFreePorts(...texts: string[]): Promise<string[]> {
  const fixed = [...new Set(texts.join('\n').match(tutorialPort))]
  const free = await freePorts(fixed.length)
  return texts.map((content) => content.replaceAll(tutorialPort, (port) => String(free[fixed.indexOf(port)])))
}

test('the commands of the tutorial succeed and print the output that it shows', {
  timeout: 240_000,
}, async (t) => {
  const [page = '', cluster = '', start = ''] = await withFreePorts(
    read('docs/tutorial.md'),
    read('scripts/cluster.ts'),
    startCluster,
  )
  const steps = [...page.matchAll(/^```sh\n([^`]+)```\n(?:[^`]+```text\n([^`]+)```)?/gm)]
  assert.equal(
    steps.filter(([, , output]) => output).length,
    page.match(/^```text/gm)?.length,
    'each output is checked',
  )
  const script = start + steps.map(([, commands]) => `${commands}echo '${stepEnd}'\n`).join('')

  // The parts of a clone that the tutorial uses.
  await using directory = await temporaryDirectory()
  mkdirSync(join(directory.path, 'scripts'))
  writeFileSync(join(directory.path, 'scripts/cluster.ts'), cluster)
  for (const path of ['dist', 'scripts/run-members.ts']) symlinkSync(join(root, path), join(directory.path, path))

  // The shell leads its own process group, so that its background members can be killed after a failure.
  const shell = spawn(
    'bash',
    ['-e', '-O', 'expand_aliases', '-c', `trap 'kill $(jobs -pr) 2>/dev/null || true; wait' EXIT\n${script}`],
    {
      cwd: directory.path,
      env: { ...process.env, TMPDIR: directory.path },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    },
  )
  t.after(() => {
    if (shell.pid !== undefined && shell.exitCode === null && shell.signalCode === null)
      process.kill(-shell.pid, 'SIGKILL')
  })
  const [stdout, stderr, [code]] = await Promise.all([text(shell.stdout), text(shell.stderr), once(shell, 'exit')])
  assert.equal(code, 0, `${stdout}\n${stderr}`)

  const outputs = maskTimes(stdout).split(`${stepEnd}\n`)
  for (const [index, [, commands, expected = '']] of steps.entries()) {
    assert.ok(outputs[index]?.endsWith(maskTimes(expected)), `${commands}\nprinted:\n${outputs[index]}`)
  }
})
