/** The addresses behind the URLs of a listen flag. */
import { formatListenAddress, type ListenAddress } from '../../protocols/rpc/listener.ts'
import type { Url } from '../config/urls.ts'

export function toListenAddress({ host, port, path }: Url): ListenAddress {
  return path === '' ? { host, port } : { path }
}

/**
 * Returns the URLs of one flag that open an address which is known in advance. Port 0 is not. If the flag lists an address with and
 * without TLS, the first URL opens it for both.
 */
export function selectFixedAddresses(urls: readonly Url[]): Url[] {
  const addresses = urls.map((url) => formatListenAddress(toListenAddress(url)))
  return urls.filter(({ port, path }, i) => (port !== 0 || path !== '') && addresses.indexOf(addresses[i] ?? '') === i)
}
