/**
 * A private directory for a command's sockets, and the child processes that must not outlive the command.
 *
 * A killed process cannot clean up, so a shell does. It reads the children's pids from a pipe, which the kernel closes however this
 * process exits. The shell has its own session, so a signal to the command's process group does not reach it. The children stay in
 * that group, because a credential plugin needs the terminal.
 */
import { type ChildProcess, type ChildProcessByStdio, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { Writable } from 'node:stream'
import { errorMessage } from '../../../base/error-message.ts'

/** A socket's path has at most 103 bytes on macOS, and 107 on Linux. The rest is for the directory and the socket's name. */
const parentBytesMax = 75

/** A process is stopped before its children are listed, so that it starts no other. Without /proc, pgrep lists them. */
const janitorScript = `
while read -r line; do pids=$line; done
terminate() {
  kill -STOP "$1" || return
  for child in $(cat /proc/"$1"/task/*/children || pgrep -P "$1"); do terminate "$child"; done
  kill -TERM "$1"
  kill -CONT "$1"
}
for pid in $pids; do terminate "$pid"; done
rm -rf -- "$1"`

export class Workspace implements AsyncDisposable {
  /** Only this user can enter it. */
  readonly directory = createDirectory()
  readonly #children = new Set<ChildProcess>()
  readonly #janitor: ChildProcessByStdio<Writable, null, null>
  readonly #janitorGone: Promise<unknown>
  #sockets = 0

  constructor() {
    this.#janitor = spawn('/bin/sh', ['-c', janitorScript, 'keelson-janitor', this.directory], {
      stdio: ['pipe', 'ignore', 'ignore'],
      env: { PATH: `/usr/bin:/bin:${process.env['PATH'] ?? ''}` },
      cwd: '/',
      detached: true,
    })
    // An image may have no shell. Disposal then does the janitor's work.
    this.#janitorGone = new Promise((resolve) => {
      this.#janitor.on('exit', resolve).on('error', resolve).stdin.on('error', resolve)
    })
  }

  /** Returns an unused path. Node.js on Windows listens only on named pipes. */
  newSocketPath(): string {
    const path = join(this.directory, String(this.#sockets++))
    return process.platform === 'win32' ? join('\\\\?\\pipe', path) : path
  }

  /** Terminates the child and its descendants when the command exits. */
  adopt(child: ChildProcess): void {
    if (child.pid === undefined) return
    this.#children.add(child)
    this.#reportChildren()
    child.once('exit', () => {
      this.#children.delete(child)
      this.#reportChildren()
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#janitor.stdin.end()
    await this.#janitorGone
    for (const child of this.#children) child.kill('SIGKILL')
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 })
  }

  #reportChildren(): void {
    const { stdin } = this.#janitor
    if (stdin.writable) stdin.write(`${[...this.#children].map(({ pid }) => pid).join(' ')}\n`)
  }
}

/** A container with a read-only root file system still has /dev/shm. */
function createDirectory(): string {
  const problems: string[] = []
  for (const parent of new Set([resolve(tmpdir()), '/tmp', '/dev/shm'])) {
    if (Buffer.byteLength(parent) > parentBytesMax) continue
    try {
      return mkdtempSync(join(parent, 'keelson-'))
    } catch (error) {
      problems.push(errorMessage(error))
    }
  }
  throw new Error(
    `cannot create a directory for sockets: set TMPDIR to a short, writable path (${problems.join('; ')})`,
  )
}
