/**
 * Maps an in-process stream that carries one request to the client connection it arrived on. Checks for TLS and for the
 * client certificate must use that connection.
 */

import type { Duplex } from 'node:stream'
import { unmapIpv4 } from './dual-stack.ts'

const underlyingConnections = new WeakMap<Duplex, Duplex>()

export function setUnderlyingConnection(stream: Duplex, connection: Duplex): void {
  underlyingConnections.set(stream, connection)
}

/** Returns the stream itself if it has no registered connection. */
export function getUnderlyingConnection(stream: Duplex): Duplex {
  return underlyingConnections.get(stream) ?? stream
}

export function isEncrypted(stream: Duplex): boolean {
  const connection = getUnderlyingConnection(stream)
  return 'encrypted' in connection && connection.encrypted === true
}

/** Returns the address and port of the other side, such as `10.0.0.7:51234`, or undefined for a Unix socket. */
export function formatRemoteAddress(socket: object): string | undefined {
  const { remoteAddress, remotePort } = socket as { readonly remoteAddress?: string; readonly remotePort?: number }
  return remoteAddress === undefined ? undefined : `${unmapIpv4(remoteAddress)}:${remotePort}`
}
