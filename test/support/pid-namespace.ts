/** Runs a program as process 1 of its own PID namespace, as a container runtime does. */
import { spawnSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'

const asUser = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
const options = [...asUser, '--pid', '--fork', '--kill-child', '--mount-proc']

/** A command prefix. The program also gets private mounts. */
export const container = ['unshare', ...options]

/** A reason to skip a test, or false. */
export const lacksPidNamespaces =
  spawnSync('unshare', [...options, 'true']).status !== 0 &&
  'needs the right to make process namespaces (unshare --pid)'

/** Returns the pid of the program, which is the only child of `unshare`. */
export async function insideOf({ pid }: { readonly pid: number }): Promise<number> {
  return Number((await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')).trim())
}
