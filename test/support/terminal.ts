/** Runs a program on a pseudo-terminal, using `script` from util-linux. */
import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from 'node:child_process'
import { minimalEnv } from './minimal-env.ts'

/** Returns why no terminal is available, or undefined if one is. */
export function terminalMissing(): string | undefined {
  const { error, stdout } = spawnSync('script', ['--version'], { encoding: 'utf8' })
  if (error !== undefined) return `no \`script\` to make a terminal with: ${error.message}`
  return stdout.includes('util-linux') ? undefined : 'the `script` at hand is not that of util-linux'
}

export class Terminal implements AsyncDisposable {
  /** All output so far, including escape sequences. */
  shown = ''
  readonly exited: Promise<number>
  readonly #child: ChildProcessWithoutNullStreams
  readonly #waiting = new Set<() => void>()

  /** Runs a program on a terminal of 100 columns and 30 rows. */
  constructor(program: string, args: readonly string[]) {
    const quoted = [program, ...args].map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ')
    this.#child = spawn('script', ['-qefc', `stty cols 100 rows 30; exec ${quoted}`, '/dev/null'], {
      env: { ...minimalEnv, TERM: 'xterm', HOME: '/' },
    })
    this.exited = new Promise((resolve) => this.#child.on('close', (code) => resolve(code ?? -1)))
    this.#child.stdout.on('data', (chunk: Buffer) => {
      this.shown += chunk.toString()
      for (const wake of this.#waiting) wake()
    })
  }

  /** Resolves when the output matches. Rejects if the program exits first. */
  async until(pattern: RegExp): Promise<void> {
    const ended = this.exited.then((code) => {
      if (!pattern.test(this.shown)) throw new Error(`ended with ${code} before it showed ${pattern}:\n${this.shown}`)
    })
    const matched = new Promise<void>((resolve) => {
      const look = (): void => {
        if (!pattern.test(this.shown)) return
        this.#waiting.delete(look)
        resolve()
      }
      this.#waiting.add(look)
      look()
    })
    await Promise.race([matched, ended])
  }

  type(keys: string): void {
    this.#child.stdin.write(keys)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.exited
  }
}
