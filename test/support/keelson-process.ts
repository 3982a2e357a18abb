/** Runs the built `keelson` program on loopback, with its own data directory and system-assigned ports. */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { totalmem } from 'node:os'
import { fileURLToPath } from 'node:url'
import { runtimeEnvironment } from '../../src/server/app/runtime-environment.ts'
import { chooseProfile } from '../../src/server/app/runtime-profile.ts'
import type { StartupSettings } from '../../src/server/app/startup-settings.ts'
import { LoggedProcess, type ProcessOptions } from './logged-process.ts'

export const builtProgram = fileURLToPath(new URL('../../dist/cli/keelson.js', import.meta.url))

export type { Exit, LogLine } from './logged-process.ts'

export interface StartOptions extends Pick<ProcessOptions, 'env' | 'logLinesMax'> {
  /** Created by `temporaryDirectory` and kept across restarts. */
  readonly dataDir: string
  readonly args?: readonly string[]
  /** A command and arguments that wrap `node keelson.js`, such as a shell that sets limits. */
  readonly wrapper?: readonly string[]
  /** The command that runs Node.js. Defaults to this process's executable. */
  readonly node?: readonly string[]
  /** Options for Node itself. */
  readonly nodeArgs?: readonly string[]
  /** Lets the server size V8's thread pool and young generation, and restart for that, as in production. */
  readonly sizesV8Pool?: boolean
  /** Port to bind; 0 lets the system choose. */
  readonly port?: number
  /** Opens an IPC channel for `tell`. */
  readonly told?: boolean
  /** Path of `keelson.js`. Defaults to this checkout's build. */
  readonly program?: string | undefined
}

/**
 * A server restarts itself to apply missing options, which takes a third of the CPU time of its start. It therefore gets them in
 * advance, unless the test may have changed its memory limit, on which they depend.
 */
function presetSettings({
  sizesV8Pool,
  program,
  wrapper = [],
  nodeArgs = [],
  args = [],
  env = {},
}: StartOptions): StartupSettings {
  if (sizesV8Pool === true) return { nodeOptions: [], env: {} }
  const settings = [...nodeArgs, ...args, ...Object.entries(env).map(String)]
  const mayBeLimited = wrapper.length > 0 || settings.some((word) => /memory.limit|space.size|config.file/i.test(word))
  if (mayBeLimited) return { nodeOptions: ['--v8-pool-size=1'], env: {} }
  const { semiSpaceMiB, malloc } = chooseProfile(totalmem())
  // Another build has its own settings for malloc.
  const isThisBuild = (program ?? builtProgram) === builtProgram
  return { nodeOptions: ['--v8-pool-size=1', `--max-semi-space-size=${semiSpaceMiB}`], env: isThisBuild ? malloc : {} }
}

export class KeelsonProcess extends LoggedProcess {
  /** `127.0.0.1:port`, set once the process serves clients. */
  endpoint = ''

  /** Starts the program without waiting for it. */
  static spawn(options: StartOptions): KeelsonProcess {
    const path = options.program ?? builtProgram
    if (!existsSync(path)) throw new Error(`${path} is missing: run \`npm run build\` first`)
    const url = `http://127.0.0.1:${options.port ?? 0}`
    const preset = presetSettings(options)
    const words = [
      ...(options.wrapper ?? []),
      ...(options.node ?? [process.execPath]),
      ...preset.nodeOptions,
      ...(options.nodeArgs ?? []),
      path,
      `--data-dir=${options.dataDir}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      // The last occurrence of a flag wins, so a test can override this.
      '--listen-peer-urls=http://127.0.0.1:0',
      ...(options.args ?? []),
    ]
    const env = { ...runtimeEnvironment, ...preset.env, ...options.env }
    return new KeelsonProcess(words, { env, ipc: options.told, logLinesMax: options.logLinesMax })
  }

  /** Starts the program with exactly these arguments, without waiting for it. */
  static spawnWith(words: readonly string[], path = builtProgram): KeelsonProcess {
    return KeelsonProcess.spawnCommand([process.execPath, path, ...words])
  }

  /** Starts a command that ends up executing the program, without waiting for it. */
  static spawnCommand(words: readonly string[]): KeelsonProcess {
    return new KeelsonProcess(words)
  }

  /** Starts one of the two proxies on a free port and waits until it serves. */
  static async startProxy(
    name: 'gateway' | 'grpc-proxy',
    args: readonly string[],
    more: Readonly<Record<string, string>> = {},
  ): Promise<KeelsonProcess> {
    const words = [builtProgram, name, 'start', '--listen-addr=127.0.0.1:0', ...args]
    const started = new KeelsonProcess([process.execPath, ...words], { env: more })
    const ready = name === 'gateway' ? 'ready to proxy client requests' : 'started gRPC proxy'
    started.endpoint = String((await started.#waitForStartup(ready))['address'])
    return started
  }

  /** Starts the program and waits until it serves clients. */
  static async start(options: StartOptions): Promise<KeelsonProcess> {
    const started = KeelsonProcess.spawn(options)
    const line = await started.#waitForStartup('now serving client')
    await started.#waitForStartup('ready to serve client requests')
    started.endpoint = String(line['bound'])
    return started
  }

  /** Sends a message to a module that the test preloaded into this process, and waits for its response. */
  async tell(message: object): Promise<void> {
    const response = once(this.child, 'message')
    this.child.send(message)
    await this.waitFor(`the process responds to ${JSON.stringify(message)}`, response)
  }

  #waitForStartup(message: string) {
    return this.killOnFailure(this.waitForLine(({ msg }) => msg === message))
  }
}

/** Asserts that a start fails. Kills a program that starts nevertheless, because it would keep the test file running. */
export async function assertStartFails(starting: Promise<KeelsonProcess>, reason: RegExp): Promise<void> {
  await assert.rejects(async () => (await starting).kill(), reason)
}
