/**
 * Detects that this member can connect to its peers, but no peer can connect to it. The usual cause is a restart at a
 * new address without `member update`. etcd keeps working then, because its members read from connections that they
 * open themselves. To match that, the member announces its new URLs to its peers.
 */

import { hexId } from '../../../base/bytes.ts'
import { canonicalUrl } from '../../../platform/io/canonical-url.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'

/** A working peer connects within this many checks: it redials every second, and when this member connects to it. */
const checksUntilUnreachable = 3
const checksBetweenWarnings = 60
export const reachabilityCheckMs = 1_000

export interface ReachabilityOptions {
  readonly memberId: bigint
  readonly logger: Logger
  /** From `--initial-advertise-peer-urls`. */
  readonly advertisedUrls: readonly string[]
  /** From the cluster's member list. */
  readonly registeredUrls: () => readonly string[]
  readonly isOneWay: () => boolean
  /** Asks the peers to dial these URLs in addition to the registered ones. */
  readonly announce: (urls: readonly string[]) => void
}

export class Reachability {
  readonly #options: ReachabilityOptions
  #oneWayChecks = 0
  #checksUntilWarning = 0
  #hasAnnounced = false

  constructor(options: ReachabilityOptions) {
    this.#options = options
  }

  /** Call every `reachabilityCheckMs`. */
  check(): void {
    const { advertisedUrls, registeredUrls, isOneWay, announce } = this.#options
    this.#oneWayChecks = isOneWay() ? this.#oneWayChecks + 1 : 0
    const isUnreachable = this.#oneWayChecks >= checksUntilUnreachable
    if (!isUnreachable && !this.#hasAnnounced) return
    const registered = registeredUrls().map(canonicalUrl)
    const unregistered = advertisedUrls.filter((url) => !registered.includes(canonicalUrl(url)))
    const hasMoved = unregistered.length > 0
    if (hasMoved !== this.#hasAnnounced) announce(unregistered)
    this.#hasAnnounced = hasMoved
    if ((hasMoved || isUnreachable) && this.#checksUntilWarning-- === 0) this.#warn(hasMoved)
  }

  #warn(hasMoved: boolean): void {
    const { memberId, logger, advertisedUrls, registeredUrls } = this.#options
    this.#checksUntilWarning = checksBetweenWarnings
    const update = `etcdctl member update ${hexId(memberId)} --peer-urls=`
    logger.warn('peers cannot connect to this member at its registered peer URLs', {
      'registered-peer-urls': registeredUrls(),
      'advertised-peer-urls': advertisedUrls,
      advice: hasMoved
        ? `if this member has moved, run: ${update}${advertisedUrls.join()}`
        : `check --listen-peer-urls, firewalls and DNS; if this member has moved, run: ${update}NEW_URL`,
    })
  }
}
