/** TLS for the client URLs and the metrics URLs. */

import { join } from 'node:path'
import type { Clock } from '../../platform/io/clock.ts'
import { resolver } from '../../platform/io/dns/lookup.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { DialTlsOptions } from '../../platform/tls/connect.ts'
import type { WatchedFiles } from '../../platform/tls/watched-files.ts'
import type { ListenTls } from '../../protocols/rpc/client-port.ts'
import type { Config } from '../config/config.ts'
import type { SharedTlsSettings, TlsConfig } from '../config/tls.ts'
import { requiresClientCertificate } from '../config/tls.ts'
import type { Url } from '../config/urls.ts'
import { dataNames } from '../member/data-files.ts'
import { checkCertificateAddress } from './address-check.ts'
import { type Credentials, describeTlsConfig, type OnCertificate, openCredentials } from './credentials.ts'
import { ensureSelfSignedCertificate, type SelfSignedOptions } from './self-signed.ts'

export interface TlsDeps {
  readonly clock: Clock
  readonly log: Logger
  readonly onCertificate?: OnCertificate | undefined
}

export interface ReloadStatus extends Pick<WatchedFiles<Credentials>, 'isStale'> {
  /** The settings that are in effect. */
  credentials(): Credentials
}

export interface ClientTls extends ListenTls, ReloadStatus {
  /** The settings for asking at another member's client port whether it serves. */
  client(): DialTlsOptions
}

/** The TLS settings of a client port or a peer port. */
export interface PortTls {
  readonly files: TlsConfig
  readonly limits: SharedTlsSettings
  /** For `--auto-tls`: where the certificate is stored, and which hosts it covers. */
  readonly selfSigned: Pick<SelfSignedOptions, 'directory' | 'hosts'>
}

/**
 * Opens TLS for a member's client ports.
 * @throws Error that names the flag and the unusable file
 */
export function openClientTls(config: Config, deps: TlsDeps): Promise<ClientTls> {
  const { clientTls, tls, dataDir, advertiseClientUrls } = config
  const urls = [...clientSideUrls(config), ...advertiseClientUrls]
  const selfSigned = { directory: join(dataDir, dataNames.certificates, 'client'), hosts: urlHosts(urls) }
  return openPortTls({ files: clientTls, limits: tls, selfSigned }, deps)
}

/** @throws Error that names the flag and the unusable file */
export async function openPortTls(port: PortTls, deps: TlsDeps): Promise<ClientTls> {
  const credentials = await openPortCredentials('client', port, deps)
  const settings = {
    options: () => credentials.current.server,
    // The server is not verified, because a member knows only the CA of its clients, if any. The request holds no secret,
    // and a forged response can only make clients reconnect or stay.
    client: () => ({ secureContext: credentials.current.client.secureContext, rejectUnauthorized: false }),
    isStale: () => credentials.isStale(),
    credentials: () => credentials.current,
  }
  if (!requiresClientCertificate(port.files)) return settings
  return { ...settings, verifyClient: (presented) => credentials.current.verifyClient(presented) }
}

/** Loads the TLS files of a client port or a peer port. With automatic TLS, first generates any that are missing. */
export async function openPortCredentials(
  side: 'client' | 'peer',
  port: PortTls,
  { clock, log, onCertificate }: TlsDeps,
): Promise<WatchedFiles<Credentials>> {
  const { limits } = port
  const wallMs = (): number => clock.wallMs()
  const selfSigned = port.files.autoTls && port.files.certFile === ''
  const validityYears = limits.selfSignedValidityYears
  const pair = selfSigned
    ? await ensureSelfSignedCertificate({ ...port.selfSigned, validityYears, forClient: side === 'peer', wallMs, log })
    : {}
  const files = { ...port.files, ...pair }
  const prefix = side === 'peer' ? 'peer-' : ''
  const credentials = await openCredentials({ files, selfSigned, prefix, limits, wallMs, log, onCertificate })
  log.debug(`starting with ${side} TLS`, { 'tls-info': describeTlsConfig(files), 'cipher-suites': limits.cipherSuites })
  return credentials
}

/** All listen URLs that use the client TLS settings, including those for metrics. */
export function clientSideUrls(config: Config): Url[] {
  const { listenClientUrls, listenClientHttpUrls, listenHttpUrls, listenMetricsUrls } = config
  return [...listenClientUrls, ...listenClientHttpUrls, ...listenHttpUrls, ...listenMetricsUrls]
}

/** As in etcd, a metrics listener also requires that a client connects from an address in its certificate. */
export function metricsTls(tls: ClientTls, { skipClientSanVerification }: TlsConfig): ClientTls {
  if (tls.verifyClient === undefined || skipClientSanVerification) return tls
  return {
    ...tls,
    findRejectionReason: (certificate, remoteAddress) => checkCertificateAddress(certificate, remoteAddress, resolver),
  }
}

/** Unix sockets have no host and are omitted, as in etcd. */
export function urlHosts(urls: readonly { readonly host: string }[]): string[] {
  return urls.map(({ host }) => host).filter((host) => host !== '')
}
