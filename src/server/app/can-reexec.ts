import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { inspect } from 'node:util'
import { hasPendingSignal } from '../../platform/process/early-signals.ts'

const descriptorPath = /\/dev\/stdin\b|\/(?:dev|proc\/self)\/fd\//

/**
 * True if the program can replace itself with `execve` and start again without losing anything. A restart would lose a
 * pending signal, an IPC channel, inherited file descriptors with their locks, and a configuration that came from a
 * pipe. The second start would read that pipe as an empty file, and run with the default data directory and ports.
 *
 * @param filesRead the files that `config` was read from
 */
export async function canReexec(config: object, filesRead: readonly string[]): Promise<boolean> {
  if (process.send !== undefined || holdsFileLock()) return false
  if (descriptorPath.test(inspect([config, filesRead], { depth: null, maxArrayLength: null }))) return false
  if (!filesRead.every((path) => statSync(path, { throwIfNoEntry: false })?.isFile())) return false
  return !(await hasPendingSignal())
}

/** True if an open descriptor holds a lock, as after `flock --no-fork`. Only Linux reports that. */
function holdsFileLock(): boolean {
  const directory = '/proc/self/fdinfo'
  if (!existsSync(directory)) return false
  // The list includes the descriptor of the directory itself, which is closed by now.
  const paths = readdirSync(directory).map((name) => `${directory}/${name}`)
  return paths.filter((path) => existsSync(path)).some((path) => /^lock:/m.test(readFileSync(path, 'latin1')))
}
