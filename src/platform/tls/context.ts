/** Shared by TLS clients and servers: OpenSSL's settings, and the check of the remote certificates. */
import { constants } from 'node:crypto'
import { DEFAULT_CIPHERS, type SecureContextOptions } from 'node:tls'
import { CertificateError } from './der.ts'
import { type Chain, type VerifyOptions, verifyChain } from './verify-chain.ts'

/** How long either end waits for a handshake to finish, as in etcd. */
export const handshakeTimeoutMs = 10_000

/** A distribution may link Node.js to an OpenSSL before 3.5, which rejects the whole list of schemes if it names ML-DSA. */
const hasMlDsa = constants.OPENSSL_VERSION_NUMBER >= 0x3050_0000

/** The handshake signatures that Go supports. ML-DSA needs TLS 1.3. */
const signatureSchemes = [
  'ecdsa_secp256r1_sha256',
  'ecdsa_secp384r1_sha384',
  'ecdsa_secp521r1_sha512',
  'ed25519',
  ...['rsa_pss_rsae', 'rsa_pkcs1'].flatMap((scheme) => [256, 384, 512].map((bits) => `${scheme}_sha${bits}`)),
  ...(hasMlDsa ? ['mldsa44', 'mldsa65', 'mldsa87'] : []),
]

/**
 * Settings for every secure context.
 *
 * OpenSSL's default security level differs between versions of Node.js, and can stop OpenSSL from loading certificates
 * that Go accepts, such as a trust anchor signed with SHA-1. Level 0 turns those checks off; `verifyChain` and the list
 * of signature schemes enforce Go's limits instead.
 *
 * Renegotiation is off, as in Go, because it would let a peer replace its certificate after the check.
 */
export function contextOptions(ciphers: string = DEFAULT_CIPHERS): SecureContextOptions {
  const hasTls12Cipher = ciphers.split(':').some((name) => !name.startsWith('TLS_'))
  return {
    // OpenSSL takes the level as part of the TLS 1.2 cipher list, and rejects a list without a cipher.
    ciphers: hasTls12Cipher ? `${ciphers}:@SECLEVEL=0` : ciphers,
    sigalgs: signatureSchemes.join(':'),
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
  }
}

/**
 * Settings for a listener that requires client certificates. Without session tickets, every connection has to present a
 * certificate.
 */
export const requireClientCertificate = {
  requestCert: true,
  rejectUnauthorized: true,
  secureOptions: constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET,
} as const

/**
 * Verifies the presented certificates. Returns Go's error message if they are rejected, and otherwise undefined.
 * @param furtherProblem an additional check, run only if the chain is valid
 */
export function checkChain(
  presented: readonly Buffer[],
  options: VerifyOptions,
  furtherProblem?: (chain: Chain) => string | undefined,
): string | undefined {
  let chain: Chain
  try {
    chain = verifyChain(presented, options)
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error
    return `tls: failed to verify certificate: ${error.message}`
  }
  return furtherProblem?.(chain)
}
