/**
 * Tunnels through an HTTP or SOCKS proxy. The usual agent packages hand a socket to its request during the TLS handshake, and
 * Node.js 24 then rejects the socket if the server has already responded.
 */
import { once } from 'node:events'
import type { Agent, IncomingMessage } from 'node:http'
import type { AgentOptions } from 'node:https'
import { connect, type Socket } from 'node:net'
import { formatHostPort, type HostPort } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import { request } from '../io/node-http.ts'
import { addressOf } from '../io/proxy-variables.ts'
import { connectTls, dialTlsOptions } from './connect.ts'

const handshakeTimeoutMs = 30_000

/** Makes the agent open its connections through the proxy. */
export function withTunnel(agent: Agent, proxy: URL, isSecure: boolean): Agent {
  return withDialer(agent, async (options) => {
    const socket = await dialThroughProxy(proxy, { host: options.host ?? '', port: Number(options.port) })
    return isSecure ? connectTls({ ...options, socket }) : socket
  })
}

/** Replaces the way in which an agent opens its connections. */
export function withDialer(agent: Agent, dial: (options: AgentOptions) => Promise<Socket>): Agent {
  return Object.assign(agent, {
    createConnection(options: AgentOptions, done: (error: unknown, socket?: Socket) => void): void {
      dial(options).then((socket) => done(null, socket), done)
    },
  })
}

/** The proxy resolves the target's name. @throws Error that names the proxy */
async function dialThroughProxy(proxy: URL, target: HostPort): Promise<Socket> {
  const address = addressOf(proxy)
  const plain = connect({ ...address, noDelay: true })
  const timer = setTimeout(
    () => plain.destroy(new Error(`no response within ${handshakeTimeoutMs} ms`)),
    handshakeTimeoutMs,
  ).unref()
  try {
    await once(plain, 'connect')
    const { host } = address
    const socket =
      proxy.protocol === 'https:'
        ? await connectTls({ ...dialTlsOptions(), socket: plain, host, servername: host })
        : plain
    await (proxy.protocol.startsWith('socks') ? openSocksTunnel : openHttpTunnel)(socket, proxy, target)
    return socket
  } catch (cause) {
    plain.destroy()
    const message = `cannot connect through the proxy ${formatHostPort(address)}: ${errorMessage(cause)}`
    // The code tells a caller whether a retry can succeed.
    throw Object.assign(new Error(message, { cause }), { code: (cause as NodeJS.ErrnoException).code })
  } finally {
    clearTimeout(timer)
  }
}

async function openHttpTunnel(socket: Socket, proxy: URL, target: HostPort): Promise<void> {
  const [path, login] = [formatHostPort(target), loginOf(proxy)]
  const authorization = `Basic ${Buffer.from(login.join(':')).toString('base64')}`
  const headers = { host: path, connection: 'keep-alive', ...(login[0] && { 'proxy-authorization': authorization }) }
  const connecting = request({ method: 'CONNECT', path, headers, createConnection: () => socket }).end()
  const [{ statusCode, statusMessage }] = (await once(connecting, 'connect')) as [IncomingMessage]
  if (statusCode !== 200) throw new Error(`it responded with ${statusCode} ${statusMessage}`)
}

async function openSocksTunnel(socket: Socket, proxy: URL, destination: HostPort): Promise<void> {
  const { SocksClient } = await import('socks')
  const [userId = '', password = ''] = loginOf(proxy)
  const settings = { ...addressOf(proxy), type: proxy.protocol.startsWith('socks4') ? 4 : 5, userId, password } as const
  await SocksClient.createConnection({ command: 'connect', proxy: settings, destination, existing_socket: socket })
}

function loginOf({ username, password }: URL): string[] {
  return [username, password].map(decodeURIComponent)
}
