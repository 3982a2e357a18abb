/**
 * Provides flock(2), which Node lacks, by running flock(1).
 *
 * The lock belongs to the open file, not to the process that requested it. The child inherits our descriptor, locks it
 * and exits. The kernel keeps the lock until we close the file or exit for any reason. Shell scripts do the same with
 * `exec 9>file; flock -n 9`. The lock also excludes processes in other containers, which have their own PID namespace.
 * On NFS, Linux takes the lock on the server (flock(2), "NFS details"), so it excludes other machines too.
 */
import { spawn } from 'node:child_process'
import fs from 'node:fs'
import { promisify } from 'node:util'
import { identifyOpenFile, identifyPath } from './file-identity.ts'
import { errorCode, type FileLock, FileLocksUnsupported } from './files.ts'

const openFd = promisify(fs.open)
const closeFd = promisify(fs.close)

/** Implements `Files.lock`. */
export async function lockFile(path: string): Promise<FileLock | undefined> {
  // NFS can only lock files that are open for writing.
  const fd = await openFd(path, fs.constants.O_RDWR | fs.constants.O_CREAT, 0o600)
  let locked = false
  try {
    if (!(await flock(fd))) return undefined
    // The previous holder may have deleted the file after it was opened here. A lock on that file excludes no process.
    locked = (await identifyOpenFile(fd)) === (await identifyPath(path))
  } finally {
    if (!locked) await closeFd(fd)
  }
  return locked ? { release: () => closeFd(fd) } : lockFile(path)
}

/** The descriptor number in the child: the first after stdin, stdout and stderr. */
const childFd = 3

/** Resolves to false if the lock is already held. */
function flock(fd: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const program = spawn('flock', ['-x', '-n', String(childFd)], { stdio: ['ignore', 'ignore', 'pipe', fd] })
    let stderrText = ''
    program.stderr?.setEncoding('utf8').on('data', (text: string) => {
      stderrText += text
    })
    program.on('error', (cause) => {
      const isMissing = errorCode(cause) === 'ENOENT' || errorCode(cause) === 'EACCES'
      reject(
        isMissing ? new FileLocksUnsupported('the flock program (from util-linux or busybox) was not found') : cause,
      )
    })
    program.on('close', (code, signal) => {
      if (code === 0) resolve(true)
      else if (signal !== null) reject(new Error(`flock was killed by ${signal}`))
      // Both implementations exit with 1 if the lock is held. busybox also exits with 1 on other errors, but then
      // writes to stderr.
      else if (code === 1 && stderrText === '') resolve(false)
      else reject(new FileLocksUnsupported(stderrText.trim() || `flock exited with code ${code}`))
    })
  })
}
