/** Converts the addresses in other stores' flags to listen and advertise URLs. */

import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import {
  type Address,
  everyInterface,
  formatHostPort,
  type HostPort,
  isWildcardHost,
  localhost,
  parseTcpAddress,
  splitAddresses,
} from '../../../base/address.ts'
import { redactValue } from '../../../base/redact.ts'
import { StoreUsageError } from './store-command.ts'

/**
 * Parses a plaintext TCP address. An empty host stays empty.
 * @throws StoreUsageError naming the flag
 */
export function parseAddressFlag(text: string, flag: string): HostPort {
  const invalid = `invalid value ${JSON.stringify(redactValue(text))} for -${flag}`
  let address: Address
  try {
    address = parseTcpAddress(text)
  } catch (cause) {
    throw new StoreUsageError(`${invalid}: want HOST:PORT`, { cause })
  }
  if (address.scheme === 'https')
    throw new StoreUsageError(`${invalid}: want HOST:PORT; for TLS use keelson's own flags`)
  return { host: address.host, port: address.port }
}

/** @throws StoreUsageError naming the flag, if the list contains a login */
export function splitAddressFlag(list: string, flag: string): string[] {
  try {
    return splitAddresses(list)
  } catch (cause) {
    throw new StoreUsageError(`invalid value ${JSON.stringify(redactValue(list))} for -${flag}: want HOST:PORT`, {
      cause,
    })
  }
}

export function toHttpUrl(address: HostPort): string {
  return `http://${formatHostPort(address)}`
}

/** Returns the URL to advertise for a listen address. */
export function toAdvertiseUrl({ host, port }: HostPort): string {
  return toHttpUrl({ host: isWildcardHost(host) ? localhost : host, port })
}

/** Returns the URL to listen on. These stores accept host names, but a socket must be bound to an IP address. */
export async function toListenUrl({ host, port }: HostPort): Promise<string> {
  if (host === '') return toHttpUrl({ host: everyInterface, port })
  if (host === 'localhost' || isIP(host) !== 0) return toHttpUrl({ host, port })
  try {
    return toHttpUrl({ host: (await lookup(host)).address, port })
  } catch (cause) {
    throw new StoreUsageError(`cannot listen on ${host}:${port}: cannot resolve ${host}`, { cause })
  }
}

/** Returns the flags for a member that advertises its listen addresses and would bootstrap a cluster alone. */
export async function addressFlags(
  name: string,
  { clients, peers }: { readonly clients: HostPort; readonly peers: HostPort },
): Promise<Readonly<Record<string, string>>> {
  return {
    'listen-client-urls': await toListenUrl(clients),
    'advertise-client-urls': toAdvertiseUrl(clients),
    'listen-peer-urls': await toListenUrl(peers),
    'initial-advertise-peer-urls': toAdvertiseUrl(peers),
    'initial-cluster': `${name}=${toAdvertiseUrl(peers)}`,
  }
}
