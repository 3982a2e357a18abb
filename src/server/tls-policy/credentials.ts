/** Builds the TLS settings for client traffic or peer traffic from the certificate, key, CA and CRL files. */

import { X509Certificate } from 'node:crypto'
import { createSecureContext, type SecureContextOptions, type TlsOptions } from 'node:tls'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { DialTlsOptions } from '../../platform/tls/connect.ts'
import { checkChain, contextOptions, requireClientCertificate } from '../../platform/tls/context.ts'
import { certificatesIn, type PemKind } from '../../platform/tls/pem.ts'
import { checkKeyPair, opensslReason, parsePemFile } from '../../platform/tls/pem-files.ts'
import type { ChainCheck } from '../../platform/tls/presented-chain.ts'
import { systemTrustStore } from '../../platform/tls/system-trust.ts'
import { TrustStore } from '../../platform/tls/trust-store.ts'
import { type NamedFile, WatchedFiles } from '../../platform/tls/watched-files.ts'
import type { SharedTlsSettings, TlsConfig } from '../config/tls.ts'
import { requiresClientCertificate } from '../config/tls.ts'
import { checkAllowLists } from './allowed.ts'
import { checkMlDsa } from './ml-dsa.ts'
import { checkRevocation, parseRevocationList, revocationFileBytesMax } from './revocation-list.ts'

export interface Credentials {
  readonly server: TlsOptions
  /** For outgoing connections. */
  readonly client: DialTlsOptions
  /** Verifies a client's chain and applies the allow lists and the revocation list. */
  readonly verifyClient: ChainCheck
  /** The certificates in the certificate file and the CA file, as PEM. */
  readonly certificates: Buffer
  /** The CAs whose every certificate is accepted. Undefined if no certificate is required, or an allow list applies. */
  readonly unrestrictedAnchors: () => TrustStore | undefined
}

/**
 * Called for each certificate that this member presents, at startup and whenever its file changes. Both limits are Unix
 * time.
 */
export type OnCertificate = (file: string, notBeforeMs: number, notAfterMs: number) => void

export interface CredentialsOptions {
  readonly files: TlsConfig
  /** True for an auto-generated certificate. Peers generate their own too, so their certificates cannot be verified. */
  readonly selfSigned: boolean
  /** The prefix of the flag names. */
  readonly prefix: '' | 'peer-'
  readonly limits: SharedTlsSettings
  readonly wallMs: () => number
  readonly log: Logger
  readonly onCertificate?: OnCertificate | undefined
}

/**
 * As in Go, TLS 1.3 suites are not configurable. They are always added, because a list without them would disable TLS
 * 1.3.
 */
const tls13Suites = ['TLS_AES_128_GCM_SHA256', 'TLS_AES_256_GCM_SHA384', 'TLS_CHACHA20_POLY1305_SHA256']

/** @throws Error that names the flag and the unusable file */
export async function openCredentials(options: CredentialsOptions): Promise<WatchedFiles<Credentials>> {
  const { files, prefix, limits, wallMs, log } = options
  const crlFlag = prefix === '' ? '--client-crl-file' : '--peer-crl-file'
  const named = {
    cert: { flag: `--${prefix}cert-file`, path: files.certFile },
    key: { flag: `--${prefix}key-file`, path: files.keyFile },
    clientCert: { flag: `--${prefix}client-cert-file`, path: files.clientCertFile },
    clientKey: { flag: `--${prefix}client-key-file`, path: files.clientKeyFile },
    ca: { flag: `--${prefix}trusted-ca-file`, path: files.trustedCaFile },
    crl: { flag: crlFlag, path: files.crlFile, bytesMax: revocationFileBytesMax },
  } as const satisfies Record<string, NamedFile>
  if ((files.clientCertFile === '') !== (files.clientKeyFile === '')) {
    throw new Error(`${named.clientCert.flag} and ${named.clientKey.flag} must both be given, or neither`)
  }
  const given = Object.values<NamedFile>(named).filter(({ path }) => path !== '')
  const shared: SecureContextOptions = {
    minVersion: limits.minVersion,
    ...(limits.maxVersion === undefined ? {} : { maxVersion: limits.maxVersion }),
    ...contextOptions(
      limits.cipherSuites.length === 0 ? undefined : [...tls13Suites, ...limits.cipherSuites].join(':'),
    ),
  }
  const build = (contents: readonly Buffer[]): Credentials => {
    const read = (file: NamedFile): Buffer | undefined => contents[given.indexOf(file)]
    const readPem = (file: NamedFile, kind: PemKind): Buffer | undefined => parsePemFile(file, read(file), kind)
    const ca = readPem(named.ca, 'certificate')
    const store = ca === undefined ? undefined : parseWith(named.ca, () => openTrustStore(ca))
    for (const error of store?.skipped ?? [])
      log.warn('ignoring a certificate in the trusted CA file', { file: named.ca.path, error })
    const trusted = ca === undefined ? {} : { ca }
    const pair = { cert: readPem(named.cert, 'certificate'), key: readPem(named.key, 'private key') }
    checkKeyPair(named.cert, named.key, { ...shared, ...trusted, ...pair })
    const { cert } = pair
    if (cert !== undefined) parseWith(named.cert, () => checkMlDsa(cert, prefix === '', limits.maxVersion))
    const clientPair =
      files.clientCertFile === ''
        ? pair
        : { cert: readPem(named.clientCert, 'certificate'), key: readPem(named.clientKey, 'private key') }
    if (clientPair !== pair) checkKeyPair(named.clientCert, named.clientKey, { ...shared, ...clientPair })
    const crl = read(named.crl)
    const revoked = crl && parseWith(named.crl, () => parseRevocationList(crl))
    // Only now is it certain that these certificates replace the previous ones.
    reportExpiry(named.cert, pair.cert, options)
    if (clientPair !== pair) reportExpiry(named.clientCert, clientPair.cert, options)
    const trust = () => ({ anchors: store ?? systemTrustStore(), nowMs: wallMs() })
    const ownKeys = files.requiresSameKey ? [pair.cert, clientPair.cert].flatMap((pem) => pem ?? []) : []
    const allowed = { ...files, allowedKeys: ownKeys.map(readPublicKey) }
    const isRestricted = allowed.allowedCns.length + allowed.allowedHostnames.length + ownKeys.length > 0
    const verifyServer: NonNullable<DialTlsOptions['verifyServer']> = (presented, serverHost) =>
      checkChain(presented, { ...trust(), serverHost }, ([leaf]) => checkAllowLists(leaf, allowed))
    const clientAuth = requiresClientCertificate(files) ? requireClientCertificate : { rejectUnauthorized: false }
    return {
      server: { ...shared, ...trusted, ...pair, ...clientAuth },
      client: {
        secureContext: createSecureContext({ ...shared, ...trusted, ...clientPair }),
        ...(options.selfSigned ? { rejectUnauthorized: false } : { verifyServer }),
      },
      verifyClient: (presented) =>
        checkChain(
          presented,
          trust(),
          (chain) => checkAllowLists(chain[0], allowed) ?? (revoked && checkRevocation(chain, revoked)),
        ),
      certificates: Buffer.from([pair.cert, ca].join('\n')),
      unrestrictedAnchors: () => (requiresClientCertificate(files) && !isRestricted ? trust().anchors : undefined),
    }
  }
  return new WatchedFiles({ files: given, build, log })
}

function readPublicKey(pem: Buffer): Buffer {
  return new X509Certificate(pem).publicKey.export({ type: 'spki', format: 'der' })
}

/** @throws Error if a certificate is damaged, as in a half-written file, or if none is usable */
function openTrustStore(pem: Buffer): TrustStore {
  certificatesIn(pem)
  const store = new TrustStore(pem)
  if (store.isEmpty) throw new Error(store.skipped[0] ?? 'no certificate in it')
  return store
}

function parseWith<T>({ flag, path }: NamedFile, parse: () => T): T {
  try {
    return parse()
  } catch (cause) {
    throw new Error(`${flag} ${path} cannot be used: ${opensslReason(cause)}`, { cause })
  }
}

function reportExpiry({ path }: NamedFile, pem: Buffer | undefined, options: CredentialsOptions): void {
  if (pem === undefined) return
  const { wallMs, log, onCertificate } = options
  const { validFrom, validTo } = new X509Certificate(pem)
  onCertificate?.(path, Date.parse(validFrom), Date.parse(validTo))
  if (Date.parse(validTo) < wallMs()) log.warn('a certificate has expired', { file: path, 'not-after': validTo })
}

/** Formats the settings for logging, as etcd does. */
export function describeTlsConfig(files: TlsConfig): string {
  const { certFile, keyFile, clientCertFile, clientKeyFile, trustedCaFile, clientCertAuth, crlFile } = files
  return (
    `cert = ${certFile}, key = ${keyFile}, client-cert=${clientCertFile}, client-key=${clientKeyFile}, ` +
    `trusted-ca = ${trustedCaFile}, client-cert-auth = ${clientCertAuth}, crl-file = ${crlFile}`
  )
}
