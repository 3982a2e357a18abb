import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { inspect } from 'node:util'
import { errorCode } from '../../platform/io/files.ts'

const descriptorPath = /\/dev\/stdin\b|\/(?:dev|proc\/self)\/fd\//

/**
 * True if the program can replace itself with `execve` and start again without losing anything. A restart would lose
 * an IPC channel, inherited file descriptors with their locks, and a configuration that came from a
 * pipe. The second start would read that pipe as an empty file, and run with the default data directory and ports.
 *
 * @param filesRead the files that `config` was read from
 */
export function canReexec(config: object, filesRead: readonly string[]): boolean {
  if (process.send !== undefined || holdsFileLock()) return false
  if (descriptorPath.test(inspect([config, filesRead], { depth: null, maxArrayLength: null }))) return false
  return filesRead.every((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
}

/** True if an open descriptor holds a lock, as after `flock --no-fork`. Only Linux reports that. */
function holdsFileLock(): boolean {
  const directory = '/proc/self/fdinfo'
  if (!existsSync(directory)) return false
  return readdirSync(directory).some((name) => {
    try {
      return /^lock:/m.test(readFileSync(`${directory}/${name}`, 'latin1'))
    } catch (error) {
      // The descriptor of the directory itself is closed by now, and other threads close theirs at any time.
      if (errorCode(error) !== 'ENOENT') throw error
      return false
    }
  })
}
