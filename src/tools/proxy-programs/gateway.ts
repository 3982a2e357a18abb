/** `keelson gateway start`: a TCP proxy in front of the members, for clients that know only one address. */

import { lookup } from 'node:dns/promises'
import { networkInterfaces } from 'node:os'
import { everyInterface, formatHostPort, isWildcardHost, localhost } from '../../base/address.ts'
import { redactValue } from '../../base/redact.ts'
import { duration, text } from '../../platform/command-line/flags.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { normalizePem } from '../../platform/tls/pem.ts'
import { readNamedFile } from '../../platform/tls/watched-files.ts'
import type { Target } from '../proxy/gateway/targets.ts'
import { TcpGateway } from '../proxy/gateway/tcp-gateway.ts'
import { type MemberFlags, memberFlags, membersFromDns } from './members.ts'
import { parseHostPort, proxyCommand, startupFailure, timers } from './proxy-command.ts'

export const gateway = proxyCommand({
  summary: 'start the gateway',
  flags: {
    ...memberFlags,
    'listen-addr': text('address to listen on', '127.0.0.1:23790'),
    'retry-delay': duration('delay before retrying a failed endpoint', 60_000),
    'trusted-ca-file': text('CA bundle for verifying the certificates of discovered members', '', { isFile: true }),
  },
  async start(flags, logger) {
    const listenAddress = flags['listen-addr']
    const listen = parseHostPort(
      listenAddress,
      everyInterface,
      `failed to validate listen address: ${redactValue(listenAddress)}`,
    )
    const caFile = flags['trusted-ca-file']
    const targets = await resolveTargets(
      flags,
      caFile === '' ? undefined : normalizePem(readNamedFile({ flag: '--trusted-ca-file', path: caFile })),
      logger,
    )
    await rejectSelfEndpoint(listen, targets)
    const log = logger.child('tools/proxy/gateway/tcp-gateway.ts')
    const proxy = new TcpGateway({ targets, retryDelayMs: flags['retry-delay'], timers, log })
    const port = await proxy.listen(listen)
    const address = formatHostPort({ ...listen, port })
    log.info('ready to proxy client requests', { address, endpoints: targets.map(formatHostPort) })
    return () => proxy.close()
  },
})

async function resolveTargets(flags: MemberFlags, ca: Buffer | undefined, logger: Logger): Promise<readonly Target[]> {
  const discovered = await membersFromDns(flags, ca, logger)
  if (discovered !== undefined) return discovered
  if (flags.endpoints.length === 0) throw startupFailure('no endpoints found')
  return flags.endpoints.map((endpoint) => {
    // The gateway forwards bytes, so the scheme does not matter.
    const { host, port } = parseHostPort(
      endpoint,
      localhost,
      `error parsing endpoint ${JSON.stringify(redactValue(endpoint))}`,
    )
    return { host, port, priority: 0, weight: 0 }
  })
}

/**
 * Rejects an endpoint that is the gateway itself, which would open connections in an endless loop. Only endpoints with
 * the gateway's own port can cause that. The others are not resolved here, so that a dead member's missing DNS record
 * does not keep the gateway from starting.
 */
async function rejectSelfEndpoint(listen: { host: string; port: number }, targets: readonly Target[]): Promise<void> {
  const listenAddresses = await resolveAddresses(listen.host, 'failed to resolve listen host')
  const isOwn = (address: string): boolean =>
    listenAddresses.includes(address) || (isWildcardHost(listen.host) && isLocalAddress(address))
  for (const { host, port } of targets.filter((target) => target.port === listen.port)) {
    const targetAddresses = await resolveAddresses(host, 'failed to resolve endpoint host')
    const same = targetAddresses.find(isOwn)
    if (same !== undefined) {
      const shown = `${formatHostPort({ host, port })}->${formatHostPort({ host: same, port })}`
      throw startupFailure(
        `SRV or endpoint (${shown}) should not resolve to the gateway listen addr (${formatHostPort(listen)})`,
      )
    }
  }
}

function isLocalAddress(address: string): boolean {
  const interfaces = Object.values(networkInterfaces()).flat()
  return address.startsWith('127.') || isWildcardHost(address) || interfaces.some((each) => each?.address === address)
}

async function resolveAddresses(host: string, what: string): Promise<readonly string[]> {
  try {
    return (await lookup(host, { all: true })).map(({ address }) => address)
  } catch (cause) {
    throw startupFailure(`${what}: ${host}`, { cause })
  }
}
