/** A child process whose output is kept as a log. Every wait has a deadline, and fails with that log. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { trackLog, withDeadline } from './deadline.ts'

/** A line of output that is not a JSON log entry has the level `raw`. */
export interface LogLine {
  readonly level: string
  readonly msg: string
  readonly [field: string]: unknown
}

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

export interface ProcessOptions extends Pick<SpawnOptions, 'cwd' | 'env'> {
  /** Opens an IPC channel. */
  readonly ipc?: boolean | undefined
  /** A log that grows beyond this many lines loses its older half. Unlimited by default. */
  readonly logLinesMax?: number | undefined
}

/** A `logLinesMax` for a process whose log only has to explain a failure. */
export const shortLogLines = 2000
const describedLines = 100
/** Includes whatever a member waits for before it exits. */
const exitLimitMs = 120_000

export class LoggedProcess implements AsyncDisposable {
  readonly lines: LogLine[] = []
  readonly stdout: string[] = []
  /** Resolves once the log is complete. It has no deadline, so wait with `ended`. */
  readonly exited: Promise<Exit>
  protected readonly child: ChildProcess
  readonly #listeners = new Set<(line: LogLine) => void>()
  readonly #linesMax: number

  /** The process inherits only PATH from this process's environment. */
  constructor([command = '', ...args]: readonly string[], { cwd, env, ipc, logLinesMax }: ProcessOptions = {}) {
    const child = spawn(command, args, {
      cwd,
      env: { PATH: process.env['PATH'] ?? '', ...env },
      stdio: ['ignore', 'pipe', 'pipe', ...(ipc === true ? (['ipc'] as const) : [])],
    })
    this.child = child
    this.#linesMax = logLinesMax ?? Number.POSITIVE_INFINITY
    for (const stream of [child.stdout, child.stderr]) {
      if (stream === null) continue
      createInterface({ input: stream }).on('line', (text) => {
        if (stream === child.stdout) this.#append(this.stdout, text)
        const line = parseLine(text)
        this.#append(this.lines, line)
        for (const listener of this.#listeners) listener(line)
      })
    }
    // A program that cannot be started emits `close` only if this event is handled.
    child.on('error', ({ message }) => this.lines.push({ level: 'error', msg: message }))
    this.exited = new Promise((resolve) => child.on('close', (code, signal) => resolve({ code, signal })))
    trackLog(this, this.exited)
  }

  get pid(): number {
    if (this.child.pid === undefined) throw new Error(`${this.child.spawnfile} did not start`)
    return this.child.pid
  }

  /** Undefined while the process runs. */
  get exit(): Exit | undefined {
    const { exitCode: code, signalCode: signal } = this.child
    return code === null && signal === null ? undefined : { code, signal }
  }

  /** Returns the first past or future log line that passes `test`. Rejects if the process exits without one. */
  async waitForLine(test: (line: LogLine) => boolean, limitMs?: number): Promise<LogLine> {
    const found = this.lines.find(test)
    if (found !== undefined) return found
    const logged = new Promise<LogLine>((resolve) => {
      const listener = (line: LogLine): void => {
        if (!test(line)) return
        this.#listeners.delete(listener)
        resolve(line)
      }
      this.#listeners.add(listener)
    })
    return this.waitFor('the expected line is logged', logged, limitMs)
  }

  /** Waits for `count` lines in `stdout`, and removes them from it. */
  async takeStdout(count: number): Promise<string[]> {
    if (this.stdout.length < count) await this.waitForLine(() => this.stdout.length >= count)
    return this.stdout.splice(0, count)
  }

  /** Waits for `work`. Rejects at the deadline, or as soon as the process exits. */
  waitFor<T>(what: string, work: Promise<T>, limitMs?: number): Promise<T> {
    const outcome = Promise.race([work.then((result) => ({ result })), this.exited])
    return withDeadline(what, outcome, { limitMs, source: this }).then((first) => {
      if ('result' in first) return first.result
      throw new Error(`exited (code ${first.code}, signal ${first.signal}) before ${what}:\n${this.transcript()}`)
    })
  }

  transcript(): string {
    return formatLines(this.lines)
  }

  describe(): string {
    const { exit, child } = this
    const state = exit === undefined ? 'running' : `exited with ${exit.signal ?? exit.code}`
    return `--- pid ${child.pid}, ${state}: ${child.spawnargs.join(' ')}\n${formatLines(this.lines.slice(-describedLines))}`
  }

  signal(signal: NodeJS.Signals): void {
    this.child.kill(signal)
  }

  stop(): Promise<Exit> {
    this.signal('SIGTERM')
    return this.ended()
  }

  kill(): Promise<Exit> {
    this.signal('SIGKILL')
    return this.ended()
  }

  /** Waits for the exit. At the deadline, kills the process and rejects. */
  ended(limitMs = exitLimitMs): Promise<Exit> {
    return this.killOnFailure(withDeadline('the process exits', this.exited, { limitMs, source: this }))
  }

  /** Kills the process if `work` fails, because a process without an owner would keep the test file running. */
  async killOnFailure<T>(work: Promise<T>): Promise<T> {
    try {
      return await work
    } catch (error) {
      this.signal('SIGKILL')
      // A descendant may still hold the pipes open.
      for (const stream of this.child.stdio) stream?.destroy()
      throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
  }

  #append<Line>(lines: Line[], line: Line): void {
    if (lines.push(line) > this.#linesMax) lines.splice(0, lines.length >> 1)
  }
}

function formatLines(lines: readonly LogLine[]): string {
  return lines.map((line) => JSON.stringify(line)).join('\n')
}

function parseLine(text: string): LogLine {
  const raw = { level: 'raw', msg: text }
  try {
    return text.startsWith('{') ? JSON.parse(text) : raw
  } catch {
    // A process that is killed while it writes leaves half a line.
    return raw
  }
}
