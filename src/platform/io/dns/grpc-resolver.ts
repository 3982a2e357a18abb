/**
 * Makes gRPC channels resolve names with `resolver`. gRPC's own resolver uses libuv's threads and notices a change only
 * after 30 s.
 */
import { isIP } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { experimental, Metadata, status } from '@grpc/grpc-js'
import { resolver } from './lookup.ts'

const scheme = 'keelson-dns'
/** gRPC resolves the name again after every failed connection attempt. */
const resolutionIntervalMs = 1_000
/** The default of gRPC's own resolver. */
const defaultPort = 443

/** The channel target for `host:port`. An IP address or a target with a scheme, such as `unix:`, is unchanged. */
export function grpcTarget(target: string): string {
  return hostNameOf(target) === undefined ? target : `${scheme}:${target}`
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

class ChannelResolver implements experimental.Resolver {
  readonly #host: string
  readonly #port: number
  readonly #listener: experimental.ResolverListener
  /** Defined while a resolution runs or its minimum interval has not passed. `again` records a request in that time. */
  #current: { timer?: NodeJS.Timeout; again: boolean } | undefined

  constructor({ path }: experimental.GrpcUri, listener: experimental.ResolverListener) {
    const { host = path, port = defaultPort } = experimental.splitHostPort(path) ?? {}
    this.#host = host
    this.#port = port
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

  async #resolve(): Promise<void> {
    const current: { timer?: NodeJS.Timeout; again: boolean } = { again: false }
    this.#current = current
    const result = await resolver.addressesToDial(this.#host).then(
      (hosts) => experimental.statusOrFromValue(hosts.map((host) => ({ addresses: [{ host, port: this.#port }] }))),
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
