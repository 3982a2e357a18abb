/** Runs the built `keelson` program on loopback, with its own data directory and system-assigned ports. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'

export const builtProgram = fileURLToPath(new URL('../../dist/cli/keelson.js', import.meta.url))

export interface LogLine {
  readonly level: string
  readonly msg: string
  readonly [field: string]: unknown
}

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

export interface StartOptions {
  /** Created by `temporaryDirectory` and kept across restarts. */
  readonly dataDir: string
  readonly args?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  /** A command and arguments that wrap `node keelson.js`, such as a shell that sets limits. */
  readonly wrapper?: readonly string[]
  /** The command that runs Node.js. Defaults to this process's executable. */
  readonly node?: readonly string[]
  /** Options for Node itself. */
  readonly nodeArgs?: readonly string[]
  /** Port to bind; 0 lets the system choose. */
  readonly port?: number
  /** Opens an IPC channel for `tell`. */
  readonly told?: boolean
  /** Path of `keelson.js`. Defaults to this checkout's build. */
  readonly program?: string | undefined
}

/** A generous startup timeout. Anything slower counts as hung. */
const startTimeoutMs = 180_000
/** The shutdown timeout, which includes whatever a member waits for before it exits. */
const endTimeoutMs = 120_000

export class KeelsonProcess implements AsyncDisposable {
  readonly lines: LogLine[] = []
  readonly stdout: string[] = []
  readonly exited: Promise<Exit>
  /** `127.0.0.1:port`, set once the process serves clients. */
  endpoint = ''
  readonly #child: ChildProcess
  readonly #waiting = new Set<{ test: (line: LogLine) => boolean; resolve: (line: LogLine) => void }>()

  private constructor(child: ChildProcess) {
    this.#child = child
    for (const stream of [child.stdout, child.stderr]) {
      if (stream === null) continue
      createInterface({ input: stream }).on('line', (text) => {
        if (stream === child.stdout) this.stdout.push(text)
        this.#onLine(text)
      })
    }
    // A program that cannot be started emits `close` only if this event is handled.
    child.on('error', ({ message }) => this.lines.push({ level: 'error', msg: message }))
    this.exited = new Promise((resolve) => child.on('close', (code, signal) => resolve({ code, signal })))
  }

  /** Starts the program without waiting for it. */
  static spawn(options: StartOptions): KeelsonProcess {
    const path = options.program ?? builtProgram
    if (!existsSync(path)) throw new Error(`${path} is missing: run \`npm run build\` first`)
    const url = `http://127.0.0.1:${options.port ?? 0}`
    const words = [
      ...(options.wrapper ?? []),
      ...(options.node ?? [process.execPath]),
      // On a small machine, the server would otherwise restart itself to set this option.
      '--v8-pool-size=1',
      ...(options.nodeArgs ?? []),
      path,
      `--data-dir=${options.dataDir}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      // The last occurrence of a flag wins, so a test can override this.
      '--listen-peer-urls=http://127.0.0.1:0',
      ...(options.args ?? []),
    ]
    const [command = '', ...rest] = words
    const env = { PATH: process.env['PATH'] ?? '', ...options.env }
    const channel = options.told === true ? (['ipc'] as const) : []
    return new KeelsonProcess(spawn(command, rest, { env, stdio: ['ignore', 'pipe', 'pipe', ...channel] }))
  }

  /** Starts the program with exactly these arguments, without waiting for it. */
  static spawnWith(words: readonly string[], path = builtProgram): KeelsonProcess {
    return KeelsonProcess.spawnCommand([process.execPath, path, ...words])
  }

  /** Starts a command that ends up executing the program, without waiting for it. */
  static spawnCommand([command = '', ...args]: readonly string[]): KeelsonProcess {
    const env = { PATH: process.env['PATH'] ?? '' }
    return new KeelsonProcess(spawn(command, args, { env, stdio: ['ignore', 'pipe', 'pipe'] }))
  }

  /** Starts one of the two proxies on a free port and waits until it serves. */
  static async startProxy(
    name: 'gateway' | 'grpc-proxy',
    args: readonly string[],
    more: Readonly<Record<string, string>> = {},
  ): Promise<KeelsonProcess> {
    const words = [builtProgram, name, 'start', '--listen-addr=127.0.0.1:0', ...args]
    const env = { PATH: process.env['PATH'] ?? '', ...more }
    const started = new KeelsonProcess(spawn(process.execPath, words, { env, stdio: ['ignore', 'pipe', 'pipe'] }))
    const ready = name === 'gateway' ? 'ready to proxy client requests' : 'started gRPC proxy'
    started.endpoint = String((await started.waitForLine(({ msg }) => msg === ready))['address'])
    return started
  }

  /** Starts the program and waits until it serves clients. */
  static async start(options: StartOptions): Promise<KeelsonProcess> {
    const started = KeelsonProcess.spawn(options)
    const line = await started.waitForLine((at) => at.msg === 'now serving client')
    await started.waitForLine((at) => at.msg === 'ready to serve client requests')
    started.endpoint = String(line['bound'])
    return started
  }

  get pid(): number {
    if (this.#child.pid === undefined) throw new Error('the program did not start')
    return this.#child.pid
  }

  /** Returns the first past or future log line that passes `test`. Rejects if the program exits without one. */
  waitForLine(test: (line: LogLine) => boolean): Promise<LogLine> {
    const found = this.lines.find(test)
    if (found !== undefined) return Promise.resolve(found)
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`no such line in time:\n${this.transcript()}`)), startTimeoutMs)
      const waiting = {
        test,
        resolve: (line: LogLine) => {
          clearTimeout(timer)
          resolve(line)
        },
      }
      this.#waiting.add(waiting)
      void this.exited.then(({ code, signal }) => {
        // Has no effect if the promise has already settled.
        clearTimeout(timer)
        reject(new Error(`ended (code ${code}, signal ${signal}) without the line:\n${this.transcript()}`))
      })
    })
  }

  transcript(): string {
    return this.lines.map((line) => JSON.stringify(line)).join('\n')
  }

  /** Sends a message to a module that the test preloaded into this process, and waits for its response. */
  async tell(message: object): Promise<void> {
    const answered = new Promise<void>((resolve, reject) => {
      this.#child.once('message', () => resolve())
      void this.exited.then(() => reject(new Error(`ended without an answer to ${JSON.stringify(message)}`)))
    })
    this.#child.send(message)
    await answered
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  async stop(): Promise<Exit> {
    this.signal('SIGTERM')
    return this.ended()
  }

  /**
   * Like `exited`, but kills a program that does not exit in time and throws with its log, so that the test cannot
   * hang.
   */
  async ended(): Promise<Exit> {
    let late = false
    const timer = setTimeout(() => {
      late = true
      this.signal('SIGKILL')
    }, endTimeoutMs)
    const exit = await this.exited
    clearTimeout(timer)
    if (late) throw new Error(`did not end within ${endTimeoutMs} ms:\n${this.transcript()}`)
    return exit
  }

  async kill(): Promise<Exit> {
    this.signal('SIGKILL')
    return this.exited
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
  }

  #onLine(text: string): void {
    if (!text.startsWith('{')) {
      this.lines.push({ level: 'raw', msg: text })
      return
    }
    const line = JSON.parse(text) as LogLine
    this.lines.push(line)
    for (const waiting of this.#waiting) {
      if (!waiting.test(line)) continue
      this.#waiting.delete(waiting)
      waiting.resolve(line)
    }
  }
}

/** Asserts that a start fails. Kills a program that starts nevertheless, because it would keep the test file running. */
export async function assertStartFails(starting: Promise<KeelsonProcess>, reason: RegExp): Promise<void> {
  await assert.rejects(async () => (await starting).kill(), reason)
}
