/** Runs a program to completion and returns its exact output. */
import { type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Writable } from 'node:stream'
import { DeadlineError, longLimitMs, withDeadline } from './deadline.ts'

export interface CommandResult {
  /** -1 if a signal killed the program. */
  readonly status: number
  readonly stdout: string
  readonly stderr: string
}

export interface CommandOptions extends Pick<SpawnOptions, 'cwd' | 'env'> {
  readonly stdin?: string
  readonly limitMs?: number
}

/** At the deadline, kills the program, and rejects with its output and the logs of the servers. */
export async function runCommand(
  program: string,
  args: readonly string[],
  { stdin, limitMs = longLimitMs, ...options }: CommandOptions = {},
): Promise<CommandResult> {
  const child = spawn(program, args, { ...options, stdio: [stdin === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'] })
  if (child.stdin !== null) writeStdin(child.stdin, stdin ?? '')
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const) {
    child[name]?.setEncoding('utf8').on('data', (text: string) => {
      output[name] += text
    })
  }
  try {
    const [code] = await withDeadline('the command exits', once(child, 'close'), { limitMs })
    return { status: code ?? -1, ...output }
  } catch (cause) {
    if (!(cause instanceof DeadlineError)) throw cause
    child.kill('SIGKILL')
    for (const stream of child.stdio) stream?.destroy()
    throw new Error(`${child.spawnargs.join(' ')} timed out after this output:\n${output.stdout}${output.stderr}`, {
      cause,
    })
  }
}

/** Like `runCommand`, but returns only stdout, and rejects if the program fails. */
export async function commandOutput(...command: Parameters<typeof runCommand>): Promise<string> {
  const { status, stdout, stderr } = await runCommand(...command)
  const [program, args] = command
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} exited with ${status}:\n${stdout}${stderr}`)
  return stdout
}

/** Writes `text` to stdin and closes it. Ignores EPIPE from a command that exits without reading. */
export function writeStdin(stdin: Writable, text: string): void {
  stdin.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error
  })
  stdin.end(text)
}
