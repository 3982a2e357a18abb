/** Checks the package's list of files. The full form also runs `npm pack` in a clone, and installs the tarball without a compiler. */

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join, relative } from 'node:path'
import { type TestContext, test } from 'node:test'
import { readFirstSnippet } from '../../support/client-guide.ts'
import { etcdctl, etcdctlMissing } from '../../support/etcdctl.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import {
  assertProgramsWork,
  emptyProject,
  type Machine,
  machineWithoutCompiler,
  noPrebuiltRocksDb,
  projectRoot,
} from '../../support/installation.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { commandOutput } from '../../support/run-command.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

/** Installed by the test instead of as a development dependency, because only one example uses it. */
const vitest = 'vitest@4.1.12'

/** Copies `paths` and the files that decide whether npm packs them. Even a dry run compresses every packed file. */
async function copyForPacking(t: TestContext, paths: readonly string[]): Promise<string> {
  const copy = join(testDirectory(t), 'package')
  const filter = (source: string): boolean => {
    const name = relative(projectRoot, source)
    if (name === '' || ['package.json', '.gitignore', '.npmignore'].includes(basename(name))) return true
    return paths.some((path) => path === name || path.startsWith(`${name}/`))
  }
  await cp(projectRoot, copy, { recursive: true, filter })
  return copy
}

test('the package contains the entry points of package.json, and the console', async (t) => {
  const manifest = JSON.parse(await readFile(join(projectRoot, 'package.json'), 'utf8'))
  const entryPoints =
    JSON.stringify([manifest.bin, manifest.exports]).match(/dist\/[^"]+/g) ?? assert.fail('none found')
  const required = [...entryPoints, 'dist/programs/keelsonctl.cjs', 'dist/protocols/console/page/app.js']
  const cwd = isFullForm ? projectRoot : await copyForPacking(t, required)
  const args = ['pack', '--dry-run', '--ignore-scripts', '--json']
  const [tarball] = Object.values<{ files: { path: string }[] }>(JSON.parse(await commandOutput('npm', args, { cwd })))
  const packed = new Set(tarball?.files.map(({ path }) => path))
  assert.deepEqual(
    required.filter((path) => !packed.has(path)),
    [],
  )
})

test('the tarball installs without a compiler', { skip: fullFormOnly || noPrebuiltRocksDb }, async (t) => {
  const machine = await machineWithoutCompiler(t)
  const { home, clone, run } = machine
  const orphan = 'dist/consensus/raft/source-is-gone.js'
  await mkdir(join(clone, 'dist/consensus/raft'), { recursive: true })
  await writeFile(join(clone, orphan), '')
  const packed = join(home, (await run(clone, 'npm', 'pack', '--silent', '--pack-destination', home)).trim())
  const project = await emptyProject(machine)

  await t.test('as a dependency, with the console and the client', async () => {
    await run(project, 'npm', 'install', packed)
    await assertProgramsWork(machine, join(project, 'node_modules/.bin'))

    const program = join(project, 'node_modules/.bin/keelson')
    await using server = await KeelsonProcess.start({ dataDir: join(home, 'data'), program })
    const served = async (name: string) => (await fetch(`http://${server.endpoint}/ui/${name}`)).text()
    assert.match(await served('app.js'), /Tree of keys/)
    assert.match(await served('licenses.txt'), /^preact \d[\s\S]*Permission is hereby granted/m)

    const { code, output } = readFirstSnippet(server.endpoint)
    await writeFile(join(project, 'example.mjs'), code.replace('keelson-client', 'keelson/client'))
    assert.equal(await run(project, 'node', 'example.mjs'), output)
  })

  await t.test('a replaced dependency takes effect in each program, also once it has a code cache', async () => {
    const replaced = { convict: ['keelson', '--version'], '@grpc/grpc-js': ['keelsonctl', 'version'] } as const
    const runInstalled = ([name, arg]: readonly [string, string]) => run(project, `node_modules/.bin/${name}`, arg)
    const forks = new Map<string, string>()
    for (const [name, command] of Object.entries(replaced)) {
      await runInstalled(command)
      const fork = await mkdtemp(join(home, 'fork-'))
      await writeFile(join(fork, 'package.json'), JSON.stringify({ name, version: '99.0.0' }))
      await writeFile(join(fork, 'index.js'), `console.log('fork of ${name}'); process.exit()`)
      forks.set(name, fork)
    }
    await installOverrides(machine, project, forks)
    for (const [name, command] of Object.entries(replaced))
      assert.equal(await runInstalled(command), `fork of ${name}\n`)
    await installOverrides(machine, project, new Map())
  })

  await t.test('output without a source is not packed', () => {
    assert.ok(!existsSync(join(project, 'node_modules/keelson', orphan)))
  })

  await t.test('the examples for node:test and Vitest pass', async () => {
    await cp(join(projectRoot, 'examples'), project, { recursive: true })
    await run(project, 'node', 'node-test/sessions.test.mjs')
    await run(project, 'npm', 'install', '--ignore-scripts', vitest)
    await run(
      project,
      'node_modules/.bin/vitest',
      'run',
      '--dir=vitest',
      '--testTimeout=120000',
      '--hookTimeout=120000',
    )
  })

  await t.test('globally', async () => {
    await run(home, 'npm', 'install', '--global', packed)
    await assertProgramsWork(machine, machine.globalBin)
  })

  for (const [size, flags] of [
    [1, []],
    [1, ['--enable-c-raft']],
    [3, ['--enable-fast-path']],
  ] as const) {
    await t.test(
      `the global commands accept Voyager-DB's command lines: ${[`cluster of ${size}`, ...flags].join(' ')}`,
      (t) => checkVoyagerCluster(t, machine, size, flags),
    )
  }
})

/** The directory of the package that replaces each dependency. */
type Forks = ReadonlyMap<string, string>

/** Installs the project again, with npm's `overrides` set to exactly these forks. */
async function installOverrides({ run }: Machine, project: string, forks: Forks): Promise<void> {
  const overrides: Record<string, string> = {}
  for (const [name, fork] of forks)
    overrides[name] = `file:${join(fork, (await run(fork, 'npm', 'pack', '--silent')).trim())}`
  const manifest = join(project, 'package.json')
  await writeFile(manifest, JSON.stringify({ ...JSON.parse(await readFile(manifest, 'utf8')), overrides }))
  for (const name of ['package-lock.json', 'node_modules']) await rm(join(project, name), { recursive: true })
  await run(project, 'npm', 'install')
}

async function checkVoyagerCluster(
  t: TestContext,
  machine: Machine,
  size: number,
  flags: readonly string[],
): Promise<void> {
  const { home, globalBin, run } = machine
  const ports = await freePorts(2 * size)
  const clientPorts = ports.slice(0, size)
  const peerPorts = ports.slice(size)
  const cluster = peerPorts.map((port, i) => `n${i + 1}=http://127.0.0.1:${port}`).join()
  const data = await mkdtemp(join(home, 'data-'))
  const members = clientPorts.map((port, i) => {
    const words = [
      '--name',
      `n${i + 1}`,
      `--data-dir=${data}/${i}`,
      `--client-listen=:${port}`,
      `--peer-listen=:${peerPorts[i]}`,
    ]
    return KeelsonProcess.spawnWith([...words, ...flags, '--initial-cluster', cluster], join(globalBin, 'keelson'))
  })
  t.after(() => Promise.all(members.map((member) => member.kill())))
  for (const member of members) await member.waitForLine(({ msg }) => msg === 'ready to serve client requests')

  const keelsonctl = (...args: string[]) => run(home, join(globalBin, 'keelsonctl'), ...args)
  assert.equal(await keelsonctl(`--endpoints=:${clientPorts[0]}`, 'put', 'foo', 'bar'), 'OK\n')
  assert.equal(await keelsonctl('--endpoint', `localhost:${clientPorts.at(-1)}`, 'get', 'foo'), 'foo\nbar\n')
  await t.test('the members also serve etcdctl', { skip: etcdctlMissing() ?? false }, async () => {
    assert.equal((await etcdctl(`127.0.0.1:${clientPorts.at(-1)}`, ['get', 'foo'])).stdout, 'foo\nbar\n')
  })
}
