/**
 * TLS between members. Each member is both server and client. It presents its certificate and verifies the peer's
 * certificate in both directions. Outgoing connections use `--peer-client-cert-file`, if it is set.
 */

import { join } from 'node:path'
import type { PeerTls } from '../../consensus/peer/peer-tls.ts'
import { resolver } from '../../platform/io/dns/lookup.ts'
import type { Config } from '../config/config.ts'
import { requiresClientCertificate } from '../config/tls.ts'
import { dataNames } from '../member/data-files.ts'
import { checkCertificateAddress } from './address-check.ts'
import { openPortCredentials, type ReloadStatus, type TlsDeps, urlHosts } from './client-tls.ts'
import { selectLocalAddress } from './local-address.ts'

/** @throws Error that names the flag and the unusable file */
export async function openPeerTls(config: Config, deps: TlsDeps): Promise<PeerTls & ReloadStatus> {
  const { peerTls: files, tls: limits, dataDir, listenPeerUrls, advertisePeerUrls } = config
  const hosts = urlHosts([...listenPeerUrls, ...advertisePeerUrls])
  const selfSigned = { directory: join(dataDir, dataNames.certificates, 'peer'), hosts }
  const credentials = await openPortCredentials('peer', { files, limits, selfSigned }, deps)
  const localAddress = chooseLocalAddress(config, deps.log)
  const settings: PeerTls & ReloadStatus = {
    isStale: () => credentials.isStale(),
    credentials: () => credentials.current,
    server: () => credentials.current.server,
    client: () => ({ ...credentials.current.client, ...(localAddress === undefined ? {} : { localAddress }) }),
  }
  if (!requiresClientCertificate(files)) return settings
  return {
    ...settings,
    verifyClient: (presented) => credentials.current.verifyClient(presented),
    findRejectionReason: (certificate, remoteAddress) =>
      files.skipClientSanVerification ? undefined : checkCertificateAddress(certificate, remoteAddress, resolver),
  }
}

/** Returns undefined to let the system choose. */
function chooseLocalAddress({ featureGates, advertisePeerUrls }: Config, log: TlsDeps['log']): string | undefined {
  if (!featureGates.SetMemberLocalAddr) return undefined
  const address = selectLocalAddress(advertisePeerUrls)
  if (address !== undefined) log.info('setting member local address', { LocalAddr: address })
  else {
    log.warn('unable to set a member local address due to lack of suitable local addresses', {
      'advertise-peer-urls': advertisePeerUrls.map(({ text }) => text),
    })
  }
  return address
}
