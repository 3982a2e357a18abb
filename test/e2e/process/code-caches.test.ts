/** The code caches of the programs: those that the image's build trains, and those that an installation from npm fills. */
import assert from 'node:assert/strict'
import { chmodSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import { fullFormOnly } from '../../support/full-form.ts'
import { cacheReports, copyAsInImage, imageEnvironment } from '../../support/image-programs.ts'
import { projectRoot } from '../../support/installation.ts'
import { KeelsonProcess, type StartOptions } from '../../support/keelson-process.ts'
import { runCommand } from '../../support/run-command.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const debug = { NODE_DEBUG: 'keelson' }

/** Shortens the reports to words such as `accepted keelsonctl` and `none keelson`. */
function outcomes(stderr: string): string[] {
  return cacheReports(stderr).map((report) => {
    const [, outcome = 'none', script] = /^(?:V8 (\w+))?.*\/([a-z-]+)[.-][^/]*$/.exec(report) ?? []
    return `${outcome} ${script ?? report}`
  })
}

async function runVersion(args: readonly string[], env: NodeJS.ProcessEnv): Promise<[string, ...string[]]> {
  const { status, stdout, stderr } = await runCommand(process.execPath, [...args, 'version'], {
    env: { ...env, ...debug },
  })
  assert.equal(status, 0, stderr)
  return [stdout.split(':')[0] ?? '', ...outcomes(stderr)]
}

/** Starts a member as in production, and returns its distinct outcomes. */
async function startMember(t: TestContext, options: Partial<StartOptions>): Promise<string[]> {
  const env = { ...options.env, ...debug }
  await using member = await KeelsonProcess.start({ ...options, env, dataDir: testDirectory(t), sizesV8Pool: true })
  return [...new Set(outcomes(member.lines.map(({ msg }) => msg).join('\n')))]
}

describe('an installation from npm', () => {
  test('keelsonctl saves its cache once for each command and exit code', async (t) => {
    const env = { TMPDIR: testDirectory(t) }
    const readInode = (): number => {
      const files = readdirSync(env.TMPDIR, { recursive: true, encoding: 'utf8' })
      return statSync(join(env.TMPDIR, files.find((name) => name.endsWith('.cache')) ?? assert.fail(files.join()))).ino
    }
    assert.deepEqual(await runVersion([keelsonctlProgram], env), ['keelsonctl version', 'none keelsonctl'])
    const first = readInode()
    assert.deepEqual(await runVersion([keelsonctlProgram], env), ['keelsonctl version', 'accepted keelsonctl'])
    assert.equal(readInode(), first)
    await runCommand(process.execPath, [keelsonctlProgram, 'get'], { env })
    assert.notEqual(readInode(), first)
  })

  test("a member's second start uses the caches of its first, although the first was killed", async (t) => {
    const env = { TMPDIR: testDirectory(t) }
    assert.ok((await startMember(t, { env })).includes('none keelson-server'))
    assert.deepEqual(await startMember(t, { env }), ['accepted keelson', 'accepted keelson-server'])
  })

  test('nothing is cached in a directory that other users can write to, or with NODE_DISABLE_COMPILE_CACHE', async (t) => {
    const TMPDIR = testDirectory(t)
    await runVersion([keelsonctlProgram], { TMPDIR, NODE_DISABLE_COMPILE_CACHE: '1' })
    chmodSync(TMPDIR, 0o777)
    await runVersion([keelsonctlProgram], { TMPDIR })
    assert.deepEqual(readdirSync(TMPDIR), [])
  })

  test('a cache that cannot be written does not fail the command', async (t) => {
    const env = { TMPDIR: testDirectory(t), ...debug }
    const words = ['-c', 'ulimit -f 1 && exec "$@"', 'sh', process.execPath, keelsonctlProgram, 'version']
    const { status, stderr } = await runCommand('/bin/sh', words, { env })
    assert.equal(status, 0, stderr)
    assert.match(stderr, /cannot write the code cache: .*EFBIG/)
  })
})

describe('the image', { skip: fullFormOnly }, () => {
  const copy = testDirectory({ after })
  const program = join(copy, 'dist/cli/keelson.js')
  const keelsonctl = join(copy, 'dist/cli/keelsonctl.js')
  const script = join(copy, 'dist/programs/keelsonctl.cjs')
  const cache = `${script}.cache`
  before(() => copyAsInImage(projectRoot, copy))

  /** Changes a file until the end of the test. */
  function change(t: TestContext, path: string, edit: (text: string) => string): void {
    const original = readFileSync(path, 'latin1')
    writeFileSync(path, edit(original), 'latin1')
    t.after(() => writeFileSync(path, original, 'latin1'))
  }

  for (const limitMiB of [128, 256, 1024, 0]) {
    test(`V8 accepts a member's caches with --memory-limit-bytes of ${limitMiB} MiB`, async (t) => {
      const args = [`--memory-limit-bytes=${limitMiB * 2 ** 20}`, '--quota-backend-bytes=16000000000']
      const found = await startMember(t, { program, args, env: { NODE_DISABLE_COMPILE_CACHE: '1' } })
      assert.deepEqual(found, ['accepted keelson', 'accepted keelson-server'])
    })
  }

  test("V8 accepts keelsonctl's cache", async () => {
    const found = await runVersion([keelsonctl], imageEnvironment.keelsonctl)
    assert.deepEqual(found, ['keelsonctl version', 'accepted keelsonctl'])
  })

  test('a program runs under V8 flags that reject its cache', async () => {
    const found = await runVersion(['--expose-gc', keelsonctl], imageEnvironment.keelsonctl)
    assert.deepEqual(found, ['keelsonctl version', 'rejected keelsonctl', 'none keelsonctl'])
  })

  test('a program runs with a damaged cache', async (t) => {
    change(t, cache, (text) => text.slice(0, 1000).padEnd(text.length - 1000, 'x') + text.slice(-1000))
    const found = await runVersion([keelsonctl], imageEnvironment.keelsonctl)
    assert.deepEqual(found, ['keelsonctl version', 'none keelsonctl'])
  })

  test('a change of the script takes effect although it keeps the length', async (t) => {
    change(t, script, (text) => text.replaceAll('ctl version: ', 'ctl VERSION: '))
    const found = await runVersion([keelsonctl], imageEnvironment.keelsonctl)
    assert.deepEqual(found, ['keelsonctl VERSION', 'none keelsonctl'])
  })

  test('each inlined package has its license', () => {
    const directory = join(copy, 'dist/programs')
    const scripts = readdirSync(directory).filter((name) => name.endsWith('.cjs'))
    const text = scripts.map((name) => readFileSync(join(directory, name), 'utf8')).join('\n')
    const inlined = new Set(text.match(/(?<=^\/\/ .*node_modules\/)(@[^/]+\/)?[^/]+/gm))
    assert.ok(inlined.has('prom-client') && inlined.has('@grpc/grpc-js'))
    const licenses = readFileSync(join(directory, 'LICENSES.txt'), 'utf8')
    assert.deepEqual(new Set(licenses.match(/^\S+(?= \d+\.\d+\.\d+$)/gm)), inlined)
  })

  const faults: Record<string, [RegExp, (t: TestContext) => void]> = {
    'a member cannot start': [
      /exited with 1/,
      (t) => {
        renameSync(join(copy, 'dist/native'), join(copy, 'native'))
        t.after(() => renameSync(join(copy, 'native'), join(copy, 'dist/native')))
      },
    ],
    'a cache cannot be saved': [
      /EISDIR/,
      (t) => {
        rmSync(cache)
        mkdirSync(cache)
        t.after(() => rmSync(cache, { recursive: true }))
      },
    ],
  }
  for (const [name, [message, cause]] of Object.entries(faults)) {
    test(`the training fails if ${name}`, async (t) => {
      cause(t)
      const { status, stderr } = await runCommand(process.execPath, [join(copy, 'deploy/train-code-caches.ts')])
      assert.equal(status, 1)
      assert.match(stderr, message)
    })
  }
})
