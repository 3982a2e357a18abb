/** Chooses a request's proxy from HTTPS_PROXY, HTTP_PROXY and NO_PROXY, by the rules of Go's HTTP client. */
import { BlockList, isIP } from 'node:net'
import { isLoopback, stripBrackets } from '../../base/address.ts'

const proxySchemes = ['http:', 'https:', 'socks5:', 'socks5h:']

/**
 * Returns undefined for a direct connection. The local machine is always reached directly.
 * @throws Error if the variable that applies is not the URL of a proxy
 */
export function findProxy(target: URL, environment: NodeJS.ProcessEnv): URL | undefined {
  const read = (name: string): string => (environment[name] || environment[name.toLowerCase()] || '').trim()
  const isSecure = target.protocol === 'https:'
  const variable = isSecure ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const [given, host] = [read(variable), stripBrackets(target.hostname).replace(/\.$/, '')]
  const port = target.port || (isSecure ? '443' : '80')
  const exemptions =
    read('NO_PROXY')
      .toLowerCase()
      .match(/[^\s,]+/g) ?? []
  if (given === '' || isLoopback(host) || exemptions.some((entry) => isExempt(entry, host, port))) return undefined
  const text = given.includes('://') ? given : `http://${given}`
  const proxy = URL.canParse(text) ? new URL(text) : undefined
  if (proxy !== undefined && proxySchemes.includes(proxy.protocol)) return proxy
  // The text before `@` may be a password.
  throw new Error(`${variable} is ${given.replace(/.*@/s, '')}: want an http://, https:// or socks5:// URL`)
}

/** An entry is `*`, a range such as 10.0.0.0/8, or an address or a domain with an optional port. `.a.example` excludes `a.example` itself. */
function isExempt(entry: string, host: string, port: string): boolean {
  if (entry === '*') return true
  const [, network, bits] = /^(.+)\/(\d+)$/.exec(entry) ?? []
  if (network !== undefined) return isInRange(host, network, Number(bits))
  const [, written = entry, onlyPort = port] = (isIP(entry) === 0 && /^(.+):(\d+)$/.exec(entry)) || []
  if (onlyPort !== port) return false
  const name = stripBrackets(written).replace(/^\*(?=\.)|\.$/g, '')
  if (isIP(name) !== 0 || isIP(host) !== 0) return isInRange(host, name)
  return name.startsWith('.') ? host.endsWith(name) : host === name || host.endsWith(`.${name}`)
}

function isInRange(host: string, network: string, bits?: number): boolean {
  const version = isIP(host)
  const [family, bitsMax] = version === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
  if (version === 0 || version !== isIP(network) || (bits ?? 0) > bitsMax) return false
  const range = new BlockList()
  range.addSubnet(network, bits ?? bitsMax, family)
  return range.check(host, family)
}
