import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtProgram, KeelsonProcess } from '../../support/keelson-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { commandOutput, runCommand } from '../../support/run-command.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const skip = process.platform !== 'linux' && 'needs Linux'

// An IPC channel prevents the restart.
for (const told of [false, true]) {
  test(`a server started as etcd has that name and its flags, ${told ? 'without' : 'after'} a restart`, {
    skip: (told && fullFormOnly) || skip,
  }, async () => {
    await using directory = await temporaryDirectory()
    const program = join(directory.path, 'etcd')
    symlinkSync(builtProgram, program)
    await using server = await KeelsonProcess.start({
      program,
      told,
      sizesV8Pool: true,
      dataDir: `${program}.data`,
      args: ['--name=last'],
    })
    assert.equal(readFileSync(`/proc/${server.pid}/comm`, 'utf8'), 'etcd\n')
    const separator = told ? ' ' : '\0'
    const words = readFileSync(`/proc/${server.pid}/cmdline`, 'utf8').replace(/\0+$/, '').split(separator)
    assert.deepEqual([words[0], words.at(-1)], [program, '--name=last'])
  })
}

test("etcdctl and etcdutl print etcd's version lines", async () => {
  await using directory = await temporaryDirectory()
  symlinkSync(keelsonctlProgram, join(directory.path, 'etcdctl'))
  const env = { ...process.env, PATH: `${directory.path}:${process.env['PATH']}` }
  const etcdutl = fileURLToPath(new URL('../../../deploy/etcdutl', import.meta.url))
  assert.match(
    await commandOutput('etcdctl', ['version'], { env }),
    /^etcdctl version: 3\.7\.\d+\nAPI version: 3\.7\n$/,
  )
  assert.match(
    await commandOutput('sh', [etcdutl, 'version'], { env }),
    /^etcdutl version: 3\.7\.\d+\nAPI version: 3\.7\n$/,
  )
})

const scripts = join(builtProgram, '../../programs')
const readScripts = (): string[] =>
  readdirSync(scripts)
    .filter((name) => /\.c?js$/.test(name))
    .map((name) => readFileSync(join(scripts, name), 'utf8'))

test('the scripts use platform/io/node-http.ts instead of importing node:http', () => {
  assert.ok(!readScripts().some((text) => /(from |require\()"node:http"/.test(text)))
})

test("keelsonctl's second script does not require grpc-js, which the image inlines into the first", () => {
  assert.ok(!readFileSync(join(scripts, 'keelsonctl-more.cjs'), 'utf8').includes('require("@grpc/grpc-js")'))
})

test('the scripts are ASCII, which V8 keeps in one byte for each character', () => {
  const lines = readScripts().flatMap((text) => text.match(/^.*\P{ASCII}.*$/gmu) ?? [])
  assert.deepEqual(lines, [])
})

test('this Node.js can require every package that a script loads, also those that are ES modules', {
  skip: fullFormOnly,
}, async () => {
  const required = readScripts().flatMap((text) => text.match(/\brequire\("(?!node:)[^"]+"\)/g) ?? [])
  assert.ok(required.includes('require("@kubernetes/client-node")'))
  const code = ['require("reflect-metadata")', ...new Set(required)].join(';')
  assert.deepEqual(await runCommand(process.execPath, ['--input-type=commonjs', '--eval', code], { cwd: scripts }), {
    status: 0,
    stdout: '',
    stderr: '',
  })
})

test('keelsonctl loads its second script only for a command that needs it', { skip: fullFormOnly }, async () => {
  const env = { ...minimalEnv, NODE_DEBUG: 'keelson', NODE_DISABLE_COMPILE_CACHE: '1' }
  const scriptsOf = async (...args: string[]) =>
    (await runCommand(process.execPath, [keelsonctlProgram, ...args], { env })).stderr.match(/[\w-]+(?=\.cjs$)/gm)
  assert.deepEqual(await scriptsOf('version'), ['keelsonctl'])
  assert.deepEqual(await scriptsOf('snapshot', 'status', keelsonctlProgram), ['keelsonctl', 'keelsonctl-more'])
})

test('a server runs, and its backup is encrypted, even if Node.js may not require ES modules', {
  skip: fullFormOnly,
}, async () => {
  await using directory = await temporaryDirectory()
  const env = { ...minimalEnv, NODE_OPTIONS: '--no-experimental-require-module' }
  await using server = await KeelsonProcess.start({ dataDir: join(directory.path, 'data'), env })
  const recipient = await identityToRecipient(await generateIdentity())
  const save = ['snapshot', 'save', join(directory.path, 'backup.db.age'), `--recipient=${recipient}`]
  const args = [keelsonctlProgram, `--endpoints=${server.endpoint}`, ...save]
  assert.match(await commandOutput(process.execPath, args, { env }), /^Snapshot saved at/m)
})

/** Returns the frame of `runProgram` in a stack trace of `keelsonctl`. */
async function traceKeelsonctl(...nodeArgs: string[]): Promise<{ path: string; line: number }> {
  const traceOutput = 'process.stdout.write = () => { console.error(new Error().stack); process.exit() }'
  const args = [...nodeArgs, `--import=data:text/javascript,${traceOutput}`, keelsonctlProgram, '--help']
  const { stderr } = await runCommand(process.execPath, args, { env: minimalEnv })
  const [, path = '', line] = /at runProgram \((.+):(\d+):\d+\)/.exec(stderr) ?? assert.fail(stderr)
  return { path, line: Number(line) }
}

for (const [nodeArgs, file] of [
  [[], 'dist/programs/keelsonctl.cjs'],
  [['--enable-source-maps'], 'src/tools/keelsonctl/shared/program.ts'],
] as const) {
  test(`a stack trace names the function and its line in ${file}`, {
    skip: nodeArgs.length > 0 && fullFormOnly,
  }, async () => {
    const { path, line } = await traceKeelsonctl(...nodeArgs)
    assert.ok(path.endsWith(file), path)
    assert.match(
      readFileSync(path, 'utf8').split('\n')[line - 1] ?? '',
      /^ +await write\d*\(streams\d*\.stdout, \[\w+\.text\]\);?$/,
    )
  })
}

test('the programs refuse an older Node.js, and name the one that they need', () => {
  const pretend = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "24.24.0" })'
  for (const program of [builtProgram, keelsonctlProgram]) {
    const { status, stderr } = spawnSync(process.execPath, ['--import', pretend, program, '--help'], {
      encoding: 'utf8',
    })
    assert.equal(status, 1)
    assert.match(stderr, /^Error: keelson(ctl)? needs Node\.js 26\.5\.1 or later, but .* is 24\.24\.0: install/)
  }
})

test('keelsonctl fails if a file takes only a part of its output', async () => {
  await using directory = await temporaryDirectory()
  const script = 'ulimit -f 1; exec "$0" "$1" --help >"$2"'
  const args = ['-c', script, process.execPath, keelsonctlProgram, join(directory.path, 'help.txt')]
  const { status, stderr } = await runCommand('sh', args)
  assert.notEqual(status, 0)
  assert.match(stderr, /^Error: .*EFBIG/)
})

test('keelsonctl reports a full device without a stack trace', { skip }, async () => {
  const args = ['-c', 'exec "$0" "$1" --help >/dev/full', process.execPath, keelsonctlProgram]
  const { status, stderr } = await runCommand('sh', args)
  assert.notEqual(status, 0)
  assert.match(stderr, /^Error: .*ENOSPC.*\n$/)
})
