/** Which proxy applies to a server, by the rules of Go's HTTP client. */
import { BlockList, isIP } from 'node:net'
import { type HostPort, isLoopback, stripBrackets } from '../../base/address.ts'

const defaultPorts: Readonly<Record<string, number>> = {
  'http:': 80,
  'https:': 443,
  ...Object.fromEntries(['', '4', '4a', '5', '5h'].map((version) => [`socks${version}:`, 1080])),
}

/** Returns the value of `HTTPS_PROXY` or `HTTP_PROXY`, unless the server is on loopback or in `NO_PROXY`. */
export function findProxyVariable(server: string, environment: NodeJS.ProcessEnv): string | undefined {
  const read = (name: string): string => environment[name] || environment[name.toLowerCase()] || ''
  const url = new URL(server)
  const proxy = read(url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY')
  const target = addressOf(url)
  const exemptions = read('NO_PROXY').toLowerCase().split(',')
  const isExempt = isLoopback(target.host) || exemptions.some((entry) => exempts(entry.trim(), target))
  return proxy === '' || isExempt ? undefined : proxy
}

/** An entry is `*`, a network, or an address or domain with an optional port. `.a.example` excludes `a.example` itself. */
function exempts(entry: string, { host, port }: HostPort): boolean {
  if (entry === '*') return true
  const [, network = '', bits] = /^(.+)\/(\d+)$/.exec(entry) ?? []
  if (bits !== undefined) return isInNetwork(host, network, Number(bits))
  const [, name = entry, onlyPort] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? []
  if (name === '' || (onlyPort !== undefined && Number(onlyPort) !== port)) return false
  if (isIP(host) !== 0) return isInNetwork(host, stripBrackets(name))
  const domain = name.replace(/^\*\./, '.')
  return host === domain || host.endsWith(domain.startsWith('.') ? domain : `.${domain}`)
}

function isInNetwork(host: string, network: string, bits?: number): boolean {
  const version = isIP(network)
  const [family, bitsMax] = version === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
  if (version === 0 || version !== isIP(host) || (bits ?? 0) > bitsMax) return false
  const list = new BlockList()
  list.addSubnet(network, bits ?? bitsMax, family)
  return list.check(host, family)
}

/** A missing scheme means `http`. @throws Error that does not quote the URL, which may hold a password */
export function parseProxyUrl(text: string): URL {
  const complete = text.includes('://') ? text : `http://${text}`
  const url = URL.canParse(complete) ? new URL(complete) : undefined
  if (url !== undefined && url.protocol in defaultPorts) return url
  throw new Error("the proxy's URL must be http://, https:// or socks5://, followed by [USER:PASSWORD@]HOST[:PORT]")
}

export function addressOf({ hostname, port, protocol }: URL): HostPort {
  return { host: stripBrackets(hostname), port: Number(port || defaultPorts[protocol]) }
}
