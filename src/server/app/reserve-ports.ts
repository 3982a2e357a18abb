/**
 * Tries every listen address before the start touches the data directory, so that a mistyped or taken port founds no cluster.
 *
 * A port that opens and closes again would fail the clients that it has accepted, so a free client or metrics port is not opened for this check.
 */
import { existsSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import { dirname, resolve, sep } from 'node:path'
import { listenForPeers } from '../../consensus/peer/peer-server.ts'
import { canBind } from '../../platform/io/listen.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { Listener } from '../../protocols/rpc/listener.ts'
import type { Config } from '../config/config.ts'
import type { Url } from '../config/urls.ts'
import { memberDirectory } from '../member/data-files.ts'
import type { EarlyListeners } from './early-listeners.ts'
import { selectFixedAddresses, toListenAddress } from './listen-addresses.ts'

/**
 * @returns a function that releases the peer ports
 * @throws Error with the address and the remedy. No port is held then.
 */
export async function reservePorts(
  config: Config,
  log: Logger,
  early: EarlyListeners | undefined,
): Promise<() => void> {
  const {
    socketReusePort: reusePort,
    listenMetricsUrls,
    listenHttpUrls,
    listenClientHttpUrls,
    listenClientUrls,
  } = config
  const peerPorts: Server[] = []
  const clientPorts: Listener[] = []
  try {
    for (const { text } of selectUrls(config.listenPeerUrls, config))
      await listenForPeers(addServer(peerPorts), text, log)
    const urls = [listenMetricsUrls, listenHttpUrls, listenClientHttpUrls, listenClientUrls].flatMap((each) =>
      selectUrls(each, config),
    )
    for (const url of urls) {
      if (early?.has(url)) continue
      const mayOverlap = urls.some((other) => other !== url && other.port === url.port && mayShareAddress(url, other))
      if (url.path === '' && !mayOverlap && (await canBind(url))) continue
      clientPorts.push(await Listener.open(toListenAddress(url), { log, reusePort }))
    }
  } catch (error) {
    closeAll(peerPorts)
    throw error
  } finally {
    closeAll(clientPorts)
  }
  return () => closeAll(peerPorts)
}

/** Creating the data directory may create a socket's directory. */
function selectUrls(urls: readonly Url[], { dataDir }: Config): Url[] {
  return selectFixedAddresses(urls).filter(
    ({ path }) => path === '' || existsSync(dirname(path)) || !isCreatedWith(dataDir, dirname(path)),
  )
}

function mayShareAddress(one: Url, other: Url): boolean {
  return one.host === other.host || [one, other].some(({ host }) => ['0.0.0.0', '::', 'localhost'].includes(host))
}

function isCreatedWith(dataDir: string, directory: string): boolean {
  return (resolve(memberDirectory(dataDir)) + sep).startsWith(resolve(directory) + sep)
}

function addServer(servers: Server[]): Server {
  const server = createServer((socket) => socket.destroy())
  servers.push(server)
  return server
}

function closeAll(servers: (Server | Listener)[]): void {
  for (const server of servers.splice(0)) server.close()
}
