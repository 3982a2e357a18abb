/**
 * Runs bcrypt off the event loop: natively in Node's thread pool, or in JavaScript on worker threads. The workers take jobs
 * with a high cost, and all jobs if the native package has no binary here, as after `npm install --omit=optional`.
 */
import { createRequire } from 'node:module'
import { Worker } from 'node:worker_threads'
import { RequestError } from '../../rules/errors.ts'

/** The result is a hash, or whether the password matches. */
export type BcryptJob =
  | { readonly kind: 'hash'; readonly password: string; readonly cost: number }
  | { readonly kind: 'matches'; readonly password: string; readonly hash: string }
export type BcryptResult = { readonly result: string | boolean } | { readonly error: string }

/** Each running job occupies a thread, so the caller must limit their number. */
export interface Bcrypt {
  run(job: BcryptJob): Promise<string | boolean>
  close(): Promise<void>
}

type NativeBcrypt = Pick<typeof import('@node-rs/bcrypt'), 'hash' | 'verify'>

const requireNative = (): NativeBcrypt => createRequire(import.meta.url)('@node-rs/bcrypt')

/**
 * About a second of work. Nothing can interrupt a job in the thread pool, and `process.exit` waits for it, so one login at
 * cost 20 would delay a shutdown by a minute.
 */
const nativeCostMax = 14

/** @param onFallback receives the reason if the native package cannot be loaded */
export function loadBcrypt(onFallback: (error: unknown) => void, load = requireNative): Bcrypt {
  const workers = new BcryptWorkers()
  try {
    const { hash, verify } = load()
    return {
      run: (job) => {
        if (readCost(job) > nativeCostMax) return workers.run(job)
        return job.kind === 'hash' ? hash(job.password, job.cost) : verify(job.password, job.hash)
      },
      close: () => workers.close(),
    }
  } catch (error) {
    onFallback(error)
    return workers
  }
}

/** A hash has the form `$2b$COST$...`. Returns NaN if it has no cost. */
function readHashCost(hash: string): number {
  return Number(hash.split('$')[2])
}

function readCost(job: BcryptJob): number {
  return job.kind === 'hash' ? job.cost : readHashCost(job.hash)
}

/** True if a stored hash is weaker than a new one, or if it is stronger and needs more than about a second for a comparison. */
export function hasUnsuitableCost(storedHash: string, newHash: string): boolean {
  const storedCost = readHashCost(storedHash)
  const newCost = readHashCost(newHash)
  return storedCost < newCost || storedCost > Math.max(newCost, nativeCostMax)
}

class BcryptWorkers implements Bcrypt {
  readonly #idle = new Set<Worker>()
  readonly #threads = new Set<Worker>()

  run(job: BcryptJob): Promise<string | boolean> {
    const [thread = this.#startThread()] = this.#idle
    this.#idle.delete(thread)
    return new Promise((resolve, reject) => {
      const detach = (): void => {
        thread.off('message', onMessage).off('error', onError).off('exit', onExit).unref()
      }
      const onMessage = (response: BcryptResult): void => {
        detach()
        this.#idle.add(thread)
        if ('result' in response) resolve(response.result)
        else reject(new Error(response.error))
      }
      const onError = (cause: Error): void => reject(new Error('a password hashing thread failed', { cause }))
      const onExit = (): void => {
        detach()
        reject(new RequestError('Stopped'))
      }
      // An idle thread must not keep the process alive, but a busy one must.
      thread.on('message', onMessage).on('error', onError).on('exit', onExit).ref()
      thread.postMessage(job)
    })
  }

  async close(): Promise<void> {
    await Promise.all([...this.#threads].map((thread) => thread.terminate()))
  }

  #startThread(): Worker {
    const thread = new Worker(new URL('./password-thread.mjs', import.meta.url), { execArgv: [] })
    this.#threads.add(thread)
    thread.once('exit', () => {
      this.#threads.delete(thread)
      this.#idle.delete(thread)
    })
    return thread
  }
}
