/**
 * Makes a server that was started as `etcd` look like etcd in Linux's process table. `pgrep` and `ps -C` read the name of the
 * process, and `pidof` and kube-bench read the first word of its command line. Both would name Node.js.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'

const [, programPath = ''] = process.argv

/** The name of the link or file through which the program was started. */
export const invokedName = basename(programPath)

const appearsAsEtcd = invokedName === 'etcd' && process.platform === 'linux'

/** The first word of the command line with which the server restarts itself. */
export const restartArgv0 = appearsAsEtcd ? programPath : process.execPath

/**
 * May overwrite the raw command line, so call it after `requireUtf8Arguments`.
 * @returns the error if the system does not allow the change, as for a Node.js with file capabilities
 */
export function nameProcess(): unknown {
  if (!appearsAsEtcd) return undefined
  try {
    // A title joins the arguments into one string, so it is set only if no restart has supplied the first word.
    if (process.argv0 !== restartArgv0) {
      // A title cannot outgrow the original command line, and `process.argv` has made the program's path absolute.
      const words = readFileSync('/proc/self/cmdline', 'utf8').split('\0')
      process.title = words.slice(-process.argv.length, -1).join(' ')
    }
    writeFileSync('/proc/self/comm', invokedName)
    return undefined
  } catch (error) {
    return error
  }
}
