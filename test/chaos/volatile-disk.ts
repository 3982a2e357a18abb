/**
 * An ext4 file system on a loop device that can lose power. The image holds only what the kernel has written to the
 * device, so a copy of the image lacks the unsynced data and renames.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { appendFile, mkdir, readFile, rename, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { pollUntil } from '../support/eventually.ts'
import { flipBit } from '../support/flip-bit.ts'
import { commandOutput } from '../support/run-command.ts'

/** Makes ext4 write as little as it may without a sync. */
const mountOptions = 'loop,commit=600,noauto_da_alloc,data=writeback,noinit_itable,discard'

export const volatileDiskMissing =
  !(process.getuid?.() === 0 && existsSync('/dev/loop-control')) && 'needs root and loop devices'

export class VolatileDisk implements AsyncDisposable {
  readonly #path: string
  readonly #image: string

  private constructor(path: string) {
    this.#path = path
    this.#image = `${path}.img`
  }

  /** Creates `path`, and mounts an empty file system on it. The image is next to `path`. */
  static async mount(path: string): Promise<VolatileDisk> {
    const disk = new VolatileDisk(path)
    await mkdir(path)
    await commandOutput('mkfs.ext4', ['-q', '-b', '4096', '-J', 'size=4', disk.#image, '1G'])
    await disk.#mount()
    return disk
  }

  /** No process may be using the disk. */
  async losePower(): Promise<void> {
    const device = await commandOutput('findmnt', ['--noheadings', '--output=SOURCE', this.#path])
    const readActivity = () => readFile(`/sys/block/${basename(device.trim())}/stat`, 'utf8')
    const copy = `${this.#image}.copy`
    const canary = join(this.#path, 'unsynced')
    // A copy that overlaps a write could mix two moments, which no power failure does.
    await pollUntil('the device is idle during a copy', async () => {
      const before = await readActivity()
      await appendFile(canary, 'unsynced')
      await commandOutput('cp', ['--sparse=always', this.#image, copy])
      return before === (await readActivity())
    })
    const written = await readFile(canary, 'utf8')
    await commandOutput('umount', [this.#path])
    await rename(copy, this.#image)
    await this.#mount()
    assert.ok(!existsSync(canary) || (await readFile(canary, 'utf8')) !== written, 'an unsynced write is lost')
    await rm(canary, { force: true })
  }

  /** Flips a bit of a file on the device, and leaves the page cache as it is. */
  async damageFirstByte(path: string): Promise<void> {
    const extents = await commandOutput('filefrag', ['-s', '-v', '-b1024', path])
    const [, block] = /^ *0: +0\.\. *\d+: +(\d+)\.\./m.exec(extents) ?? assert.fail(extents)
    await flipBit(this.#image, 1024 * Number(block))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await commandOutput('umount', ['--lazy', this.#path])
  }

  async #mount(): Promise<void> {
    await commandOutput('mount', ['-o', mountOptions, this.#image, this.#path])
  }
}
