import { readFileSync } from 'node:fs'

/**
 * Calls `stop` when the npm process that runs this script has exited.
 *
 * npm forwards the signals it receives, but if it dies without forwarding one, nothing is left to stop the child
 * processes. A shell between npm and this process may outlive npm. The exit of npm's own parent is ignored, because
 * that is how npm is left running in the background.
 */
export function whenNpmIsGone(stop: () => void): void {
  if (process.env['npm_lifecycle_event'] === undefined) return
  const parent = process.ppid
  const isShell = isShellOfNpm(parent)
  const npmBehind = () => (isShell ? parentOf(parent) : undefined)
  const npm = npmBehind()
  setInterval(() => {
    if (process.ppid !== parent || npmBehind() !== npm) stop()
  }, 1_000).unref()
}

/**
 * npm runs `sh -c SCRIPT`. Some shells, including bash, exec the script's program, in which case npm is the direct
 * parent.
 */
function isShellOfNpm(pid: number): boolean {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')[1] === '-c'
  } catch {
    return false
  }
}

/** Returns the parent pid, or undefined if the process has exited or the system has no /proc. */
function parentOf(pid: number): string | undefined {
  try {
    // The state and the parent pid follow the command name, which may contain any character.
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ')[1]
  } catch {
    return undefined
  }
}
