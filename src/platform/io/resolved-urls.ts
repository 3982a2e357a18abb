/**
 * Compares URLs by resolved address. As in etcd, a member listed by name in one place and by address in another is the
 * same member.
 */
import { bracketHost, stripBrackets, stripPort } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import { canonicalUrl } from './canonical-url.ts'
import { realClock, sleep } from './clock.ts'
import { lookupAll } from './dns/lookup.ts'

/**
 * The limit on failed lookups over all hosts, which matches how long etcd waits. Lookups are retried because, in
 * Kubernetes, a member's DNS name may appear only once the member starts.
 */
const triesMax = 30
const pauseMs = 1000

export interface UrlResolveOptions {
  /** Resolves a host to its first address. */
  readonly addressOf?: (host: string) => Promise<string>
  readonly wait?: (ms: number) => Promise<unknown>
}

async function lookupAddress(host: string): Promise<string> {
  // The resolver lists IPv4 addresses first, which matches Go's preference.
  const [first] = await lookupAll(host, {})
  return first.address
}

/**
 * Resolves the hosts of all URLs.
 * @returns a function that maps a URL to its canonical form, with an address in place of the host name
 * @throws Error naming the host that could not be resolved
 */
export async function resolveUrlHosts(
  urls: Iterable<string>,
  { addressOf = lookupAddress, wait = (ms) => sleep(realClock, ms) }: UrlResolveOptions = {},
): Promise<(url: string) => string> {
  let tries = 0
  const resolveWithRetry = async (host: string): Promise<string> => {
    for (;;) {
      try {
        return await addressOf(host)
      } catch (cause) {
        if (++tries >= triesMax) throw new Error(`cannot look up ${host}: ${errorMessage(cause)}`, { cause })
        await wait(pauseMs)
      }
    }
  }
  const found = new Map<string, string>()
  for (const url of urls) {
    const canonical = canonicalUrl(url)
    if (!URL.canParse(canonical) || found.has(canonical)) continue
    const { protocol, hostname } = new URL(canonical)
    if (!protocol.startsWith('http')) continue
    const host = stripBrackets(hostname)
    const address = await resolveWithRetry(host)
    const port = canonical.slice(stripPort(canonical).length)
    found.set(canonical, canonicalUrl(`${protocol}//${bracketHost(address)}${port}`))
  }
  return (url) => found.get(canonicalUrl(url)) ?? canonicalUrl(url)
}
