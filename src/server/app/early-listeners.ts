/**
 * Opens the client ports of a restarting member before it loads its server, and holds their connections until it serves.
 *
 * A gRPC client that is refused backs off for seconds, and may lose its leases although the member is back. A held client is served
 * as soon as the member is, as on etcd. However, a client with other endpoints, or behind a load balancer that checks only the port, would
 * be better off with a refusal if the start takes long. The hold is therefore short, and ends as soon as the member knows that it must wait.
 * The ports are then closed until the member serves.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorMessage } from '../../base/error-message.ts'
import { type Clock, realClock, type Timer } from '../../platform/io/clock.ts'
import { hasListener } from '../../platform/io/listen.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { Listener } from '../../protocols/rpc/listener.ts'
import type { Config } from '../config/config.ts'
import type { Url } from '../config/urls.ts'
import { memberDirectory, memberNames } from '../member/data-files.ts'
import { selectFixedAddresses, toListenAddress } from './listen-addresses.ts'

/**
 * Enough for a start and an election. etcdctl and many applications give up on a call after 5 seconds, and a gRPC client
 * behind a load balancer needs over a second after the hold to reconnect to another member.
 */
export const connectionHoldMs = 3_000

export type EarlyListenersConfig = Pick<
  Config,
  | 'dataDir'
  | 'listenClientUrls'
  | 'listenClientHttpUrls'
  | 'listenHttpUrls'
  | 'socketReusePort'
  | 'initialRootPasswordFile'
  | 'initialRootPassword'
>

export class EarlyListeners {
  readonly #logger: Logger
  /** By the configuration's own URL objects, because two flags may list the same URL by mistake. */
  readonly #listeners = new Map<Url, Listener>()
  #expiry: Timer | undefined

  /** Opens nothing at a first start. Leaves an address that it cannot open to `reservePorts`, which waits for it or reports the error. */
  static async open(config: EarlyListenersConfig, logger: Logger, clock: Clock = realClock): Promise<EarlyListeners> {
    const early = new EarlyListeners(logger)
    if (!expectsClients(config)) return early
    const { listenClientUrls, listenClientHttpUrls, listenHttpUrls, socketReusePort: reusePort } = config
    for (const url of [listenClientUrls, listenClientHttpUrls, listenHttpUrls].flatMap(selectFixedAddresses))
      await early.#listen(url, reusePort)
    early.#expiry = clock.setTimer(connectionHoldMs, () => early.giveUp(`not ready after ${connectionHoldMs} ms`))
    return early
  }

  private constructor(logger: Logger) {
    this.#logger = logger
  }

  has(url: Url): boolean {
    return this.#listeners.has(url)
  }

  /** Returns the URL's listener if it is open. The caller then owns it. */
  take(url: Url): Listener | undefined {
    const listener = this.#listeners.get(url)
    this.#listeners.delete(url)
    return listener
  }

  /** Like `close`, for a member that goes on starting. */
  giveUp(reason: string): void {
    if (this.#listeners.size > 0) this.#logger.info('closing the client ports until this member serves', { reason })
    this.close()
  }

  /** Closes the listeners that have not been taken, with their connections. */
  close(): void {
    this.#expiry?.cancel()
    for (const listener of this.#listeners.values()) listener.close()
    this.#listeners.clear()
  }

  async #listen(url: Url, reusePort: boolean): Promise<void> {
    const address = toListenAddress(url)
    // The kernel would send this process a share of the connections that another one can serve now.
    if (reusePort && 'port' in address && (await hasListener(address))) return
    try {
      this.#listeners.set(url, await Listener.open(address, { log: this.#logger, reusePort }, 0))
    } catch (error) {
      this.#logger.debug('cannot open a client port early', { error: errorMessage(error) })
    }
  }
}

/** True for a restart. With an initial password, only a member that has served before is known not to wait for that password. */
function expectsClients({ dataDir, initialRootPasswordFile, initialRootPassword }: EarlyListenersConfig): boolean {
  const member = memberDirectory(dataDir)
  const hasPassword = initialRootPasswordFile !== '' || Boolean(initialRootPassword)
  return existsSync(hasPassword ? join(member, memberNames.servedRecord) : member)
}
