/** Runs `test/bench/go/tenant`, the counterpart of `TypeScriptTenant` for etcd's Go client. */
import { Generator } from '../../support/load-generators.ts'
import { watchedPrefix } from '../watcher.ts'
import type { WatchPosition } from './history.ts'
import type { Site } from './site.ts'
import { guardedKey, lockName, lostLeaseError, type Tenant, type TenantStatus } from './tenant.ts'

export const goWatchers = 20
/** The Go client needs 13 seconds to leave a frozen member, and may renew just before that. */
const ttlSeconds = 45
const pollMs = 500

interface GoStatus extends TenantStatus {
  readonly lostLeases: number
  readonly violation?: string
}

export class GoTenant implements Tenant {
  readonly name = 'the Go tenant'
  readonly #generator: Generator

  constructor({ scope, urls, credentials }: Site, start: WatchPosition) {
    const flags = {
      endpoints: urls.join(),
      certs: credentials.directory,
      prefix: watchedPrefix,
      revision: start.revision,
      watchers: goWatchers,
      lock: lockName,
      guarded: guardedKey,
      ttl: ttlSeconds,
    }
    this.#generator = scope.use(new Generator('tenant', flags, [], scope.signal))
    scope.repeat(pollMs, async () => {
      const { lostLeases } = await this.status()
      if (lostLeases > 0) throw lostLeaseError(this.name, ttlSeconds)
    })
  }

  status(): Promise<GoStatus> {
    return this.#send('status')
  }

  async stopWatchers(): Promise<void> {
    await this.#send('stop-watchers')
  }

  async startWatchers(): Promise<void> {
    await this.#send('start-watchers')
  }

  async #send(command: string): Promise<GoStatus> {
    this.#generator.writeLine(command)
    const status = await this.#generator.nextResult<GoStatus>()
    if (status.violation !== undefined) throw new Error(`${this.name}: ${status.violation}`)
    return status
  }
}
