/**
 * Makes gRPC channels resolve names with `resolver`. gRPC's own resolver uses libuv's threads and notices a change only
 * after 30 s.
 */
import { isIP } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { type ChannelOptions, experimental, Metadata, status } from '@grpc/grpc-js'
import type { HostPort } from '../../../base/address.ts'
import { resolver } from './lookup.ts'

const scheme = 'keelson-dns'
/** gRPC resolves the name again after every failed connection attempt. */
const resolutionIntervalMs = 1_000
/** The default of gRPC's own resolver. */
const defaultPort = 443

/** A channel option whose value, an async function, returns the host and port, or the Unix socket, to dial instead of the target's. */
export const resolveAddressOption = 'keelson.resolve_address'
/** A channel option whose value, a function, returns a name's addresses in the order in which to dial them. */
export const sortAddressesOption = 'keelson.sort_addresses'

/**
 * The channel target for `host:port`. An IP address or a target with a scheme, such as `unix:`, is unchanged, unless the channel
 * has the `resolveAddressOption`.
 */
export function grpcTarget(target: string, hasResolveAddress = false): string {
  return hostNameOf(target) === undefined && !hasResolveAddress ? target : `${scheme}:${target}`
}

/** Resolves when the target's host name has been looked up, successfully or not, or after `limitMs`. */
export async function waitForLookup(target: string, limitMs: number): Promise<void> {
  const host = hostNameOf(target)
  if (host === undefined) return
  await Promise.race([Promise.allSettled([resolver.addressesToDial(host)]), pause(limitMs, undefined, { ref: false })])
}

function hostNameOf(target: string): string | undefined {
  const host = /^([^:/[\]]+)(?::\d+)?$/.exec(target)?.[1]
  return host === undefined || host === 'unix' || isIP(host) !== 0 ? undefined : host
}

type DialAddress = HostPort | { readonly path: string }

class ChannelResolver implements experimental.Resolver {
  readonly #resolveAddress: () => Promise<DialAddress>
  readonly #sortAddresses: (addresses: HostPort[]) => HostPort[]
  readonly #listener: experimental.ResolverListener
  /** Defined while a resolution runs or its minimum interval has not passed. `again` records a request in that time. */
  #current: { timer?: NodeJS.Timeout; again: boolean } | undefined

  constructor({ path }: experimental.GrpcUri, listener: experimental.ResolverListener, options: ChannelOptions) {
    const { host = path, port = defaultPort } = experimental.splitHostPort(path) ?? {}
    this.#resolveAddress = options[resolveAddressOption] ?? (async () => ({ host, port }))
    this.#sortAddresses = options[sortAddressesOption] ?? ((addresses) => addresses)
    this.#listener = listener
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path
  }

  updateResolution(): void {
    if (this.#current !== undefined) this.#current.again = true
    else void this.#resolve() // never rejects: a failure goes to the listener
  }

  destroy(): void {
    clearTimeout(this.#current?.timer)
    this.#current = undefined
  }

  async #findAddresses(): Promise<DialAddress[]> {
    const address = await this.#resolveAddress()
    if ('path' in address) return [address]
    const { host, port } = address
    const hosts = isIP(host) === 0 ? await resolver.addressesToDial(host) : [host]
    return this.#sortAddresses(hosts.map((each) => ({ host: each, port })))
  }

  async #resolve(): Promise<void> {
    const current: { timer?: NodeJS.Timeout; again: boolean } = { again: false }
    this.#current = current
    const result = await this.#findAddresses().then(
      (found) => experimental.statusOrFromValue(found.map((address) => ({ addresses: [address] }))),
      ({ message }: Error) =>
        experimental.statusOrFromError<never>({
          code: status.UNAVAILABLE,
          details: `Name resolution failed: ${message}`,
          metadata: new Metadata(),
        }),
    )
    if (this.#current !== current) return
    current.timer = setTimeout(() => {
      this.#current = undefined
      if (current.again) this.updateResolution()
    }, resolutionIntervalMs).unref()
    this.#listener(result, {}, null, '')
  }
}

experimental.registerResolver(scheme, ChannelResolver)
