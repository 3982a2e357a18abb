/**
 * Runs bcrypt off the event loop: natively in Node's thread pool, or in JavaScript on worker threads if the native package
 * has no binary here, as after `npm install --omit=optional`. Both accept the same hashes and passwords.
 */
import { createRequire } from 'node:module'
import { Worker } from 'node:worker_threads'
import { RequestError } from '../../base/errors.ts'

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

/** @param onFallback receives the reason if the native package cannot be loaded */
export function loadBcrypt(onFallback: (error: unknown) => void, load = requireNative): Bcrypt {
  try {
    const { hash, verify } = load()
    return {
      run: (job) => (job.kind === 'hash' ? hash(job.password, job.cost) : verify(job.password, job.hash)),
      close: async () => undefined,
    }
  } catch (error) {
    onFallback(error)
    return new BcryptWorkers()
  }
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
