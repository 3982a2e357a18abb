/** A key that exists for as long as this process runs and can reach the cluster. */

import { RequestError } from '../rules/errors.ts'
import { must, type OptionRules } from './arguments.ts'
import { AbortScope, type BackgroundOptions, createReporter, repeatUntilAborted } from './background.ts'
import { waitUntilDeleted } from './key-events.ts'
import type { Bytes } from './keys.ts'
import type { Namespace } from './namespace.ts'
import { monitorRules, type OutageOptions } from './outages.ts'
import { type Session, shortTtlSeconds } from './session.ts'
import { quoteKey } from './values.ts'

export interface RegisterOptions extends BackgroundOptions, OutageOptions {
  /** How long the key outlives a dead process. Default 10. */
  readonly ttlSeconds?: number | undefined
}

export const registerRules: OptionRules<RegisterOptions> = {
  ttlSeconds: must.integer,
  ...monitorRules,
}

/**
 * Writes the key again whenever its lease is lost or the key is deleted. A value that another client writes to the key
 * is left alone, so that two processes with the same key do not overwrite each other in a loop.
 */
export class Registration implements AsyncDisposable {
  readonly #client: Namespace
  readonly #key: Bytes
  readonly #value: Bytes
  readonly #ttlSeconds: number
  readonly #scope: AbortScope
  #session: Session<Namespace> | undefined
  #done: Promise<void> | undefined

  private constructor(client: Namespace, key: Bytes, value: Bytes, ttlSeconds: number, scope: AbortScope) {
    this.#client = client
    this.#key = key
    this.#value = value
    this.#ttlSeconds = ttlSeconds
    this.#scope = scope
  }

  /** @internal Resolves once the key is written. A wrong endpoint or a missing permission fails here, not in the background. */
  static async open(
    client: Namespace,
    key: Bytes,
    value: Bytes,
    options: RegisterOptions,
    clientClosed: AbortSignal,
  ): Promise<Registration> {
    const scope = new AbortScope(clientClosed, options.signal)
    const registration = new Registration(client, key, value, options.ttlSeconds ?? shortTtlSeconds, scope)
    try {
      const first = await registration.#write()
      registration.#done = registration.#maintain(first, options)
      return registration
    } catch (error) {
      scope.abort()
      await registration.#session?.close()
      throw error
    }
  }

  /** Deletes the key by revoking its lease. During an outage, the key is deleted once the cluster returns. */
  async close(): Promise<void> {
    this.#scope.abort()
    await this.#done
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  async #maintain(first: Written, options: RegisterOptions): Promise<void> {
    const { onOutage, onRecovery, onError } = options
    const outages = this.#client.monitorOutages({ onOutage, onRecovery, onError, signal: this.#scope.signal })
    const reportError = createReporter(`register ${quoteKey(this.#key)}`, options)
    const report = (error: unknown): void => {
      outages.noteFailure(error)
      reportError(error)
    }
    let pending: Written | undefined = first
    await repeatUntilAborted(this.#scope.signal, report, async (recovered) => {
      const { revision, lost } = pending ?? (await this.#write())
      pending = undefined
      outages.noteSuccess()
      using registered = new AbortScope(this.#scope.signal, lost)
      try {
        await waitUntilDeleted(this.#client, this.#key, revision + 1, registered.signal)
      } catch (error) {
        if (!lost.aborted) throw error
        outages.noteFailure(lost.reason)
      }
      recovered()
    })
    await this.#session?.close()
  }

  async #write(): Promise<Written> {
    const { signal } = this.#scope
    if (this.#session === undefined || this.#session.lost.aborted) {
      this.#session = await this.#client.session({ ttlSeconds: this.#ttlSeconds, signal })
    }
    const session = this.#session
    try {
      // A late duplicate writes the same value, or fails because the lease has been revoked.
      const options = { leaseId: session.leaseId, signal, idempotent: true }
      const { header } = await this.#client.kv.put(this.#key, this.#value, options)
      return { revision: header.revision, lost: session.lost }
    } catch (error) {
      if (!(error instanceof RequestError && error.reason === 'LeaseNotFound')) throw error
      // The lease has expired, and the session would only notice at its next renewal.
      await session.orphan()
      this.#session = undefined
      return this.#write()
    }
  }
}

interface Written {
  readonly revision: number
  /** Aborts when the session that holds the key is lost. */
  readonly lost: AbortSignal
}
