/**
 * Lease holders for chaos runs. Each grants a lease, attaches a key, renews it for a while through any member that
 * responds, and then lets it expire. The lease and its key must exist for the promised TTL, and must disappear once
 * renewals stop. The TTL is measured on the client's monotonic clock from when the renewal was sent, which is before
 * any member starts counting.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { LeaseKeepAliveResponse } from '../../src/generated/etcdserverpb/lease.ts'
import { type Connect, connectPlain, methods, StreamReader, type TestClient } from '../support/client.ts'
import type { SeededEntropy } from '../support/simulated/entropy.ts'
import type { Journal } from '../support/workloads/journal.ts'
import { callMs } from '../support/workloads/load.ts'

/** Short enough to expire during a fault if it is not renewed. */
const ttlSeconds = 4
const renewals = 4
const beforeEndMs = 400
const failedPauseMs = 50

export class LeaseHolder {
  readonly #prefix: string
  readonly #endpoints: () => readonly string[]
  readonly #connect: Connect
  readonly #entropy: SeededEntropy
  readonly #journal: Journal
  readonly #name: string
  #turn: number
  #connection: TestClient | undefined
  #stopped = false
  #running: Promise<void> | undefined
  /** Counts of leases held, successful renewals, and leases that expired while they could not be renewed. */
  held = 0
  renewed = 0
  missed = 0
  /** The error that stopped this holder early. */
  wrong: unknown

  constructor(options: {
    prefix: string
    endpoints: () => readonly string[]
    connect?: Connect
    entropy: SeededEntropy
    journal: Journal
    /** Index of the first member to contact. */
    turn: number
  }) {
    this.#prefix = options.prefix
    this.#endpoints = options.endpoints
    this.#connect = options.connect ?? connectPlain
    this.#entropy = options.entropy
    this.#journal = options.journal
    this.#turn = options.turn
    this.#name = String(options.turn)
  }

  start(): void {
    this.#running = this.#run()
    // `stop` also throws this error.
    this.#running.catch((error: unknown) => {
      this.wrong = error
    })
  }

  /** @throws LeaseViolation */
  async stop(): Promise<void> {
    this.#stopped = true
    await this.#running
    this.#connection?.[Symbol.dispose]()
  }

  async #run(): Promise<void> {
    for (let i = 0; !this.#stopped; i++) {
      try {
        await this.#hold(`${this.#prefix}${this.#name}/${i}`)
      } catch (error) {
        if (error instanceof LeaseViolation) throw error
        await this.#elsewhere()
      }
    }
  }

  async #hold(key: string): Promise<void> {
    let promisedMs = performance.now() + ttlSeconds * 1_000
    const { id } = await this.#client.call(methods.leaseGrant, { ttl: ttlSeconds }, { deadlineMs: callMs })
    await this.#put(key, id, promisedMs)
    this.held++
    for (let left = 1 + this.#entropy.below(renewals); left > 0 && !this.#stopped; left--) {
      // Renew after a third of the TTL, as clients do, or later. A failed renewal is retried while the lease may still
      // exist.
      await pause(ttlSeconds * 1_000 * (1 / 3 + this.#entropy.fraction() / 2))
      const renewedMs = await this.#renew(id, key, promisedMs)
      if (renewedMs === undefined) return
      promisedMs = renewedMs
    }
    // Renewals have stopped. The lease must still exist shortly before its TTL is over.
    await pause(Math.max(0, promisedMs - beforeEndMs - performance.now()))
    await this.#checkKey(key, promisedMs)
  }

  async #put(key: string, lease: bigint, promisedMs: number): Promise<void> {
    try {
      const request = { key, value: Buffer.from('held'), lease }
      const { header } = await this.#client.call(methods.put, request, { deadlineMs: callMs })
      this.#journal.acknowledge(header?.revision ?? 0, [{ key, value: 'held' }])
    } catch (error) {
      if (String(error).includes('lease not found')) assertTtlElapsed(promisedMs, `${key}: its lease is not found`)
      throw error
    }
  }

  /** Returns the lease's new deadline, or undefined if it expired before it could be renewed. */
  async #renew(id: bigint, key: string, promisedMs: number): Promise<number | undefined> {
    while (!this.#stopped) {
      const requestedMs = performance.now()
      try {
        const seconds = await this.#keepAlive(id)
        if (seconds > 0) {
          this.renewed++
          return requestedMs + seconds * 1_000
        }
        assertTtlElapsed(promisedMs, `${key}: a renewal finds no lease`)
        this.missed++
        return undefined
      } catch (error) {
        if (error instanceof LeaseViolation) throw error
        await this.#elsewhere()
      }
    }
    return undefined
  }

  async #keepAlive(id: bigint): Promise<number> {
    const stream = this.#client.stream(methods.leaseKeepAlive)
    const answers = new StreamReader<LeaseKeepAliveResponse>(stream)
    const limit = setTimeout(() => stream.cancel(), callMs)
    try {
      stream.write({ id })
      return (await answers.next()).ttl
    } finally {
      clearTimeout(limit)
      stream.cancel()
    }
  }

  async #checkKey(key: string, promisedMs: number): Promise<void> {
    const { kvs } = await this.#client.call(methods.range, { key }, { deadlineMs: callMs })
    if (kvs.length === 0) assertTtlElapsed(promisedMs, `${key} is gone`)
  }

  get #client(): TestClient {
    const all = this.#endpoints()
    this.#connection ??= this.#connect(all[this.#turn % all.length] ?? '')
    return this.#connection
  }

  async #elsewhere(): Promise<void> {
    this.#connection?.[Symbol.dispose]()
    this.#connection = undefined
    this.#turn++
    await pause(failedPauseMs)
  }
}

/** Asserts that the promised TTL has elapsed, since the observation is only valid after that. */
function assertTtlElapsed(promisedMs: number, what: string): void {
  const leftMs = promisedMs - performance.now()
  if (leftMs > 0) throw new LeaseViolation(`${what}, and ${Math.round(leftMs)} ms of its time were left`)
}

/** A lease expired before its promised TTL. */
export class LeaseViolation extends Error {
  override readonly name = 'LeaseViolation'
}
