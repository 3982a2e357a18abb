/**
 * Hashes passwords with bcrypt off the event loop.
 *
 * A hash deliberately takes about 100 ms. Node's thread pool also writes the WAL and reads the store, which password
 * guessing must not delay, so only a few jobs run at a time.
 *
 * Clients take turns for the threads, so one client's burst of logins delays another client by one job at most.
 *
 * Correct passwords are cached, because scripts log in for every call. The cache holds only an HMAC whose key never
 * leaves this process's memory. A wrong password always costs a full comparison.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { errorMessage } from '../../base/error-message.ts'
import type { Client } from '../../resources/clients.ts'
import { FairQueue } from '../../resources/fair-queue.ts'
import { RequestError } from '../../rules/errors.ts'
import { type Bcrypt, type BcryptJob, loadBcrypt } from './bcrypt.ts'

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
  readonly logger?: { info(message: string, fields: { readonly error: string }): void }
}

/** bcrypt ignores further bytes, so a longer password would seem stronger than it is. */
export const passwordBytesMax = 72
/** Capacity of the LRU cache of verified passwords. */
const maxCachedPasswords = 1_000
/** Leaves cores free for other work. */
const threadsMax = 4
/** The size of Node's thread pool by default. This many threads remain for the disk, unless the pool has no more. */
const diskThreads = 4

interface QueuedJob {
  readonly job: BcryptJob
  readonly isWanted: () => boolean
  readonly resolve: (result: string | boolean) => void
  readonly reject: (error: Error) => void
}

/** An in-flight comparison, shared by all callers that supplied the same password. */
interface Comparison {
  readonly wantedBy: (() => boolean)[]
  readonly matches: Promise<boolean>
}

/** The number of jobs that may run at a time. */
export function countPasswordThreads(processors: number, poolSize: string | undefined): number {
  const spareThreads = (Number.parseInt(poolSize ?? '', 10) || diskThreads) - diskThreads
  return Math.max(1, Math.min(threadsMax, processors - 1, spareThreads))
}

export class PasswordThreads implements Passwords {
  readonly #options: PasswordsOptions
  readonly #threadsMax = countPasswordThreads(availableParallelism(), process.env['UV_THREADPOOL_SIZE'])
  /** Every job costs one turn. */
  readonly #waiting = new FairQueue<QueuedJob>(1)
  /** False from a search for canceled jobs until the next job starts, so that rejecting a request stays cheap. */
  #mayHoldCanceled = true
  /** Loaded for the first job. */
  #bcrypt: Bcrypt | undefined
  #running = 0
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
    await this.#bcrypt?.close()
  }

  #enqueue(job: BcryptJob, { client, isWanted }: PasswordRequester): Promise<string | boolean> {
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
    while (this.#running < this.#threadsMax) {
      const waiting = this.#waiting.shift()
      if (waiting === undefined) return
      if (waiting.isWanted()) this.#runJob(waiting.job).then(waiting.resolve, waiting.reject)
      else waiting.reject(new RequestError('Canceled'))
    }
  }

  async #runJob(job: BcryptJob): Promise<string | boolean> {
    this.#waiting.charge(1)
    this.#mayHoldCanceled = true
    this.#bcrypt ??= loadBcrypt((error) =>
      this.#options.logger?.info('native bcrypt is not available; logins will use more CPU time', {
        error: errorMessage(error),
      }),
    )
    this.#running++
    try {
      return await this.#bcrypt.run(job)
    } finally {
      this.#running--
      this.#dispatch()
    }
  }
}
