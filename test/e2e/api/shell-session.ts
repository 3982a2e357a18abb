/**
 * A shell in its own namespaces, with private ports, processes and `/tmp`, so that README commands can run verbatim.
 */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { etcdctlProgram } from '../../support/etcd-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const asUser = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
const machine = [...asUser, '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc']

/** The reason to skip tests that need such a shell, or false if it is available. */
export const noSession =
  spawnSync('unshare', [...machine, 'sh', '-c', 'ip link set lo up && curl --version']).status !== 0 &&
  'needs curl, ip, and the right to make namespaces (unshare --net --mount --pid)'

const end = '\u0004'
/** Timeout for commands that take seconds on an idle machine. */
const limitMs = 240_000

export class ShellSession implements AsyncDisposable {
  readonly #shell: ChildProcess
  readonly #directory: AsyncDisposable
  #output = ''

  private constructor(shell: ChildProcess, directory: AsyncDisposable) {
    this.#shell = shell
    this.#directory = directory
    shell.stdout?.setEncoding('utf8').on('data', (text: string) => {
      this.#output += text
    })
  }

  /** Opens a shell in an empty home directory, with `keelson` and `etcdctl` on its PATH. */
  static async open(): Promise<ShellSession> {
    const directory = await temporaryDirectory()
    const { path } = directory
    for (const folder of ['bin', 'home', 'keelson']) await mkdir(join(path, folder))
    const programs = {
      keelson: `${process.execPath} /tmp/keelson/dist/cli/keelson.js`,
      etcdctl: spawnSync('which', [etcdctlProgram()], { encoding: 'utf8' }).stdout.trim(),
    }
    for (const [name, program] of Object.entries(programs)) {
      await writeFile(join(path, 'bin', name), `#!/bin/sh\nexec ${program} "$@"\n`, { mode: 0o755 })
    }
    const shell = spawn('unshare', [...machine, 'bash'], {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: { ...process.env, HOME: '/tmp/home', PATH: `/tmp/bin:${process.env['PATH']}`, TMPDIR: '/tmp' },
    })
    const session = new ShellSession(shell, directory)
    const mounts = `mount --bind '${root}' '${path}/keelson' && mount --rbind '${path}' /tmp`
    await session.run(`ip link set lo up && ${mounts} && cd /tmp/home`)
    return session
  }

  /** Runs a command to completion and returns its output. */
  async run(line: string): Promise<string> {
    this.#output = ''
    this.#shell.stdin?.write(`{ ${line}\n} 2>&1; printf '\\004'\n`)
    const printed = await eventually(`${line} finishes`, () => (this.#output.endsWith(end) ? this.#output : undefined))
    return printed.slice(0, -end.length)
  }

  /** Repeats a command until it prints exactly `expected`, since servers need time to start and replicate. */
  async shows(line: string, expected: string): Promise<void> {
    let printed = ''
    const isThere = async (): Promise<true | undefined> => {
      printed = await this.run(line)
      return printed.trim() === expected ? true : undefined
    }
    await eventually(`${line} printed ${expected}`, isThere, limitMs).catch(async (cause: unknown) => {
      throw new Error(`${line} prints ${printed}; the logs: ${await this.run('tail -n 5 /tmp/*.log')}`, { cause })
    })
  }

  /** Starts a background command. `name` identifies it for `stop`. */
  async start(name: string, line: string): Promise<void> {
    await this.run(`(exec ${line}) >>/tmp/${name}.log 2>&1 & echo $! >/tmp/${name}.pid`)
  }

  async stop(name: string): Promise<void> {
    await this.run(`kill $(cat /tmp/${name}.pid)`)
    await this.ended(name)
  }

  /** Waits until the command started as `name` has exited. */
  async ended(name: string): Promise<void> {
    await this.shows(`kill -0 $(cat /tmp/${name}.pid) 2>/dev/null || echo ended`, 'ended')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = new Promise((resolve) => this.#shell.once('close', resolve))
    this.#shell.stdin?.end('kill -9 $(jobs -p); exit\n')
    await closed
    await this.#directory[Symbol.asyncDispose]()
  }
}
