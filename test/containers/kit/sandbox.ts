/** Controls a sandbox of `scripts/sandbox.sh` from the outside. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { toolCache } from '../../support/install.ts'
import { projectRoot } from '../../support/installation.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { fetchNode, mainRelease } from '../../support/node-releases.mjs'
import { commandOutput } from '../../support/run-command.ts'
import type { ImageStore } from './images.ts'
import { script } from './names.ts'
import { programDirectories } from './programs.ts'

export type Runtime = 'docker' | 'containerd'

const logLinesShown = 30

/** Why the kernel cannot run a sandbox, or undefined if it can. */
export async function kernelProblem(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'it is not Linux'
  return (await commandOutput(script('sandbox'), ['check', toolCache])).trim() || undefined
}

export class Sandbox implements AsyncDisposable {
  /** The directory with all files of the sandbox. It has the same path inside, and is removed with the sandbox. */
  readonly state: string
  #holder: LoggedProcess | undefined

  /** Only names the sandbox, which another process may have started. */
  constructor(name: string) {
    this.state = join(toolCache, `sandbox-${name}`)
  }

  /** The sandbox stops when this process exits, even if it is killed. `shared` names further directories to keep readable. */
  async start(runtime: Runtime, shared: readonly string[] = []): Promise<void> {
    const path = [join(this.state, 'bin'), fetchNode(mainRelease), ...programDirectories].join(':')
    const up = [script('sandbox'), 'up', this.state, path, ...shared, projectRoot, toolCache]
    const env = { USERNS: runtime === 'docker' ? '0' : '1' }
    this.#holder = new LoggedProcess(['setpriv', '--pdeathsig=TERM', ...up], { env })
    await this.#holder.waitForLine(({ msg }) => msg === 'the sandbox is ready')
    writeFileSync(join(this.state, 'runtime'), runtime)
    this.#linkPrograms()
  }

  get runtime(): Runtime {
    return readFileSync(join(this.state, 'runtime'), 'utf8') as Runtime
  }

  /** Runs a command with this process's input and output, and returns its exit code. */
  async attach(...command: readonly string[]): Promise<number> {
    const child = spawn(script('sandbox'), ['run', this.state, ...command], { cwd: projectRoot, stdio: 'inherit' })
    const [code] = await once(child, 'exit')
    return code ?? 1
  }

  /** Runs a step of the setup. A failure includes the end of each daemon's log. */
  async run(...command: readonly string[]): Promise<void> {
    try {
      await commandOutput(script('sandbox'), ['run', this.state, ...command])
    } catch (cause) {
      throw new Error(`${command.join(' ')} failed in the sandbox\n${this.#daemonLogs()}`, { cause })
    }
  }

  /** Copies an image into the runtime. Containers that already run keep their image. */
  async load(store: ImageStore, image: string, name: string): Promise<void> {
    const archive = join(this.state, `image-${process.pid}.tar`)
    store.save(image, name, archive)
    if (this.runtime === 'docker') await this.run('docker', 'load', '--input', archive)
    else await this.run('ctr', '--namespace=k8s.io', 'images', 'import', archive)
    rmSync(archive)
  }

  /** Resolves when the sandbox that this process started has stopped. */
  async stopped(): Promise<void> {
    await this.#holder?.exited
  }

  async down(): Promise<void> {
    await commandOutput(script('sandbox'), ['down', this.state])
  }

  /** Stops the sandbox only if this process started it. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#holder?.stop()
    if (this.#holder?.exit?.code === 1) throw new Error(`the sandbox failed\n${this.#holder.describe()}`)
  }

  /** Puts the work tree's programs on the sandbox's PATH, and writes `run`, the shortest way to run a command by hand. */
  #linkPrograms(): void {
    const writeScript = (path: string, words: readonly string[]): void =>
      writeFileSync(path, `#!/bin/sh\nexec '${words.join("' '")}' "$@"\n`, { mode: 0o755 })
    const { bin } = JSON.parse(readFileSync(join(projectRoot, 'package.json'), 'utf8')) as { bin: object }
    mkdirSync(join(this.state, 'bin'))
    for (const [name, file] of Object.entries(bin))
      writeScript(join(this.state, 'bin', name), ['node', join(projectRoot, file)])
    writeScript(join(this.state, 'run'), [script('sandbox'), 'run', this.state])
  }

  #daemonLogs(): string {
    const directory = join(this.state, 'logs')
    const tail = (file: string) => readFileSync(join(directory, file), 'utf8').split('\n').slice(-logLinesShown)
    return readdirSync(directory)
      .flatMap((file) => [`--- ${file}`, ...tail(file)])
      .join('\n')
  }
}
