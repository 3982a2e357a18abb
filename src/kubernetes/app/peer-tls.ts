/** The TLS settings with which the controller connects to members. */
import type { PeerTls } from '../../consensus/peer/peer-tls.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { type ClientPems, watchClientFiles } from '../../platform/tls/client-files.ts'
import { dialTlsOptions } from '../../platform/tls/connect.ts'
import type { ControllerConfig } from '../../server/config/controller-config.ts'
import type { CertificateKeeper } from '../controller/keepers/certificate-keeper.ts'

/**
 * Each new connection uses the current certificates: those that this controller issues, or else the certificate files,
 * which need not exist before the first connection.
 */
export function peerTls(
  {
    peerUrl,
    peerTls: { caFile, certFile, keyFile },
    certificates,
  }: Pick<ControllerConfig, 'peerUrl' | 'peerTls' | 'certificates'>,
  getCredentials: () => CertificateKeeper['peerCredentials'],
  log: Logger,
): PeerTls | undefined {
  const issuesCertificates = certificates?.hosts.peer !== undefined
  // During a transition the URL is plain, but a pod may still require TLS.
  if (!peerUrl.startsWith('https:') && !issuesCertificates && !caFile) return undefined
  let files: ClientPems | undefined
  const readFiles = () =>
    (files ??= watchClientFiles({
      ca: { flag: '--peer-trusted-ca-file', path: caFile },
      cert: { flag: '--peer-cert-file', path: certFile },
      key: { flag: '--peer-key-file', path: keyFile },
      log,
    }))
  const load = issuesCertificates ? getCredentials : readFiles
  return { server: () => ({}), client: () => dialTlsOptions(load()) }
}
