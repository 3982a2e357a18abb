/** A file system that can be filled on demand: a tmpfs over a data directory, which is shrunk to the size in use. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, statfsSync } from 'node:fs'
import { defaultLimitMs } from './deadline.ts'

const roomyBytes = 1 << 30
const spawnOptions = { encoding: 'utf8', timeout: defaultLimitMs } as const

export class SmallDisk implements Disposable {
  readonly #path: string

  private constructor(path: string) {
    this.#path = path
  }

  /** Creates `path` and mounts over it. Returns the reason as a string if mounting is not possible here. */
  static mount(path: string): SmallDisk | string {
    mkdirSync(path, { recursive: true, mode: 0o700 })
    const { status, stderr, error } = spawnSync(
      'mount',
      ['-t', 'tmpfs', '-o', `size=${roomyBytes},mode=700`, 'tmpfs', path],
      spawnOptions,
    )
    return status === 0 ? new SmallDisk(path) : `no file system can be mounted here: ${error?.message ?? stderr}`
  }

  /** Leaves only `freeBytes`. Concurrent writes may force a retry. */
  fill(freeBytes = 0): void {
    let problem = ''
    for (let tries = 0; tries < 100; tries++) {
      const { blocks, bfree, bsize } = statfsSync(this.#path)
      problem = this.#resize((blocks - bfree) * bsize + freeBytes)
      if (problem === '') return
    }
    throw new Error(`${this.#path} does not get full: ${problem}`)
  }

  free(): void {
    const problem = this.#resize(roomyBytes)
    if (problem !== '') throw new Error(`${this.#path} does not get free: ${problem}`)
  }

  [Symbol.dispose](): void {
    spawnSync('umount', ['-l', this.#path], spawnOptions)
  }

  #resize(bytes: number): string {
    const { status, stderr } = spawnSync('mount', ['-o', `remount,size=${bytes}`, this.#path], spawnOptions)
    return status === 0 ? '' : stderr
  }
}
