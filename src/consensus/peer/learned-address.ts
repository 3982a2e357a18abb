/**
 * A second address for a peer whose URL has a host name. After a pod is replaced, DNS caches return its old address for
 * up to 30 seconds, while the pod's own streams already arrive from the new one.
 *
 * A stream counts only once it is admitted, so its sender has shown whatever the cluster requires: a client certificate,
 * the secret, or only the IDs. Such a sender can already send Raft messages as that peer.
 *
 * The source of a stream may be a NAT gateway, a proxy or a sidecar. The address is therefore only a candidate:
 *  1. Streams alternate between DNS and the candidate until one of them works. TLS verifies the host name in both cases,
 *     and the handshake verifies the member.
 *  2. Calls and snapshots use the candidate only while a stream is open there.
 *  3. Once DNS has led to the peer, the candidate is dropped until the peer connects again.
 *
 * Two pods that were replaced in quick succession cannot reach each other at all. A member therefore reports the sources
 * that it has seen whenever it accepts a stream.
 */
import { isIP } from 'node:net'
import { hexId } from '../../base/bytes.ts'
import { parseHexId } from './handshake.ts'
import { hasHostName } from './peer-url.ts'

export class LearnedAddress {
  #source: string | undefined
  #candidate: string | undefined

  /** The address that the peer's latest stream came from. */
  get source(): string | undefined {
    return this.#source
  }

  candidateFor(url: string): string | undefined {
    return hasHostName(url) ? this.#candidate : undefined
  }

  /** Records the source of an admitted stream. Returns true if the peer's previous stream had a different source. */
  onStreamFrom(address: string, isConnected: boolean): boolean {
    const hasMoved = this.#source !== undefined && this.#source !== address
    this.#source = address
    // After a move, a connection that still appears open may lead to a host that no longer exists.
    if (hasMoved || !isConnected) this.#candidate = address
    return hasMoved
  }

  /** Records a source that another member has seen. This member's own observation takes precedence. */
  onReported(address: string): void {
    if (this.#source === undefined) this.#candidate = address
  }

  onReachedThroughDns(): void {
    this.#candidate = undefined
  }
}

export type Sources = readonly (readonly [id: bigint, address: string])[]

/** Returns `ID=ADDRESS,ID=ADDRESS`. */
export function encodeSources(sources: Sources): string {
  return sources.map(([id, address]) => `${hexId(id)}=${address}`).join()
}

/** Skips malformed elements. */
export function parseSources(text: string): Sources {
  return text.split(',').flatMap((element) => {
    const [idText = '', address = ''] = element.split('=')
    const id = parseHexId(idText)
    return id === undefined || isIP(address) === 0 ? [] : [[id, address] as const]
  })
}
