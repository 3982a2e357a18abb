/**
 * Reads the memory limit that Linux enforces for this process.
 *
 * The kernel enforces the lowest limit of the process's cgroup and all its ancestors, such as a systemd slice or an ECS
 * task. `process.constrainedMemory()` reads only the process's own cgroup.
 *
 * Reservations (`memory.soft_limit_in_bytes`, `memory.low`) are not limits: a process may exceed them freely.
 */
import { readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { errorCode } from './files.ts'
import { mountTablePath, parseMounts } from './mounts.ts'

/** Returns a file's text, or undefined if the file does not exist or may not be read. */
export type ReadOptionalFile = (path: string) => string | undefined

/** Returns a function that reads the current limit in bytes, which is Infinity if no limit is visible. */
export function watchCgroupMemoryLimit(read: ReadOptionalFile = readOptionalFile): () => number {
  const mounts = findCgroupMounts(read(mountTablePath) ?? '')
  return () => {
    // A process can be moved to another cgroup, so its membership is read each time.
    const limits = (read('/proc/self/cgroup') ?? '').split('\n').flatMap((line) => {
      const [, controllers, path] = /^\d+:([^:]*):(.+)$/.exec(line) ?? []
      if (path === undefined) return []
      const version = controllers === '' ? 2 : controllers?.split(',').includes('memory') ? 1 : undefined
      return mounts.filter((mount) => mount.version === version).flatMap((mount) => readLimits(mount, path, read))
    })
    return Math.min(...limits)
  }
}

interface CgroupMount {
  readonly version: 1 | 2
  /** The cgroup that appears at `mountPoint`. In a container, it is often the container's own. */
  readonly root: string
  readonly mountPoint: string
}

function findCgroupMounts(mountinfo: string): CgroupMount[] {
  return parseMounts(mountinfo).flatMap(({ root, mountPoint, type, options }): CgroupMount[] => {
    if (type === 'cgroup2') return [{ version: 2, root, mountPoint }]
    return type === 'cgroup' && options.includes('memory') ? [{ version: 1, root, mountPoint }] : []
  })
}

function readLimits({ version, root, mountPoint }: CgroupMount, cgroup: string, read: ReadOptionalFile): number[] {
  const below = relative(root, cgroup)
  if (below.startsWith('..')) return []
  const own = join(mountPoint, below)
  // Version 1 reports the lowest limit of all ancestors, including those that a container cannot see.
  if (version === 1)
    return parseLimit(/^hierarchical_memory_limit (\d+)$/m.exec(read(join(own, 'memory.stat')) ?? '')?.[1])
  // Above `memory.high`, the kernel throttles the process until it barely runs.
  const files = ['memory.high', 'memory.max']
  const limits: number[] = []
  for (let directory = own; ; directory = dirname(directory)) {
    for (const file of files) limits.push(...parseLimit(read(join(directory, file))))
    if (directory === mountPoint || directory === dirname(directory)) return limits
  }
}

/** `max` means no limit. */
function parseLimit(text: string | undefined): number[] {
  const bytes = Number(text)
  return bytes > 0 ? [bytes] : []
}

function readOptionalFile(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if (['ENOENT', 'ENODEV', 'EACCES', 'EPERM'].includes(errorCode(error) ?? '')) return undefined
    throw error
  }
}
