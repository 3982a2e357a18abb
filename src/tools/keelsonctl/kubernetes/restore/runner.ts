/**
 * Runs `keelsonctl` in a pod, or on this machine. It uses `kubectl exec`, because the library's `Exec` has no backpressure, and
 * cannot close stdin before Kubernetes 1.30.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { errorMessage } from '../../../../base/error-message.ts'
import { parseShaped, type Shape } from '../../../../base/shape.ts'
import { ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import type { Session } from '../../shared/session.ts'

export interface RunOptions {
  readonly input?: Buffer | AsyncIterable<Buffer> | undefined
  readonly timeoutMs?: number
  /** Accepts a failure if the command has printed a result. */
  readonly acceptsPartial?: boolean
}

type CommandLine = (hasInput: boolean) => Promise<readonly string[]>

export class Runner {
  readonly #session: Session
  readonly #signal: AbortSignal
  readonly #commandLine: CommandLine

  private constructor(session: Session, signal: AbortSignal, commandLine: CommandLine) {
    this.#session = session
    this.#signal = signal
    this.#commandLine = commandLine
  }

  static local(session: Session, signal: AbortSignal): Runner {
    return new Runner(session, signal, async () => [process.execPath, ...process.execArgv, ...process.argv.slice(1, 2)])
  }

  static inPod(
    session: Session,
    signal: AbortSignal,
    { pod, container, program = 'keelsonctl' }: Record<'pod' | 'container', string> & { program?: string },
  ): Runner {
    return new Runner(session, signal, async (hasInput) => [
      'kubectl',
      'exec',
      ...(await (await session.namespace()).kubectlFlags()),
      `--container=${container}`,
      `--stdin=${hasInput}`,
      pod,
      '--',
      program,
    ])
  }

  /**
   * Yields the command's stdout, and passes on its warnings.
   * @throws Failure with the command's error, or the error of `input`
   */
  async *stream(
    args: readonly string[],
    { input, timeoutMs, acceptsPartial }: RunOptions = {},
  ): AsyncGenerator<Buffer> {
    const namespace = await this.#session.namespace()
    const [program = '', ...words] = await this.#commandLine(input !== undefined)
    const child = spawn(program, [...words, ...args], {
      env: this.#session.environment,
      signal: this.#signal,
      timeout: timeoutMs,
    })
    namespace.adopt(child)
    // A command that fails also breaks the pipe, so the three outcomes are judged together.
    const outcomes = Promise.allSettled([
      once(child, 'close'),
      text(child.stderr),
      pipeline(Buffer.isBuffer(input) ? [input] : (input ?? []), child.stdin),
    ])
    try {
      let hasOutput = false
      for await (const chunk of child.stdout) {
        hasOutput = true
        yield chunk
      }
      const [exit, stderr, fed] = await outcomes
      this.#signal.throwIfAborted()
      if (exit.status === 'rejected')
        throw new Failure(ExitCode.Error, `cannot run ${program}: ${errorMessage(exit.reason)}`)
      if (fed.status === 'rejected' && fed.reason instanceof Failure) throw fed.reason
      const messages = stderr.status === 'fulfilled' ? stderr.value : errorMessage(stderr.reason)
      if (child.exitCode !== 0 && !(acceptsPartial && hasOutput))
        throw new Failure(ExitCode.Error, describeFailure(messages))
      for (const line of messages.split('\n')) if (line.startsWith('Warning: ')) this.#session.printStderr(line)
    } finally {
      child.kill()
    }
  }

  run(args: readonly string[], options?: RunOptions): Promise<string> {
    return text(this.stream(args, options))
  }

  async json<T>(result: Shape<T>, args: readonly string[], options?: RunOptions): Promise<T> {
    const remedy = 'Use the plugin of the release that the pods run'
    return parseShaped(await this.run(args, options), result, `output of '${args.slice(0, 3).join(' ')}'`, remedy)
  }
}

function describeFailure(stderr: string): string {
  if (/exit code 137$/m.test(stderr))
    return 'a step was killed in its pod: repeat the command, and raise backup.resources.limits.memory if this recurs'
  const message = stderr.replace(/^Error: |^command terminated with exit code \d+$/gm, '').trim()
  return message || 'a step was stopped or timed out: repeat the command'
}
