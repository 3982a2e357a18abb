/** A child cgroup with a memory limit that the kernel enforces. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { delegateMemoryController } from './cgroup-delegation.ts'
import { eventually } from './eventually.ts'

let created = 0

export class MemoryCgroup implements AsyncDisposable {
  readonly #path: string
  readonly #isVersion1: boolean

  private constructor(path: string, isVersion1: boolean) {
    this.#path = path
    this.#isVersion1 = isVersion1
  }

  /** Creates a cgroup below the one in which the tests were started. Returns the reason if this process may not. */
  static create(limitBytes: number): MemoryCgroup | string {
    const memberships = existsSync('/proc/self/cgroup') ? readFileSync('/proc/self/cgroup', 'utf8') : ''
    const version1 = /^\d+:memory:(.*)$/m.exec(memberships)?.[1]
    const own = version1 === undefined ? /^0::(.*)$/m.exec(memberships)?.[1] : join('memory', version1)
    if (own === undefined) return 'this system has no memory cgroups'
    const ownPath = join('/sys/fs/cgroup', own)
    let path: string
    try {
      const parent = version1 === undefined ? delegateMemoryController(ownPath) : ownPath
      path = join(parent, `keelson-test-${process.pid}-${created++}`)
      mkdirSync(path)
    } catch (error) {
      return `cannot create a memory cgroup (${(error as Error).message})`
    }
    const cgroup = new MemoryCgroup(path, version1 !== undefined)
    cgroup.setLimit(limitBytes)
    // With swap, a process could exceed the limit without being killed.
    const swapFile = join(path, version1 === undefined ? 'memory.swap.max' : 'memory.swappiness')
    if (existsSync(swapFile)) writeFileSync(swapFile, '0')
    return cgroup
  }

  /** Like `create`, for a caller that cannot skip its work. */
  static require(limitBytes: number): MemoryCgroup {
    const cgroup = MemoryCgroup.create(limitBytes)
    if (typeof cgroup === 'string') throw new Error(`${cgroup}: run as root, or in a delegated cgroup`)
    return cgroup
  }

  get path(): string {
    return this.#path
  }

  /** Below the memory in use, version 1 throws, and version 2 kills a process. */
  setLimit(bytes: number): void {
    writeFileSync(join(this.#path, this.#isVersion1 ? 'memory.limit_in_bytes' : 'memory.max'), String(bytes))
  }

  /** The memory of the cgroup's processes that no file backs. */
  get anonymousBytes(): number {
    return Number(/^(?:rss|anon) (\d+)$/m.exec(readFileSync(join(this.#path, 'memory.stat'), 'utf8'))?.[1])
  }

  /** Put these words before a command to run it in the cgroup, with the same process ID. */
  get wrapper(): readonly string[] {
    return ['sh', '-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"', this.#path]
  }

  /** The number of processes that the kernel has killed at the limit. */
  get oomKills(): number {
    const events = readFileSync(join(this.#path, this.#isVersion1 ? 'memory.oom_control' : 'memory.events'), 'utf8')
    return Number(/^oom_kill (\d+)$/m.exec(events)?.[1])
  }

  /** The cgroup's processes must have been told to exit. */
  async [Symbol.asyncDispose](): Promise<void> {
    await eventually('the cgroup is empty', () => {
      rmdirSync(this.#path)
      return true
    })
  }
}
