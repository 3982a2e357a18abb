/**
 * Loads one of our C libraries into a child process with LD_PRELOAD. This also intercepts native code, such as
 * RocksDB's writes. It needs Linux and a C23 compiler, and tests must be skipped without them.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { defaultLimitMs } from '../deadline.ts'

export class PreloadLibrary implements Disposable {
  /** Environment variables for the child process. `KEELSON_TEST_ORDER` points to the `order` file. */
  readonly env: Readonly<Record<string, string>>
  /** Path of the file with the library's instructions. It does not exist initially. */
  readonly order: string
  readonly #folder: string

  private constructor(folder: string, library: string) {
    this.#folder = folder
    this.order = join(folder, 'order')
    this.env = { LD_PRELOAD: library, KEELSON_TEST_ORDER: this.order }
  }

  /**
   * Returns the reason as a string if the library cannot be used here.
   * @param source a file in this directory
   */
  static compile(source: string): PreloadLibrary | string {
    if (process.platform !== 'linux') return `${source} is for Linux alone`
    const folder = mkdtempSync(join(tmpdir(), 'keelson-preloaded-'))
    const library = join(folder, 'preloaded.so')
    const path = fileURLToPath(new URL(source, import.meta.url))
    const flags = ['-std=gnu23', '-shared', '-fPIC', '-O1']
    const { status, stderr, error } = spawnSync('cc', [...flags, '-o', library, path, '-ldl'], {
      encoding: 'utf8',
      timeout: defaultLimitMs,
    })
    if (status === 0) return new PreloadLibrary(folder, library)
    rmSync(folder, { recursive: true })
    return `no library can be compiled here: ${error?.message ?? stderr}`
  }

  /** Replaces the instructions atomically, because the process may read them at any time. */
  setInstructions(text: string): void {
    writeFileSync(`${this.order}.new`, text)
    renameSync(`${this.order}.new`, this.order)
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true })
  }
}
