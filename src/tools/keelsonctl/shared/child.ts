/** Runs child processes on behalf of a command. */
import { type ChildProcess, type IOType, spawn } from 'node:child_process'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'

/** The exit code for a process killed by a signal. Go's `ExitStatus` returns -1, which a shell sees as 255. */
const signalled = 255

export interface StartedProgram {
  readonly child: ChildProcess
  /** Resolves with the exit code. */
  readonly ended: Promise<number>
}

/**
 * Starts a program without stdin, because a loop in the caller's shell may still be reading the command's own stdin.
 * @param further what the program gets at further descriptors: a pipe to this process, or a descriptor of this process
 * @throws Failure if the program cannot be started
 */
export async function startProgram(
  program: string,
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
  further: ReadonlyMap<number, 'pipe' | number> = new Map(),
): Promise<StartedProgram> {
  const stdio: (IOType | number)[] = ['ignore', 'inherit', 'inherit']
  while (stdio.length <= Math.max(...further.keys())) stdio.push(further.get(stdio.length) ?? 'ignore')
  const child = spawn(program, args, { stdio, env: environment })
  const ended = new Promise<number>((resolve) => child.on('exit', (code) => resolve(code ?? signalled)))
  await new Promise<void>((resolve, reject) => {
    child.on('spawn', resolve)
    child.on('error', (cause) => {
      reject(new Failure(ExitCode.Error, `cannot run ${program}: ${cause.message}`, { cause }))
    })
  })
  return { child, ended }
}
