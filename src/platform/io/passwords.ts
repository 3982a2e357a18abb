/**
 * Hashes passwords with bcrypt off the event loop.
 *
 * A hash deliberately takes about 100 ms. It runs on dedicated worker threads, started on first use, because Node's
 * shared thread pool writes the WAL and reads the store and must not be delayed by password guessing.
 *
 * Clients take turns for the threads, so one client's burst of logins delays another client by one job at most.
 *
 * Correct passwords are cached, because scripts log in for every call. The cache holds only an HMAC whose key never
 * leaves this process's memory. A wrong password always costs a full comparison.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { RequestError } from '../../base/errors.ts'
import type { Client } from '../../resources/clients.ts'
import { FairQueue } from '../../resources/fair-queue.ts'

/** The request that a job serves. */
export interface PasswordRequester {
  readonly client: Client
  /** A job that is no longer wanted fails with `Canceled` instead of running. */
  readonly isWanted: () => boolean
}

export interface Passwords {
  /** The number of jobs waiting for a thread. */
  readonly waiting: number
  /**
   * Returns a salted hash.
   * @throws RequestError `PasswordTooLong`, or `Overloaded` if the queue is full
   */
  hash(password: string, requester: PasswordRequester): Promise<string>
  /**
   * True if `hash` is a hash of `password`.
   * @throws RequestError `Overloaded` if the queue is full
   */
  matches(password: string, hash: string, requester: PasswordRequester): Promise<boolean>
  close(): Promise<void>
}

export interface PasswordsOptions {
  /** The bcrypt cost. Each increment doubles the work. */
  readonly cost: number
  /** The maximum number of queued jobs. The second half is reserved for clients that have no job queued. */
  readonly waitingMax: number
}

/** A job for a worker thread. The result is a hash, or whether the password matches. */
export type PasswordJob =
  | { readonly kind: 'hash'; readonly password: string; readonly cost: number }
  | { readonly kind: 'matches'; readonly password: string; readonly hash: string }
export type PasswordResult = { readonly result: string | boolean } | { readonly error: string }

/** bcrypt ignores further bytes, so a longer password would seem stronger than it is. */
export const passwordBytesMax = 72
/** Capacity of the LRU cache of verified passwords. */
const maxCachedPasswords = 1_000
/** Leaves cores free for other work. */
const threadsMax = 4

interface QueuedJob {
  readonly job: PasswordJob
  readonly isWanted: () => boolean
  readonly resolve: (result: string | boolean) => void
  readonly reject: (error: Error) => void
}

/** An in-flight comparison, shared by all callers that supplied the same password. */
interface Comparison {
  readonly wantedBy: (() => boolean)[]
  readonly matches: Promise<boolean>
}

export class PasswordThreads implements Passwords {
  readonly #options: PasswordsOptions
  readonly #threadsMax = Math.max(1, Math.min(threadsMax, availableParallelism() - 1))
  /** Every job costs one turn. */
  readonly #waiting = new FairQueue<QueuedJob>(1)
  /** False from a search for canceled jobs until the next job starts, so that rejecting a request stays cheap. */
  #mayHoldCanceled = true
  readonly #idle: Worker[] = []
  readonly #threads = new Set<Worker>()
  readonly #key = randomBytes(32)
  /** Maps a bcrypt hash to the HMAC of its verified password. */
  readonly #verified = new Map<string, Buffer>()
  /** Keyed by HMAC. A thousand clients that log in as one user at once, as after a restart, cost one comparison. */
  readonly #comparing = new Map<string, Comparison>()

  constructor(options: PasswordsOptions) {
    this.#options = options
  }

  get waiting(): number {
    return this.#waiting.length
  }

  async hash(password: string, requester: PasswordRequester): Promise<string> {
    if (Buffer.byteLength(password) > passwordBytesMax) throw new RequestError('PasswordTooLong')
    return String(await this.#enqueue({ kind: 'hash', password, cost: this.#options.cost }, requester))
  }

  async matches(password: string, hash: string, requester: PasswordRequester): Promise<boolean> {
    const digest = createHmac('sha256', this.#key).update(`${hash}\0${password}`).digest()
    const known = this.#verified.get(hash)
    if (known !== undefined && timingSafeEqual(known, digest)) {
      this.#remember(hash, digest)
      return true
    }
    const name = digest.toString('latin1')
    const inFlight = this.#comparing.get(name)
    if (inFlight !== undefined) {
      inFlight.wantedBy.push(requester.isWanted)
      return inFlight.matches
    }
    const wantedBy = [requester.isWanted]
    const shared = { client: requester.client, isWanted: () => wantedBy.some((isWanted) => isWanted()) }
    const matches = this.#enqueue({ kind: 'matches', password, hash }, shared)
      .then((matches) => {
        if (matches === true) this.#remember(hash, digest)
        return matches === true
      })
      .finally(() => this.#comparing.delete(name))
    this.#comparing.set(name, { wantedBy, matches })
    return matches
  }

  #remember(hash: string, digest: Buffer): void {
    this.#verified.delete(hash)
    this.#verified.set(hash, digest)
    const [oldest] = this.#verified.keys()
    if (this.#verified.size > maxCachedPasswords && oldest !== undefined) this.#verified.delete(oldest)
  }

  async close(): Promise<void> {
    for (const { reject } of this.#waiting.removeWhere(() => true)) reject(new RequestError('Stopped'))
    await Promise.all([...this.#threads].map((thread) => thread.terminate()))
  }

  #enqueue(job: PasswordJob, { client, isWanted }: PasswordRequester): Promise<string | boolean> {
    return new Promise((resolve, reject) => {
      if (this.#isFullFor(client)) this.#dropCanceled()
      if (this.#isFullFor(client)) throw new RequestError('Overloaded')
      this.#waiting.push(client, { job, isWanted, resolve, reject })
      this.#dispatch()
    })
  }

  #isFullFor(client: Client): boolean {
    return this.#waiting.length >= this.#options.waitingMax / (this.#waiting.has(client) ? 2 : 1)
  }

  #dropCanceled(): void {
    if (!this.#mayHoldCanceled) return
    this.#mayHoldCanceled = false
    for (const { reject } of this.#waiting.removeWhere(({ isWanted }) => !isWanted()))
      reject(new RequestError('Canceled'))
  }

  #dispatch(): void {
    while (this.#waiting.length > 0) {
      const thread = this.#idle.pop() ?? (this.#threads.size < this.#threadsMax ? this.#startThread() : undefined)
      if (thread === undefined) return
      const waiting = this.#waiting.shift()
      if (waiting === undefined) return
      if (waiting.isWanted()) this.#runJob(thread, waiting)
      else {
        waiting.reject(new RequestError('Canceled'))
        this.#idle.push(thread)
      }
    }
  }

  #runJob(thread: Worker, { job, resolve, reject }: QueuedJob): void {
    this.#waiting.charge(1)
    this.#mayHoldCanceled = true
    // An idle thread must not keep the process alive, but a busy one must.
    thread.ref()
    const detach = (): void => {
      thread.unref()
      thread.off('message', onMessage)
      thread.off('exit', onExit)
    }
    const onMessage = (response: PasswordResult): void => {
      detach()
      if ('result' in response) resolve(response.result)
      else reject(new Error(response.error))
      this.#idle.push(thread)
      this.#dispatch()
    }
    const onExit = (): void => {
      detach()
      reject(new RequestError('Stopped'))
    }
    thread.on('message', onMessage)
    thread.on('exit', onExit)
    thread.postMessage(job)
  }

  #startThread(): Worker {
    const thread = new Worker(new URL('./password-thread.mjs', import.meta.url), { execArgv: [] })
    thread.unref()
    this.#threads.add(thread)
    thread.once('error', (cause) => {
      for (const { reject } of this.#waiting.removeWhere(() => true))
        reject(new Error('a password hashing thread failed', { cause }))
    })
    thread.once('exit', () => {
      this.#threads.delete(thread)
      const at = this.#idle.indexOf(thread)
      if (at >= 0) this.#idle.splice(at, 1)
    })
    return thread
  }
}
