/**
 * Keeps connections possible while DNS is slow or unresponsive, or no longer knows a name.
 *
 * Every lookup queries the name service, so a changed address takes effect at once. Concurrent lookups of one name
 * share a query. If the response takes longer than `freshWaitMs`, the caller gets the last known result, and the query
 * continues in the background.
 *
 * Connecting to an outdated address is harmless: a different server at that address is rejected because of its
 * certificate, member ID or cluster ID.
 */
import type { Clock } from '../clock.ts'
import { isNotFound, type NameService } from './name-service.ts'

const freshWaitMs = 200
/** The least recently updated name is forgotten first. */
const namesMax = 1_024

export class CachingResolver implements NameService {
  readonly #addresses: LastKnownResults
  readonly #names: LastKnownResults

  constructor(service: NameService, clock: Clock) {
    this.#addresses = new LastKnownResults((host) => service.addressesOf(host), clock)
    this.#names = new LastKnownResults((address) => service.namesOf(address), clock)
  }

  /** Addresses from DNS, excluding names that no longer exist. Use these to verify a caller's identity. */
  addressesOf(host: string): Promise<readonly string[]> {
    return this.#addresses.get(host, 'confirmed')
  }

  namesOf(address: string): Promise<readonly string[]> {
    return this.#names.get(address, 'confirmed')
  }

  /** Addresses to connect to. They may belong to a name that no longer exists, such as that of a deleted headless Service. */
  addressesToDial(host: string): Promise<readonly string[]> {
    return this.#addresses.get(host, 'any')
  }
}

interface Result {
  readonly values: readonly string[]
  /** `confirmed`: returned by DNS. `withdrawn`: DNS no longer knows the name. */
  readonly source: 'confirmed' | 'withdrawn'
}

class LastKnownResults {
  readonly #query: (key: string) => Promise<readonly string[]>
  readonly #clock: Clock
  readonly #results = new Map<string, Result>()
  readonly #inFlight = new Map<string, Promise<readonly string[]>>()

  constructor(query: (key: string) => Promise<readonly string[]>, clock: Clock) {
    this.#query = query
    this.#clock = clock
  }

  get(key: string, accept: 'confirmed' | 'any'): Promise<readonly string[]> {
    const lastKnown = (): readonly string[] | undefined => {
      const result = this.#results.get(key)
      return accept === 'any' || result?.source === 'confirmed' ? result?.values : undefined
    }
    return new Promise((resolve, reject) => {
      const timer = this.#clock.every(freshWaitMs, () => {
        const values = lastKnown()
        if (values !== undefined) succeed(values)
      })
      const succeed = (values: readonly string[]): void => {
        timer.cancel()
        resolve(values)
      }
      this.#refresh(key).then(succeed, (error: unknown) => {
        const values = lastKnown()
        if (values !== undefined) return succeed(values)
        timer.cancel()
        reject(error)
      })
    })
  }

  #refresh(key: string): Promise<readonly string[]> {
    const query = this.#inFlight.get(key) ?? this.#queryAndStore(key).finally(() => this.#inFlight.delete(key))
    this.#inFlight.set(key, query)
    return query
  }

  async #queryAndStore(key: string): Promise<readonly string[]> {
    try {
      const values = await this.#query(key)
      this.#store(key, { values, source: 'confirmed' })
      return values
    } catch (error) {
      const known = this.#results.get(key)
      if (known?.source === 'confirmed' && isNotFound(error)) this.#store(key, { ...known, source: 'withdrawn' })
      throw error
    }
  }

  #store(key: string, result: Result): void {
    this.#results.delete(key)
    this.#results.set(key, result)
    const [oldest = key] = this.#results.keys()
    if (this.#results.size > namesMax) this.#results.delete(oldest)
  }
}
