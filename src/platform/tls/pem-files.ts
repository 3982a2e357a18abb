/** Checks the certificate and key files of servers and clients. Every error names the flag and the file. */
import { createSecureContext, type SecureContextOptions } from 'node:tls'
import { normalizePem, type PemKind, pemProblem } from './pem.ts'
import type { NamedFile } from './watched-files.ts'

/** Returns the contents in the form that OpenSSL reads, or undefined if no file was given. */
export function parsePemFile({ flag, path }: NamedFile, bytes: Buffer | undefined, kind: PemKind): Buffer | undefined {
  if (bytes === undefined) return undefined
  const problem = pemProblem(bytes, kind)
  if (problem !== undefined) throw new Error(`${flag} ${path} ${problem}`)
  return normalizePem(bytes)
}

/** @param options holds the contents of both files */
export function checkKeyPair(cert: NamedFile, key: NamedFile, options: SecureContextOptions): void {
  try {
    createSecureContext(options)
  } catch (cause) {
    const reason = opensslReason(cause)
    const isMismatch = reason === 'key values mismatch'
    const advice = isMismatch ? ' (the key must belong to the first certificate in the file; CAs come after it)' : ''
    throw new Error(`${cert.flag} ${cert.path} and ${key.flag} ${key.path} cannot be used: ${reason}${advice}`, {
      cause,
    })
  }
}

/** Returns OpenSSL's reason without its source locations. */
export function opensslReason(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause)
  return 'reason' in cause && typeof cause.reason === 'string' ? cause.reason : cause.message
}
