/** A user's machine for the installation tests: this Node.js with its npm, a fresh clone of Keelson, and no working compiler. */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdir, writeFile } from 'node:fs/promises'
import { delimiter, dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { longLimitMs } from './deadline.ts'
import { KeelsonProcess } from './keelson-process.ts'
import { temporaryDirectory } from './temporary-directory.ts'

export const projectRoot = fileURLToPath(new URL('../..', import.meta.url))
const notCloned = new Set([
  '.cache',
  '.git',
  'node_modules',
  'dist',
  'coverage',
  'keelson-data',
  'release',
  'deploy/rocksdb/built',
])

export interface Machine {
  readonly home: string
  /** The working tree of this project, without anything that was installed or built. */
  readonly clone: string
  /** Where `npm install --global` puts programs. */
  readonly globalBin: string
  readonly env: Readonly<Record<string, string | undefined>>
  /** Runs a program and returns its stdout. Fails if the program fails or calls a compiler. */
  run(cwd: string, program: string, ...args: string[]): Promise<string>
}

export async function machineWithoutCompiler(t: TestContext): Promise<Machine> {
  const directory = await temporaryDirectory()
  t.after(() => directory[Symbol.asyncDispose]())
  const home = directory.path
  const clone = join(home, 'clone')
  await cp(projectRoot, clone, { recursive: true, filter: (path) => !notCloned.has(path.slice(projectRoot.length)) })

  const traps = join(home, 'traps')
  const sprung = join(home, 'compiler-was-called')
  await mkdir(traps)
  for (const name of ['cc', 'c++', 'gcc', 'g++', 'clang', 'clang++', 'make']) {
    await writeFile(join(traps, name), `#!/bin/sh\ntouch '${sprung}'\nexit 127\n`, { mode: 0o755 })
  }
  const prefix = join(home, 'global')
  await mkdir(join(prefix, 'lib'), { recursive: true })
  const env = {
    // A user does not install from inside `npm test`, which exports the settings of this project.
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(npm_.*|GIT_.*|CC|CXX|MAKE)$/i.test(name))),
    PATH: [traps, dirname(process.execPath), process.env['PATH']].join(delimiter),
    npm_config_prefix: prefix,
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
    npm_config_fund: 'false',
  }
  const run = async (cwd: string, program: string, ...args: string[]): Promise<string> => {
    const { stdout } = await promisify(execFile)(program, args, { cwd, env, maxBuffer: 64 << 20, timeout: longLimitMs })
    assert.ok(!existsSync(sprung), `${program} ${args.join(' ')} called a compiler`)
    return stdout
  }
  return { home, clone, globalBin: join(prefix, 'bin'), env, run }
}

/** Turns the clone into a git repository with one commit, and returns its URL for npm. */
export async function commitClone({ clone, run }: Machine): Promise<string> {
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com']
  await run(clone, 'git', 'init', '--quiet')
  await run(clone, 'git', 'add', '.')
  await run(clone, 'git', ...author, 'commit', '--quiet', '-m', 'test')
  return `git+${pathToFileURL(clone)}`
}

/** Creates an empty npm project and returns its directory. */
export async function emptyProject({ home }: Machine): Promise<string> {
  const project = join(home, 'project')
  await mkdir(project)
  await writeFile(join(project, 'package.json'), '{}')
  return project
}

/** Checks the programs in `bin`: all three run, and a member on RocksDB stores a key. */
export async function assertProgramsWork(machine: Machine, bin: string, extension = ''): Promise<void> {
  const pathOf = (name: string): string => join(bin, name + extension)
  const run = (name: string, ...args: string[]): Promise<string> => machine.run(machine.home, pathOf(name), ...args)
  assert.match(await run('keelson', '--version'), /^etcd Version: /)
  assert.match(await run('keelson-controller', '--help'), /--help/)
  assert.match(await run('kubectl-keelson', '--help'), /kubectl keelson \[command\]/)

  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, program: pathOf('keelson') })
  assert.equal(await run('keelsonctl', '--endpoints', server.endpoint, 'put', 'foo', 'bar'), 'OK\n')
  assert.ok(existsSync(join(data.path, 'member/state/CURRENT')), 'the engine is RocksDB')
}

/** Installing without a compiler is only promised where the package has a prebuilt RocksDB. */
export const noPrebuiltRocksDb: string | false =
  process.platform !== 'darwin' && process.arch !== 'x64' && `RocksDB must be compiled on ${process.arch}`
