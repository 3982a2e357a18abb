/** The resolver of this process, and its adapters for `node:net` and `node:dns`. */
import dns, { type LookupAddress, type LookupOptions } from 'node:dns'
import { syncBuiltinESMExports } from 'node:module'
import { isIP, type LookupFunction } from 'node:net'
import { realClock } from '../clock.ts'
import { orderAddresses } from './address-order.ts'
import { CachingResolver } from './caching-resolver.ts'
import { libcNameService, lookupError } from './name-service.ts'
import { StubResolver } from './stub-resolver.ts'
import { readSystemConfig } from './system-config.ts'

export const systemConfig = readSystemConfig()

/** Only Linux uses the stub resolver. Other systems keep some settings, such as VPN domains, outside resolv.conf. */
const nameService = process.platform === 'linux' ? new StubResolver(systemConfig, libcNameService) : libcNameService

export const resolver = new CachingResolver(nameService, realClock)

/** The `lookup` option of `net.connect`, `tls.connect` and `http.request`. */
export const lookup: LookupFunction = (host, options, done) => {
  // `nextTick` keeps an exception in `done` from becoming a rejection of the lookup.
  lookupAll(host, options).then(
    (all) => process.nextTick(done, null, ...(options.all === true ? [all] : [all[0].address, all[0].family])),
    (error: unknown) => process.nextTick(done, error),
  )
}

/**
 * Routes `dns.lookup` through `resolver` for the whole process. This covers libraries that open their own connections:
 * `fetch`, the S3 client, the Kubernetes client and the trace exporters. Only Keelson's executables call this function,
 * never the client library.
 */
export function replaceDnsLookup(): void {
  type Done = Parameters<LookupFunction>[2]
  const toOptions = (given: LookupOptions | number | undefined): LookupOptions =>
    typeof given === 'number' ? { family: given } : (given ?? {})
  Object.assign(dns, {
    lookup: (host: string, ...rest: [Done] | [LookupOptions | number | undefined, Done]) =>
      rest.length === 1 ? lookup(host, {}, rest[0]) : lookup(host, toOptions(rest[0]), rest[1]),
  })
  Object.assign(dns.promises, {
    lookup: async (host: string, given?: LookupOptions | number) => {
      const all = await lookupAll(host, toOptions(given))
      return toOptions(given).all === true ? all : all[0]
    },
  })
  syncBuiltinESMExports()
}

/** Resolves a host name through `resolver`. An IP address resolves to itself. */
export async function lookupAll(
  host: string,
  { family = 0 }: LookupOptions,
): Promise<[LookupAddress, ...LookupAddress[]]> {
  const wanted = family === 'IPv4' ? 4 : family === 'IPv6' ? 6 : family
  const isLiteral = isIP(host) !== 0
  const addresses = isLiteral ? [host] : await resolver.addressesToDial(host)
  const [first, ...rest] = orderAddresses(addresses)
    .map((address) => ({ address, family: isIP(address) }))
    .filter((each) => isLiteral || wanted === 0 || each.family === wanted)
  if (first === undefined) throw lookupError(host, 'ENOTFOUND', `no IPv${wanted} address`)
  return [first, ...rest]
}
