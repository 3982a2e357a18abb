/** The proxies in front of an API server: which one applies, by Go's rules, and how to connect through it. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { BlockList, connect, isIP, type Socket } from 'node:net'
import { formatHostPort, type HostPort, isLoopback, stripBrackets } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import { request } from '../../platform/io/node-http.ts'
import { connectTls, dialTlsOptions } from '../../platform/tls/connect.ts'

const defaultPorts: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443, 'socks5:': 1080, 'socks5h:': 1080 }
const handshakeTimeoutMs = 30_000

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

/** The proxy resolves the target's name. @throws Error that names the proxy */
export async function dialThroughProxy(proxy: URL, target: HostPort): Promise<Socket> {
  const address = addressOf(proxy)
  const plain = connect({ ...address, noDelay: true })
  const timer = setTimeout(
    () => plain.destroy(new Error(`no response within ${handshakeTimeoutMs} ms`)),
    handshakeTimeoutMs,
  ).unref()
  try {
    await once(plain, 'connect')
    const login = [proxy.username, proxy.password].map(decodeURIComponent)
    const { host } = address
    const socket =
      proxy.protocol === 'https:'
        ? await connectTls({ ...dialTlsOptions(), socket: plain, host, servername: host })
        : plain
    await (proxy.protocol.startsWith('socks') ? openSocksTunnel : openHttpTunnel)(socket, target, login)
    return socket
  } catch (cause) {
    plain.destroy()
    throw new Error(`cannot connect through the proxy ${formatHostPort(address)}: ${errorMessage(cause)}`, { cause })
  } finally {
    clearTimeout(timer)
  }
}

async function openHttpTunnel(socket: Socket, target: HostPort, login: readonly string[]): Promise<void> {
  const path = formatHostPort(target)
  const authorization = `Basic ${Buffer.from(login.join(':')).toString('base64')}`
  const headers = { host: path, connection: 'keep-alive', ...(login[0] && { 'proxy-authorization': authorization }) }
  const connecting = request({ method: 'CONNECT', path, headers, createConnection: () => socket }).end()
  const [{ statusCode, statusMessage }] = (await once(connecting, 'connect')) as [IncomingMessage]
  if (statusCode !== 200) throw new Error(`it responded with ${statusCode} ${statusMessage}`)
}

const socks = { version: 5, noLogin: 0, login: 2, loginVersion: 1, connect: 1, ipv4: 1, name: 3, ipv6: 4 } as const

/** RFC 1928, with the login of RFC 1929. */
async function openSocksTunnel(socket: Socket, { host, port }: HostPort, login: readonly string[]): Promise<void> {
  const withLength = (text: string): number[] => [Buffer.byteLength(text), ...Buffer.from(text)]
  const exchange = (bytes: readonly number[], responseBytes: number): Promise<Buffer> => {
    socket.write(Buffer.from(bytes))
    return readBytes(socket, responseBytes)
  }
  const methods = login[0] ? [socks.noLogin, socks.login] : [socks.noLogin]
  const [, method] = await exchange([socks.version, methods.length, ...methods], 2)
  if (method === socks.login && login[0]) {
    const [, status] = await exchange([socks.loginVersion, ...login.flatMap(withLength)], 2)
    if (status !== 0) throw new Error('it rejected the user or the password')
  } else if (method !== socks.noLogin) throw new Error('it requires a login, or is not a SOCKS5 proxy')
  const address = isIP(host) === 4 ? [socks.ipv4, ...host.split('.').map(Number)] : [socks.name, ...withLength(host)]
  const [, reply, , kind] = await exchange([socks.version, socks.connect, 0, ...address, port >> 8, port & 0xff], 4)
  if (reply !== 0) throw new Error(`it cannot reach ${formatHostPort({ host, port })} (SOCKS reply ${reply})`)
  const boundBytes = kind === socks.ipv4 ? 4 : kind === socks.ipv6 ? 16 : (await readBytes(socket, 1)).readUInt8()
  await readBytes(socket, boundBytes + 2)
}

function readBytes(socket: Socket, length: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const onClose = (): void => reject(new Error('it closed the connection'))
    const onReadable = (): void => {
      const bytes: Buffer | null = socket.read(length)
      if (bytes === null) return
      socket.off('readable', onReadable).off('error', reject).off('close', onClose)
      if (bytes.length < length) onClose()
      else resolve(bytes)
    }
    socket.on('readable', onReadable).on('error', reject).on('close', onClose)
    onReadable()
  })
}

function addressOf({ hostname, port, protocol }: URL): HostPort {
  return { host: stripBrackets(hostname), port: Number(port || defaultPorts[protocol]) }
}
