/**
 * Detects that this member can connect to its peers, but no peer can connect to it. The usual cause is a restart at a
 * new address without `member update`. etcd keeps working then, because its members read from connections that they
 * open themselves. To match that, the member announces its new URLs to its peers.
 *
 * If the peers have moved too, the announcement reaches none of them. A member that has moved therefore also dials its
 * missing peers at their URLs in `--initial-cluster`. Other members ignore that flag, because it is often outdated.
 */

import { hexId } from '../../../base/bytes.ts'
import { hasHostName } from '../../../consensus/peer/peer-url.ts'
import { canonicalUrl } from '../../../platform/io/canonical-url.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { InitialMember } from '../directory/bootstrap.ts'

/** A working peer connects within this many checks: it redials every second, and when this member connects to it. */
const checksUntilUnreachable = 3
const checksUntilIsolated = 10
const checksBetweenWarnings = 60
export const reachabilityCheckMs = 1_000

export interface ReachabilityOptions {
  readonly memberId: bigint
  readonly logger: Pick<Logger, 'warn'>
  /** From `--initial-advertise-peer-urls`. */
  readonly advertisedUrls: readonly string[]
  /** From the cluster's member list. */
  readonly registeredUrls: () => readonly string[]
  readonly initialCluster: readonly InitialMember[]
  /** The other members in the cluster's member list. */
  readonly peers: () => readonly (InitialMember & { readonly id: bigint })[]
  readonly isConnected: (id: bigint) => boolean
  /** Dials a peer at these URLs in addition to the registered ones. */
  readonly suggest: (id: bigint, urls: readonly string[]) => void
  readonly isOneWay: () => boolean
  /** Asks the peers to dial these URLs in addition to the registered ones. */
  readonly announce: (urls: readonly string[]) => void
}

export class Reachability {
  readonly #options: ReachabilityOptions
  #oneWayChecks = 0
  #missingPeerChecks = 0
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
    const hasMovedWithPeers = this.#searchMovedPeers()
    if (!isUnreachable && !hasMovedWithPeers && !this.#hasAnnounced) return
    const unregistered = withoutUrls(advertisedUrls, registeredUrls())
    const hasMoved = unregistered.length > 0
    if (hasMoved !== this.#hasAnnounced) announce(unregistered)
    this.#hasAnnounced = hasMoved
    if ((hasMoved || isUnreachable) && this.#checksUntilWarning-- === 0) this.#warn(hasMoved)
  }

  /** Returns true if this member has moved, and `--initial-cluster` says that a missing peer has moved too. */
  #searchMovedPeers(): boolean {
    const { advertisedUrls, registeredUrls, initialCluster, peers, isConnected, suggest, logger } = this.#options
    const missing = peers().filter(({ id }) => !isConnected(id))
    this.#missingPeerChecks = missing.length > 0 ? this.#missingPeerChecks + 1 : 0
    if (this.#missingPeerChecks < checksUntilUnreachable) return false
    if (withoutUrls(advertisedUrls, registeredUrls()).length === 0) return false
    if (missing.length === peers().length && this.#missingPeerChecks % checksBetweenWarnings === checksUntilIsolated) {
      logger.warn('this member advertises unregistered peer URLs and cannot connect to any peer', {
        'registered-peer-urls': registeredUrls(),
        'advertised-peer-urls': advertisedUrls,
        advice:
          'if all members have moved, keep their data and restart each with an --initial-cluster that lists every ' +
          "member's name and new peer URL; see the runbook 'All addresses changed'",
      })
    }
    let hasSuggested = false
    for (const { id, name, peerUrls } of missing) {
      const urls = withoutUrls(initialCluster.find((listed) => listed.name === name)?.peerUrls ?? [], peerUrls)
      if (urls.length === 0) continue
      suggest(id, urls)
      hasSuggested = true
    }
    return hasSuggested
  }

  #warn(hasMoved: boolean): void {
    const { memberId, logger, advertisedUrls, registeredUrls } = this.#options
    this.#checksUntilWarning = checksBetweenWarnings
    const update = `etcdctl member update ${hexId(memberId)} --peer-urls=`
    // A host name stays valid when its address changes, so the member list needs no update.
    const check = registeredUrls().every(hasHostName)
      ? 'check --listen-peer-urls, firewalls and DNS, which may have cached an old address of this member'
      : `check --listen-peer-urls, firewalls and DNS; if this member has moved, run: ${update}NEW_URL`
    logger.warn('peers cannot connect to this member at its registered peer URLs', {
      'registered-peer-urls': registeredUrls(),
      'advertised-peer-urls': advertisedUrls,
      advice: hasMoved ? `if this member has moved, run: ${update}${advertisedUrls.join()}` : check,
    })
  }
}

function withoutUrls(urls: readonly string[], excluded: readonly string[]): string[] {
  const canonical = excluded.map(canonicalUrl)
  return urls.filter((url) => !canonical.includes(canonicalUrl(url)))
}
