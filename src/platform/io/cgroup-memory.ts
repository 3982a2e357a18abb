/**
 * Reads the memory limit that Linux enforces for this process, and the memory that is left under it.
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
  const readCgroups = watchLimitedCgroups(read)
  return () => Math.min(...readCgroups().map(({ limitBytes }) => limitBytes))
}

/**
 * Returns a function that reads how much the fullest cgroup has left, which other processes may share. The page cache counts
 * as free, because the kernel reclaims it.
 */
export function watchCgroupFreeMemory(read: ReadOptionalFile = readOptionalFile): () => number {
  const readCgroups = watchLimitedCgroups(read)
  return () => Math.min(...readCgroups().map(({ limitBytes, readUsedBytes }) => limitBytes - readUsedBytes()))
}

interface LimitedCgroup {
  readonly limitBytes: number
  readonly readUsedBytes: () => number
}

function watchLimitedCgroups(read: ReadOptionalFile): () => LimitedCgroup[] {
  const mounts = findCgroupMounts(read(mountTablePath) ?? '')
  // A process can be moved to another cgroup, so its membership is read each time.
  return () =>
    (read('/proc/self/cgroup') ?? '').split('\n').flatMap((line) => {
      const [, controllers, path] = /^\d+:([^:]*):(.+)$/.exec(line) ?? []
      if (path === undefined) return []
      const version = controllers === '' ? 2 : controllers?.split(',').includes('memory') ? 1 : undefined
      return mounts
        .filter((mount) => mount.version === version)
        .flatMap((mount) => (version === 1 ? readVersion1 : readVersion2)(listAncestry(mount, path), read))
    })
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

/** The directories of a cgroup and of its visible ancestors, from the inside out. */
function listAncestry({ root, mountPoint }: CgroupMount, cgroup: string): string[] {
  const below = relative(root, cgroup)
  if (below.startsWith('..')) return []
  const directories: string[] = []
  for (let directory = join(mountPoint, below); ; directory = dirname(directory)) {
    directories.push(directory)
    if (directory === mountPoint || directory === dirname(directory)) return directories
  }
}

/** Version 1 reports the lowest limit of all ancestors, including those that a container cannot see. */
function readVersion1(ancestry: readonly string[], read: ReadOptionalFile): LimitedCgroup[] {
  const cgroups: LimitedCgroup[] = []
  for (const directory of ancestry) {
    const stat = read(join(directory, 'memory.stat'))
    const limitBytes = parseStat(stat, 'hierarchical_memory_limit')
    if (limitBytes === 0) break
    cgroups.push({ limitBytes, readUsedBytes: () => parseStat(stat, 'total_rss') + parseStat(stat, 'total_shmem') })
    // A number near 2^63 means that no ancestor has a limit.
    if (limitBytes > Number.MAX_SAFE_INTEGER) break
  }
  return cgroups
}

function readVersion2(ancestry: readonly string[], read: ReadOptionalFile): LimitedCgroup[] {
  return ancestry.flatMap((directory) => {
    // Above `memory.high`, the kernel throttles the process until it barely runs.
    const limits = ['memory.high', 'memory.max'].flatMap((file) => parseLimit(read(join(directory, file))))
    const readUsedBytes = (): number => {
      const stat = read(join(directory, 'memory.stat'))
      return parseStat(stat, 'anon') + parseStat(stat, 'shmem')
    }
    return limits.length === 0 ? [] : [{ limitBytes: Math.min(...limits), readUsedBytes }]
  })
}

/** Returns a field of `memory.stat`, or 0 if it is missing. */
function parseStat(stat: string | undefined, field: string): number {
  return Number(new RegExp(`^${field} (\\d+)$`, 'm').exec(stat ?? '')?.[1] ?? 0)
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
