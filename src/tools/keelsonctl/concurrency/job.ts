/**
 * The program that `lock` runs, together with the processes that it starts.
 *
 * A signal to the process group can kill a shell before its current command has finished. That command then has another parent,
 * so the process tree alone does not show whether the job still works. A process group of its own would show it, but would take
 * the terminal, and so Ctrl-C, away from the program. A process therefore belongs to the job in any of these cases:
 *
 *  - It holds a pipe that the program has inherited. Shells, `env -i` and `sudo` keep the pipe. The program's end has no name that this
 *    process could know before the program may have exited, so a file next to it, the *marker*, identifies such processes in /proc.
 *  - It is in this process's session, and has the job's variable in its environment. Python and Node.js close the pipe for
 *    their children, but pass on the environment.
 *  - It was seen below a process of the job.
 *
 * A daemon that has detached itself, with a new session and without inherited descriptors, is not part of the job. Without /proc,
 * only the pipe is known.
 */
import type { ChildProcess } from 'node:child_process'
import { closeSync, existsSync, fstatSync, openSync } from 'node:fs'
import { Readable } from 'node:stream'
import { assert } from '../../../base/assert.ts'
import { realClock, sleep } from '../../../platform/io/clock.ts'
import { errorCode } from '../../../platform/io/files.ts'
import {
  hasVariable,
  listProcessTrees,
  type ProcessIdentity,
  readDescriptor,
  realProcesses,
} from '../../../platform/io/processes.ts'
import { type StartedProgram, startProgram } from '../shared/child.ts'

/** Above the descriptors that scripts, `make` and systemd use by number. */
const pipeFdMin = 63
/** A file whose name no other job has. */
const markerPath = `/proc/${process.pid}/comm`
const pollMs = 50

export class Job implements Disposable {
  /** Resolves with the exit code of the program itself. */
  readonly ended: Promise<number>
  readonly #child: ChildProcess
  /** The job's variable, as `NAME=value`. */
  readonly #variable: string
  readonly #pipe: Readable
  readonly #markerFd: number
  #seen: readonly ProcessIdentity[] = []

  private constructor({ child, ended }: StartedProgram, pipeFd: number, markerFd: number, variable: string) {
    const pipe = child.stdio.at(pipeFd)
    assert(pipe instanceof Readable, 'the program has started with its pipe')
    this.ended = ended
    this.#child = child
    this.#variable = variable
    this.#pipe = pipe.resume()
    this.#markerFd = markerFd
  }

  /**
   * @param uniqueName names a variable in `environment` whose value no other job has
   * @throws Failure if the program cannot be started
   */
  static async start(
    program: string,
    args: readonly string[],
    environment: NodeJS.ProcessEnv,
    uniqueName: string,
  ): Promise<Job> {
    const pipeFd = findFreeDescriptor(pipeFdMin)
    const markerFd = findFreeDescriptor(pipeFd + 1)
    const descriptors = new Map<number, 'pipe' | number>([[pipeFd, 'pipe']])
    using opened = new DisposableStack()
    if (existsSync(markerPath)) descriptors.set(markerFd, opened.adopt(openSync(markerPath, 'r'), closeSync))
    const started = await startProgram(program, args, environment, descriptors)
    return new Job(started, pipeFd, markerFd, `${uniqueName}=${environment[uniqueName]}`)
  }

  /** True if a signal has killed the program, which then had no chance to wait for its processes. */
  get wasKilled(): boolean {
    return this.#child.signalCode !== null
  }

  /** Returns the PIDs of the job's running processes, as far as /proc shows them. */
  listProcesses(): number[] {
    const seen = new Set(this.#seen.filter(realProcesses.isAlive).map(({ pid }) => pid))
    this.#seen = listProcessTrees(
      ({ pid, isInOwnSession }) =>
        pid === this.#runningPid ||
        seen.has(pid) ||
        readDescriptor(pid, this.#markerFd) === markerPath ||
        (isInOwnSession && hasVariable(pid, this.#variable)),
    )
    return this.#seen.map(({ pid }) => pid)
  }

  /** Waits until every process of the job has exited. Returns false if the signal aborts first. */
  async waitForProcesses(signal: AbortSignal): Promise<boolean> {
    // The search of all processes is the most expensive test, so it comes last.
    while (!this.#pipe.closed || this.#seen.some(realProcesses.isAlive) || this.listProcesses().length > 0) {
      if (signal.aborted) return false
      await sleep(realClock, pollMs, signal)
    }
    return true
  }

  /**
   * Sends SIGTERM to the program and to the processes below it, because a shell script passes no signal on to its current command.
   * The parents come first, so that a shell does not start its next command. Once the program has exited, the job's remaining
   * processes get the signal.
   * @returns the processes that this user may not signal
   */
  terminateAtOnce(): number[] {
    const programPid = this.#runningPid
    if (programPid === undefined) return terminate(this.listProcesses())
    return terminate([programPid, ...this.#listDescendants().map(({ pid }) => pid)])
  }

  /**
   * Sends SIGTERM to the program alone, which may stop its processes in an order of its own. The processes below it that outlive it,
   * such as the current command of a shell script, get the signal once it has exited.
   * @returns the processes that this user may not signal
   */
  async terminateInOrder(): Promise<number[]> {
    const descendants = this.#listDescendants()
    this.#seen = [...this.#seen, ...descendants]
    if (!this.#child.kill('SIGTERM')) return []
    await this.ended
    return terminate(descendants.filter(realProcesses.isAlive).map(({ pid }) => pid))
  }

  [Symbol.dispose](): void {
    this.#pipe.destroy()
  }

  /** Undefined once the program has exited, because its PID may then belong to another process. */
  get #runningPid(): number | undefined {
    const { pid, exitCode, signalCode } = this.#child
    return exitCode === null && signalCode === null ? pid : undefined
  }

  #listDescendants(): ProcessIdentity[] {
    return listProcessTrees(({ parent }) => parent === this.#runningPid)
  }
}

/** The program inherits this process's open descriptors, and may need them. For example, bash passes `<(COMMAND)` as descriptor 63. */
function findFreeDescriptor(fdMin: number): number {
  for (let fd = fdMin; ; fd++) {
    try {
      fstatSync(fd)
    } catch (error) {
      if (errorCode(error) !== 'EBADF') throw error
      return fd
    }
  }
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
