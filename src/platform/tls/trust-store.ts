/** Trust anchors. As in Go, every certificate in a trust file is one, even if it is not self-signed or not a CA. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { type Certificate, parseCertificate } from './certificate.ts'
import { CertificateError, DerReader } from './der.ts'

export class TrustStore {
  /** The parse error of each certificate that was skipped. Go cannot parse these certificates either. */
  readonly skipped: readonly string[]
  readonly #bySubject = new Map<string, Certificate[]>()

  constructor(pem: Buffer | string) {
    const skipped: string[] = []
    const blocks = pem.toString('latin1').matchAll(/-----BEGIN (?:X509 |TRUSTED )?CERTIFICATE-----([^-]+)-----END /g)
    for (const [, base64 = ''] of blocks) {
      try {
        // A TRUSTED CERTIFICATE block has OpenSSL's settings after the certificate.
        const anchor = parseCertificate(new DerReader(Buffer.from(base64, 'base64')).element().encoded)
        if (!this.has(anchor)) this.#bySubject.set(anchor.subject, [...this.withSubject(anchor.subject), anchor])
      } catch (error) {
        if (!(error instanceof CertificateError)) throw error
        skipped.push(error.message)
      }
    }
    this.skipped = skipped
  }

  get isEmpty(): boolean {
    return this.#bySubject.size === 0
  }

  has({ subject, encoded }: Certificate): boolean {
    return this.withSubject(subject).some((anchor) => anchor.encoded.equals(encoded))
  }

  withSubject(subject: string): readonly Certificate[] {
    return this.#bySubject.get(subject) ?? []
  }
}

/** Where Linux distributions and macOS keep their CA bundle. */
const systemBundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
]

let system: TrustStore | undefined

/**
 * The anchors that apply without a trust file, read once: the system's bundle or `SSL_CERT_FILE`, the directories in
 * `SSL_CERT_DIR`, and the files that Node.js and gRPC add through their own variables. On a system without a bundle,
 * Node's built-in CAs take its place.
 */
export function systemTrustStore(): TrustStore {
  if (system !== undefined) return system
  const { SSL_CERT_FILE, SSL_CERT_DIR, NODE_EXTRA_CA_CERTS, GRPC_DEFAULT_SSL_ROOTS_FILE_PATH } = process.env
  const bundle = SSL_CERT_FILE || systemBundles.find((path) => existsSync(path))
  const directories = (SSL_CERT_DIR ?? '').split(delimiter).filter((path) => existsSync(path))
  const listed = directories.flatMap((directory) => readdirSync(directory).map((name) => join(directory, name)))
  const texts = [bundle, ...listed, NODE_EXTRA_CA_CERTS, GRPC_DEFAULT_SSL_ROOTS_FILE_PATH].flatMap((path) =>
    path && statSync(path, { throwIfNoEntry: false })?.isFile() ? [readFileSync(path, 'latin1')] : [],
  )
  system = new TrustStore([...texts, ...(bundle === undefined ? rootCertificates : [])].join('\n'))
  return system
}
