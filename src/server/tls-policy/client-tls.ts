/** TLS for the client URLs and the metrics URLs. */
import { join } from 'node:path'
import type { TlsOptions } from 'node:tls'
import type { Clock } from '../../platform/io/clock.ts'
import { resolver } from '../../platform/io/dns/lookup.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { ListenTls } from '../../protocols/rpc/client-port.ts'
import type { Config } from '../config/config.ts'
import type { SharedTlsSettings, TlsConfig } from '../config/tls.ts'
import { checkCertificateAddress } from './address-check.ts'
import { describeFiles, type OnCertificate, openCredentials, requiresClientCertificate } from './credentials.ts'
import { ensureSelfSignedCertificate, type SelfSignedOptions } from './self-signed.ts'

export interface TlsDeps {
  readonly clock: Clock
  readonly log: Logger
  readonly onCertificate?: OnCertificate | undefined
}

export type ClientTls = ListenTls

/** The TLS settings of a client port. */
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
  const { clientTls, tls, dataDir, listenClientUrls, listenClientHttpUrls } = config
  const urls = [
    ...listenClientUrls,
    ...listenClientHttpUrls,
    ...config.listenHttpUrls,
    ...config.listenMetricsUrls,
    ...config.advertiseClientUrls,
  ]
  const selfSigned = { directory: join(dataDir, 'fixtures', 'client'), hosts: urlHosts(urls) }
  return openPortTls({ files: clientTls, limits: tls, selfSigned }, deps)
}

/** @throws Error that names the flag and the unusable file */
export async function openPortTls(port: PortTls, { clock, log, onCertificate }: TlsDeps): Promise<ClientTls> {
  const { limits } = port
  const wallMs = (): number => clock.wallMs()
  const isSelfSigned = port.files.autoTls && port.files.certFile === ''
  const pair = isSelfSigned
    ? await ensureSelfSignedCertificate({
        ...port.selfSigned,
        validityYears: limits.selfSignedValidityYears,
        forClient: false,
        wallMs,
        log,
      })
    : {}
  const files = { ...port.files, ...pair }
  const credentials = await openCredentials({
    files,
    selfSigned: isSelfSigned,
    prefix: '',
    limits,
    wallMs,
    log,
    onCertificate,
  })
  log.info('starting with client TLS', { 'tls-info': describeFiles(files), 'cipher-suites': limits.cipherSuites })
  const options = (): TlsOptions => credentials.current.server
  if (!requiresClientCertificate(files)) return { options }
  return { options, verifyClient: (presented) => credentials.current.verifyClient(presented) }
}

/** As in etcd, a metrics listener also requires that a client connects from an address in its certificate. */
export function metricsTls(tls: ClientTls, { skipClientSanVerification }: TlsConfig): ClientTls {
  if (tls.verifyClient === undefined || skipClientSanVerification) return tls
  return {
    ...tls,
    refuse: (certificate, remoteAddress) => checkCertificateAddress(certificate, remoteAddress, resolver),
  }
}

/** Unix sockets have no host and are omitted, as in etcd. */
export function urlHosts(urls: readonly { readonly host: string }[]): string[] {
  return urls.map(({ host }) => host).filter((host) => host !== '')
}
