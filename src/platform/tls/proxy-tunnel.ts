/**
 * Tunnels through an HTTP or SOCKS proxy. The usual agent packages hand a socket to its request during the TLS handshake, and
 * Node.js then rejects the socket if the server has already responded (seen on Node.js 24).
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

/** Makes the agent open its connections through the proxy, which resolves the target's name. */
export function withTunnel(agent: Agent, proxy: URL, isSecure: boolean): Agent {
  return withDialer(agent, async (options) => {
    const target = { host: options.host ?? '', port: Number(options.port) }
    const openTunnel = isSocks(proxy) ? openSocksTunnel : openHttpTunnel
    const socket = await dialProxy(proxy, (connected) => openTunnel(connected, proxy, target))
    return isSecure ? connectTls({ ...options, socket }) : socket
  })
}

export function isSocks({ protocol }: URL): boolean {
  return protocol.startsWith('socks')
}

/** The login for an HTTP proxy, if its URL has one. */
export function proxyHeaders(proxy: URL): Record<string, string> {
  const login = Buffer.from(loginOf(proxy).join(':')).toString('base64')
  return proxy.username === '' ? {} : { 'proxy-authorization': `Basic ${login}` }
}

/** Replaces the way in which an agent opens its connections. */
export function withDialer(agent: Agent, dial: (options: AgentOptions) => Promise<Socket>): Agent {
  return Object.assign(agent, {
    createConnection(options: AgentOptions, done: (error: unknown, socket?: Socket) => void): void {
      dial(options).then((socket) => done(null, socket), done)
    },
  })
}

/** @throws Error that names the proxy */
export async function dialProxy(proxy: URL, handshake?: (socket: Socket) => Promise<void>): Promise<Socket> {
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
    await handshake?.(socket)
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
  const path = formatHostPort(target)
  const headers = { host: path, connection: 'keep-alive', ...proxyHeaders(proxy) }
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
