/**
 * TLS settings. Translates Go's names for versions and cipher suites, which etcd uses, to the OpenSSL names that Node
 * uses.
 */

import { invalidConfigError } from './config-error.ts'
import type { Values } from './flags.ts'

/** TLS files and rules for either client or peer traffic. An empty path means no file. */
export interface TlsConfig {
  readonly certFile: string
  readonly keyFile: string
  /** Presented on outgoing connections. If empty, `certFile` is used. */
  readonly clientCertFile: string
  readonly clientKeyFile: string
  readonly trustedCaFile: string
  readonly crlFile: string
  /** True if incoming connections must present a certificate. */
  readonly clientCertAuth: boolean
  readonly autoTls: boolean
  readonly allowedHostnames: readonly string[]
  readonly allowedCns: readonly string[]
  /** True if the other side must have the key of this side's own certificate. */
  readonly requiresSameKey?: boolean
  readonly skipClientSanVerification: boolean
}

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3'

/** Settings shared by client and peer TLS, using Node's names. */
export interface SharedTlsSettings {
  readonly minVersion: TlsVersion
  readonly maxVersion: TlsVersion | undefined
  /** The `ciphers` option of node:tls. If empty, Node's defaults apply. */
  readonly cipherSuites: readonly string[]
  readonly selfSignedValidityYears: number
}

/** As in etcd, a trusted CA file alone makes client certificates mandatory. */
export function requiresClientCertificate({ clientCertAuth, trustedCaFile }: TlsConfig): boolean {
  return clientCertAuth || trustedCaFile !== ''
}

export function clientTls(values: Values): TlsConfig {
  return {
    certFile: values['cert-file'],
    keyFile: values['key-file'],
    clientCertFile: values['client-cert-file'],
    clientKeyFile: values['client-key-file'],
    trustedCaFile: values['trusted-ca-file'],
    crlFile: values['client-crl-file'],
    clientCertAuth: values['client-cert-auth'],
    autoTls: values['auto-tls'],
    allowedHostnames: values['client-cert-allowed-hostname'],
    allowedCns: values['client-cert-allowed-cn'],
    skipClientSanVerification: values['client-skip-client-san-verification'],
  }
}

export function peerTls(values: Values): TlsConfig {
  return {
    certFile: values['peer-cert-file'],
    keyFile: values['peer-key-file'],
    clientCertFile: values['peer-client-cert-file'],
    clientKeyFile: values['peer-client-key-file'],
    trustedCaFile: values['peer-trusted-ca-file'],
    crlFile: values['peer-crl-file'],
    clientCertAuth: values['peer-client-cert-auth'],
    autoTls: values['peer-auto-tls'],
    allowedHostnames: values['peer-cert-allowed-hostname'],
    allowedCns: values['peer-cert-allowed-cn'],
    requiresSameKey: values['peer-require-same-key'],
    skipClientSanVerification: values['peer-skip-client-san-verification'],
  }
}

const versions: { readonly [go: string]: TlsVersion } = { 'TLS1.2': 'TLSv1.2', 'TLS1.3': 'TLSv1.3' }

// biome-ignore format: a table. Go's names: crypto/tls, CipherSuites and InsecureCipherSuites.
const suites: { readonly [go: string]: string } = {
  TLS_AES_128_GCM_SHA256: 'TLS_AES_128_GCM_SHA256',
  TLS_AES_256_GCM_SHA384: 'TLS_AES_256_GCM_SHA384',
  TLS_CHACHA20_POLY1305_SHA256: 'TLS_CHACHA20_POLY1305_SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA: 'ECDHE-ECDSA-AES128-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA: 'ECDHE-ECDSA-AES256-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256: 'ECDHE-ECDSA-AES128-SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: 'ECDHE-ECDSA-AES128-GCM-SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: 'ECDHE-ECDSA-AES256-GCM-SHA384',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA: 'ECDHE-RSA-AES128-SHA',
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA: 'ECDHE-RSA-AES256-SHA',
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256: 'ECDHE-RSA-AES128-SHA256',
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: 'ECDHE-RSA-AES128-GCM-SHA256',
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: 'ECDHE-RSA-AES256-GCM-SHA384',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_RSA_WITH_AES_128_CBC_SHA: 'AES128-SHA',
  TLS_RSA_WITH_AES_256_CBC_SHA: 'AES256-SHA',
  TLS_RSA_WITH_AES_128_CBC_SHA256: 'AES128-SHA256',
  TLS_RSA_WITH_AES_128_GCM_SHA256: 'AES128-GCM-SHA256',
  TLS_RSA_WITH_AES_256_GCM_SHA384: 'AES256-GCM-SHA384',
}

type LimitFlags = 'tls-min-version' | 'tls-max-version' | 'cipher-suites' | 'self-signed-cert-validity'

/** @throws ConfigError with etcd's message */
export function sharedTlsSettings(values: Pick<Values, LimitFlags>): SharedTlsSettings {
  const minVersion = tlsVersion(values['tls-min-version']) ?? 'TLSv1.2'
  const maxVersion = tlsVersion(values['tls-max-version'])
  if (minVersion === 'TLSv1.3' && maxVersion === 'TLSv1.2') {
    throw invalidConfigError('min version (TLS1.3) is greater than max version (TLS1.2)')
  }
  const cipherSuites = values['cipher-suites'].map(opensslSuite)
  if (minVersion === 'TLSv1.3' && cipherSuites.length > 0) {
    throw invalidConfigError('cipher suites cannot be configured when only TLS1.3 is enabled')
  }
  return { minVersion, maxVersion, cipherSuites, selfSignedValidityYears: values['self-signed-cert-validity'] }
}

function tlsVersion(name: string): TlsVersion | undefined {
  if (name === '') return undefined
  const version = Object.hasOwn(versions, name) ? versions[name] : undefined
  if (version === undefined) {
    throw invalidConfigError(`unexpected TLS version ${JSON.stringify(name)} (must be one of: TLS1.2, TLS1.3)`)
  }
  return version
}

function opensslSuite(name: string): string {
  const suite = Object.hasOwn(suites, name) ? suites[name] : undefined
  if (suite === undefined) throw invalidConfigError(`unexpected TLS cipher suite ${JSON.stringify(name)}`)
  return suite
}
