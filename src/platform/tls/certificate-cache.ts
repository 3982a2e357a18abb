/**
 * Keeps recently parsed certificates, because the same few are presented again and again. The cache holds no verdict:
 * expiry, revocation and trust are checked for every connection.
 */
import { type Certificate, parseCertificate } from './certificate.ts'

/** Counts DER bytes: about a hundred certificates. A full cache is cleared. */
const cachedBytesMax = 128 * 1024

const cache = new Map<string, Certificate>()
let cachedBytes = 0

/** @throws CertificateError */
export function parseCachedCertificate(encoded: Buffer): Certificate {
  const key = encoded.toString('latin1')
  const cached = cache.get(key)
  if (cached !== undefined) return cached
  // A certificate consists of views of its bytes, so it gets a copy outside Node's shared buffer pool.
  const certificate = parseCertificate(Buffer.from(new Uint8Array(encoded).buffer))
  if (cachedBytes + encoded.length > cachedBytesMax) {
    cache.clear()
    cachedBytes = 0
  }
  cache.set(key, certificate)
  cachedBytes += encoded.length
  return certificate
}
