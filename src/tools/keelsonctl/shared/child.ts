/** Runs child processes on behalf of a command. */
import { type ChildProcess, spawn } from 'node:child_process'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { errorCode } from '../../../platform/io/files.ts'
import { listDescendants, realProcesses } from '../../../platform/io/processes.ts'

/** The exit code for a process killed by a signal. Go's `ExitStatus` returns -1, which a shell sees as 255. */
const signalled = 255

/**
 * Starts a program without stdin, because a loop in the caller's shell may still be reading the command's own stdin.
 * @throws Failure if the program cannot be started
 */
export async function startProgram(
  program: string,
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
): Promise<{ readonly child: ChildProcess; readonly ended: Promise<number> }> {
  const child = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit'], env: environment })
  const ended = new Promise<number>((resolve) => child.on('close', (code) => resolve(code ?? signalled)))
  await new Promise<void>((resolve, reject) => {
    child.on('spawn', resolve)
    child.on('error', (cause) => {
      reject(new Failure(ExitCode.Error, `cannot run ${program}: ${cause.message}`, { cause }))
    })
  })
  return { child, ended }
}

/**
 * Sends SIGTERM to a program and to the processes below it, because a shell script passes no signal on to its current command. A process
 * group of its own would take the terminal, and so Ctrl-C, away from the program. The parents come first, so that a shell does not start
 * its next command.
 * @returns the processes that this user may not signal
 */
export function terminateTree({ pid, exitCode, signalCode }: ChildProcess): number[] {
  // The PID of a program that has exited may belong to another process.
  if (pid === undefined || exitCode !== null || signalCode !== null) return []
  return terminate([pid, ...listDescendants(pid).map((each) => each.pid)])
}

/**
 * Sends SIGTERM to the program alone, which may stop its processes in an order of its own. The processes that outlive it, such as the
 * current command of a shell script, get the signal once it has exited.
 * @returns the processes that this user may not signal
 */
export async function terminateInOrder(child: ChildProcess, ended: Promise<unknown>): Promise<number[]> {
  const descendants = child.pid === undefined ? [] : listDescendants(child.pid)
  if (!child.kill('SIGTERM')) return []
  await ended
  return terminate(descendants.filter(realProcesses.isAlive).map((each) => each.pid))
}

function terminate(pids: readonly number[]): number[] {
  const denied: number[] = []
  for (const each of pids) {
    try {
      process.kill(each, 'SIGTERM')
    } catch (error) {
      if (errorCode(error) !== 'ESRCH') denied.push(each)
    }
  }
  return denied
}
