/**
 * Dialing a name that has several addresses.
 *
 * Go dials IPv4 and IPv6 concurrently, and keeps the first attempt alive. Node.js dials one address after another, and
 * abandons each but the last after 250 ms, which is less than a handshake between continents can take. Keelson therefore
 * waits longer for each address. An address that drops packets would then delay every connection, so an address that
 * timed out is dialed last from then on.
 */
import type { Socket } from 'node:net'

/** Enough for one lost SYN, which is resent after a second, and a round trip of 500 ms. */
export const addressAttemptMs = 1_500

const timedOutMax = 1_024
/** The most recent timeout comes last. */
const timedOut = new Set<string>()

/** Records the addresses that a connecting socket abandons. */
export function trackAddressTimeouts(socket: Pick<Socket, 'on'>): void {
  socket.on('connectionAttemptTimeout', (address: string) => {
    timedOut.delete(address)
    timedOut.add(address)
    const [oldest = address] = timedOut
    if (timedOut.size > timedOutMax) timedOut.delete(oldest)
  })
}

/** Returns the addresses in the order in which to dial them. */
export function orderAddresses(addresses: readonly string[]): string[] {
  const failed = [...timedOut].filter((address) => addresses.includes(address))
  return [...addresses.filter((address) => !timedOut.has(address)), ...failed]
}
