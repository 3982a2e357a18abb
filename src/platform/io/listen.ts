/**
 * Listens on a local address, waiting for the port if it is only temporarily in use.
 *
 * A port can be in use without a listener. The kernel takes source ports from `net.ipv4.ip_local_port_range` and keeps
 * each for a minute after its connection closes. If an outgoing connection has taken the requested port, `listen` waits
 * until the port is free. If another server is listening on the port, `listen` fails immediately.
 */
import { once } from 'node:events'
import { lstat, unlink } from 'node:fs/promises'
import { connect, isIP, type ListenOptions, type Server, type Socket } from 'node:net'
import { realClock, sleep } from './clock.ts'
import { toDualStack } from './dual-stack.ts'

/** Longer than the kernel keeps the port of a closed connection. */
const timeoutMs = 75_000
const retryMs = 250
/** The kernel caps this at `net.core.somaxconn`, which etcd also uses. Node's default of 511 drops bursts. */
const backlog = 65_535

export interface ListenRetryOptions {
  /** Called once, when `listen` starts waiting for a port that a connection is using. */
  readonly onWait: () => void
  readonly timeoutMs?: number | undefined
}

/** @throws Error with a short description of the problem with the address */
export async function listen(server: Server, at: ListenOptions, options: ListenRetryOptions): Promise<void> {
  const untilMs = performance.now() + (options.timeoutMs ?? timeoutMs)
  if (at.path !== undefined) await removeStaleSocket(at.path)
  let notified = false
  for (;;) {
    try {
      await once(server.listen({ ...toDualStack(at), backlog }), 'listening')
      return
    } catch (error) {
      const cause = error as NodeJS.ErrnoException
      if (cause.code !== 'EADDRINUSE' || at.port === undefined || (await hasListener(at))) {
        throw new Error(describeListenError(cause))
      }
      if (performance.now() >= untilMs) {
        const advice = 'choose a port outside of net.ipv4.ip_local_port_range, or reserve it there'
        throw new Error(`an outgoing connection uses the port: ${advice}`)
      }
      if (!notified) options.onWait()
      notified = true
    }
    await sleep(realClock, retryMs)
  }
}

/**
 * True if the address is certainly free. Node.js binds without listening only for an outgoing connection, so this connects
 * the address to itself.
 */
export async function canBind({ host, port }: { readonly host: string; readonly port: number }): Promise<boolean> {
  const localAddress = host === 'localhost' ? '127.0.0.1' : host
  if (isIP(localAddress) === 0 || (host === 'localhost' && (await hasListener({ host, port })))) return false
  return new Promise((resolve) => {
    const probe = connect({ host: localAddress, port, localAddress, localPort: port, timeout: retryMs })
    let isFree = false
    probe.once('connect', () => {
      isFree = isSelfConnection(probe)
      probe.resetAndDestroy()
    })
    probe.once('timeout', () => probe.destroy()).once('error', () => probe.destroy())
    probe.once('close', () => resolve(isFree))
  })
}

/** True if a server accepts connections at the address. */
export function hasListener({ host, port = 0 }: ListenOptions): Promise<boolean> {
  const anywhere = host === undefined || host === '0.0.0.0' || host === '::'
  return new Promise((resolve) => {
    const probe = connect({ host: anywhere ? 'localhost' : host, port })
    probe.once('connect', () => {
      resolve(!isSelfConnection(probe))
      if (isSelfConnection(probe)) probe.resetAndDestroy()
      else probe.destroy()
    })
    probe.once('error', () => resolve(false))
  })
}

/**
 * Detects a TCP self-connection. A process that keeps dialing a local port with no listener eventually gets that port
 * as its source port and connects to itself. Reset such a connection instead of closing it, or the real server would
 * have to wait for the port.
 */
export function isSelfConnection({ localAddress, localPort, remoteAddress, remotePort }: Socket): boolean {
  return localPort !== undefined && localPort === remotePort && localAddress === remoteAddress
}

function describeListenError({ code, message }: NodeJS.ErrnoException): string {
  switch (code) {
    case 'EADDRINUSE':
      return 'address already in use: stop the process that listens there, or choose another address'
    case 'EADDRNOTAVAIL':
      return 'this machine has no such address'
    case 'EACCES':
      return 'permission denied'
    default:
      return message
  }
}

/** Removes a socket file left by a killed member, which would otherwise block the next listener. */
async function removeStaleSocket(path: string): Promise<void> {
  const stale = await new Promise<boolean>((resolve) => {
    const probe = connect({ path })
    probe.once('connect', () => {
      probe.destroy()
      resolve(false)
    })
    probe.once('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED'))
  })
  if (stale && (await lstat(path)).isSocket()) await unlink(path)
}
