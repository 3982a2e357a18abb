/** Runs a program as process 1 of its own PID namespace, as a container runtime does. */
import { spawnSync } from 'node:child_process'
import { readdir, readFile } from 'node:fs/promises'
import { defined } from '../../src/base/assert.ts'
import { eventually } from './eventually.ts'

const asUser = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
const options = [...asUser, '--pid', '--fork', '--kill-child', '--mount-proc']

/** A command prefix. The program also gets private mounts. */
export const container = ['unshare', ...options]

/** A reason to skip a test, or false. */
export const lacksPidNamespaces =
  spawnSync('unshare', [...options, 'true']).status !== 0 &&
  'needs the right to make process namespaces (unshare --pid)'

/** Returns the pid of process 1, which is the only child of `unshare`. A server that has restarted itself is a child of process 1. */
export async function insideOf({ pid }: { readonly pid: number }): Promise<number> {
  return defined((await childrenOf(pid))[0], 'the container has a process')
}

/**
 * Stops every process of the container, as `docker pause` does.
 * @returns a function that resumes them
 */
export async function pauseContainer(unshare: { readonly pid: number }): Promise<() => void> {
  const pids = [await insideOf(unshare)]
  for (const pid of pids) {
    process.kill(pid, 'SIGSTOP')
    // A thread finishes its disk write before it stops.
    await eventually(`all threads of process ${pid} stop`, async () => (await isStopped(pid)) || undefined)
    pids.push(...(await childrenOf(pid)))
  }
  return () => {
    for (const pid of pids) process.kill(pid, 'SIGCONT')
  }
}

export async function childrenOf(pid: number): Promise<number[]> {
  const children = await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')
  return children.match(/\d+/g)?.map(Number) ?? []
}

async function isStopped(pid: number): Promise<boolean> {
  const threads = await readdir(`/proc/${pid}/task`)
  const statuses = await Promise.all(threads.map((id) => readFile(`/proc/${pid}/task/${id}/status`, 'utf8')))
  return statuses.every((status) => /^State:\s+T/m.test(status))
}
