/** Runs seeds in a worker process, using the sources as they were when the simulator was opened. */
import { type ChildProcess, fork } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Patch, root } from '../../../support/patch.ts'
import { patchesOf } from '../mutants.ts'
import type { Outcome } from '../run.ts'
import { bundleWorker } from './bundle.ts'
import type { RunRequest } from './worker.ts'

const execArgv = [
  '--enable-source-maps',
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--initial-old-space-size=256',
  '--single-threaded-gc',
  '--no-flush-bytecode',
]

const open = new Set<Disposable>()
process.on('exit', () => {
  for (const simulator of open) simulator[Symbol.dispose]()
})

export class Simulator<Request extends { readonly seed: number } = RunRequest, Result = Outcome> implements Disposable {
  readonly #folder: string
  #worker: ChildProcess | undefined

  private constructor(folder: string) {
    this.#folder = folder
    open.add(this)
  }

  /** @param mutants the mutants that a run may select */
  static async open(mutants: readonly string[] = []): Promise<Simulator> {
    return Simulator.openWorker(new URL('worker.ts', import.meta.url), patchesOf(mutants))
  }

  /** @param entry a module that calls `serveRuns` */
  static async openWorker<Request extends { readonly seed: number }, Result>(
    entry: URL,
    patches: readonly Patch[],
  ): Promise<Simulator<Request, Result>> {
    // Use a directory inside the project, so that the bundle can resolve packages.
    const cache = join(root, 'node_modules', '.cache')
    mkdirSync(cache, { recursive: true })
    const simulator = new Simulator<Request, Result>(mkdtempSync(join(cache, 'keelson-sim-')))
    await bundleWorker(entry, simulator.#program, patches).catch((error: unknown) => {
      simulator[Symbol.dispose]()
      throw error
    })
    return simulator
  }

  /** Only one run may be active at a time. */
  run(request: Request): Promise<Result> {
    this.#worker ??= fork(this.#program, { execArgv })
    const worker = this.#worker
    return new Promise((resolve, reject) => {
      const onExit = (code: number | null, signal: string | null): void =>
        reject(new Error(`the worker ended with ${signal ?? code} in seed ${request.seed}`))
      worker.once('exit', onExit)
      worker.once('message', (outcome) => {
        worker.off('exit', onExit)
        resolve(outcome as Result)
      })
      worker.send(request)
    })
  }

  /** Makes the next run use a new process. */
  restart(): void {
    this.#worker?.kill()
    this.#worker = undefined
  }

  [Symbol.dispose](): void {
    open.delete(this)
    this.restart()
    rmSync(this.#folder, { recursive: true })
  }

  get #program(): string {
    return join(this.#folder, 'worker.mjs')
  }
}
