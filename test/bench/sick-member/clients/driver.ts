/** The process of one client library. */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { defined } from '../../../../src/base/assert.ts'
import type { Library } from './libraries.ts'
import type { Command, Reply } from './protocol.ts'

/** What a command has replied so far. */
export interface Task {
  readonly startMs: number
  end?: { readonly kind: 'done' | 'failed'; readonly atMs: number }
  lastEvent?: string
  lastError?: string
  hasUnrequested?: true
}

export class Driver implements AsyncDisposable {
  readonly library: Library
  /** stderr, and the errors of all commands. */
  log = ''
  readonly #child
  readonly #closed: Promise<unknown>
  readonly #commands: { readonly key: string; readonly task: Task }[] = []

  constructor(library: Library) {
    this.library = library
    const [program = '', ...args] = library.command
    const child = spawn(program, args, { env: { PATH: process.env['PATH'] } })
    this.#child = child
    this.#closed = new Promise((resolve) => child.on('close', resolve))
    for (const source of [child, child.stdin]) source.on('error', ({ message }: Error) => (this.log += `${message}\n`))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.log += text))
    createInterface({ input: child.stdout }).on('line', (line) => {
      // A runtime may print its own messages, and a killed process leaves half a line.
      if (/^\{"id".*"\}$/.test(line)) this.#onReply(JSON.parse(line))
      else this.log += `${line}\n`
    })
  }

  start(command: Omit<Command, 'id'>): Task {
    const task = { startMs: Date.now() }
    this.#child.stdin.write(`${JSON.stringify({ ...command, id: this.#commands.length })}\n`)
    this.#commands.push({ key: command.key, task })
    return task
  }

  throwIfExited(): void {
    const exit = this.#child.exitCode ?? this.#child.signalCode
    if (exit !== null)
      throw new Error(`the driver of ${this.library.name} exited with ${exit}:\n${this.log.slice(-2000)}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#closed
  }

  #onReply({ id, kind, text }: Reply): void {
    const { key, task } = defined(this.#commands[id], 'a reply belongs to a command')
    if (kind === 'event') task.lastEvent = text
    if (kind === 'unrequested') task.hasUnrequested = true
    if (kind === 'done' || kind === 'failed') task.end = { kind, atMs: Date.now() }
    if (kind !== 'warning' && kind !== 'failed') return
    // The lease of a failed waiter may still report errors.
    if (kind === 'failed' || task.end === undefined) task.lastError = text
    this.log += `${new Date().toISOString()} ${key} ${kind}: ${text}\n`
  }
}
