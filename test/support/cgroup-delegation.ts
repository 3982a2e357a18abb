/**
 * Enables the memory controller for child cgroups under cgroup v2.
 *
 * A child has `memory.max` only if its parent lists the controller in `cgroup.subtree_control`, and the kernel rejects that write with
 * EBUSY while a parent other than the root contains processes. The parent's processes therefore move into a leaf first. They stay
 * there, still under the parent's limits, and create later cgroups next to the leaf.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { errorCode } from '../../src/platform/io/files.ts'

export interface CgroupFiles {
  read(path: string): string
  write(path: string, text: string): void
  ensureDirectory(path: string): void
}

const kernelFiles: CgroupFiles = {
  read: (path) => readFileSync(path, 'utf8'),
  write: (path, text) => writeFileSync(path, text),
  ensureDirectory: (path) => void mkdirSync(path, { recursive: true }),
}

const leafName = 'keelson-test-runner'
/** A process that has not moved yet may fork, so one pass is not always enough. */
const maxAttempts = 100

/**
 * @param own the directory of this process's cgroup
 * @returns the directory whose children can have memory limits
 */
export function delegateMemoryController(own: string, files: CgroupFiles = kernelFiles): string {
  const parent = basename(own) === leafName ? dirname(own) : own
  if (!/\bmemory\b/.test(files.read(join(parent, 'cgroup.controllers'))))
    throw new Error(`the memory controller is not available in ${parent}`)
  for (let attempt = 1; ; attempt++) {
    try {
      files.write(join(parent, 'cgroup.subtree_control'), '+memory')
      return parent
    } catch (error) {
      if (errorCode(error) !== 'EBUSY' || attempt === maxAttempts) throw error
    }
    moveProcesses(parent, join(parent, leafName), files)
  }
}

function moveProcesses(from: string, to: string, files: CgroupFiles): void {
  files.ensureDirectory(to)
  for (const pid of files.read(join(from, 'cgroup.procs')).match(/\d+/g) ?? []) {
    try {
      files.write(join(to, 'cgroup.procs'), pid)
    } catch (error) {
      // ESRCH means that the process has exited since it was listed.
      if (errorCode(error) !== 'ESRCH') throw error
    }
  }
}
