/** Finds the system's trust anchors where Go finds them. */
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { EncodingError } from '../../base/decode-text.ts'
import { errorCode, isResourceShortage } from '../io/files.ts'
import { encodingProblem, pemText } from './pem.ts'
import { TrustStore } from './trust-store.ts'

export interface SystemLocations {
  /** The first bundle that can be read applies. */
  readonly bundles: readonly string[]
  /** Every file in each directory applies, whatever its name. */
  readonly directories: readonly string[]
}

/** Where Linux distributions and macOS keep their CAs. */
const systemLocations: SystemLocations = {
  bundles: [
    '/etc/ssl/certs/ca-certificates.crt',
    '/etc/pki/tls/certs/ca-bundle.crt',
    '/etc/ssl/ca-bundle.pem',
    '/etc/pki/tls/cacert.pem',
    '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
    '/etc/ssl/cert.pem',
  ],
  directories: ['/etc/ssl/certs', '/etc/pki/tls/certs'],
}

let system: TrustStore | undefined

/** The anchors that apply without a trust file, read once. */
export function systemTrustStore(): TrustStore {
  try {
    system ??= readSystemTrust(systemLocations, process.env)
  } catch (error) {
    if (!isResourceShortage(error)) throw error
    // This handshake fails, and the next one reads the files again.
    return new TrustStore('')
  }
  return system
}

/**
 * `SSL_CERT_FILE` replaces the bundles, and `SSL_CERT_DIR` replaces the directories. Node.js and gRPC add files through
 * their own variables. Node's built-in CAs apply only if the system has no CAs and neither of Go's variables is set.
 */
export function readSystemTrust(locations: SystemLocations, env: NodeJS.ProcessEnv): TrustStore {
  const { SSL_CERT_FILE, SSL_CERT_DIR, NODE_EXTRA_CA_CERTS, GRPC_DEFAULT_SSL_ROOTS_FILE_PATH } = env
  const [bundle = ''] = (SSL_CERT_FILE ? [SSL_CERT_FILE] : locations.bundles).flatMap(readText)
  const directories = SSL_CERT_DIR ? SSL_CERT_DIR.split(delimiter) : locations.directories
  // One stray file in a directory must not stop every connection.
  const listed = directories
    .flatMap(listFiles)
    .flatMap(readFile)
    .filter((file) => encodingProblem(file) === undefined)
  const found = [bundle, ...listed.map(pemText)].join('\n')
  const isConfigured = Boolean(SSL_CERT_FILE || SSL_CERT_DIR) || found.includes('CERTIFICATE-----')
  const extra = [NODE_EXTRA_CA_CERTS, GRPC_DEFAULT_SSL_ROOTS_FILE_PATH].flatMap((path) => (path ? readText(path) : []))
  return new TrustStore([found, ...extra, ...(isConfigured ? [] : rootCertificates)].join('\n'))
}

/** Omits links to other files of the same directory, such as OpenSSL's hash links. */
function listFiles(directory: string): string[] {
  return unlessUnreadable(() => readdirSync(directory, { withFileTypes: true })).flatMap((entry) => {
    const path = join(directory, entry.name)
    return unlessUnreadable(() => (entry.isSymbolicLink() && !readlinkSync(path).includes('/') ? [] : [path]))
  })
}

function readText(path: string): string[] {
  const files = readFile(path)
  const [problem] = files.map(encodingProblem)
  if (problem !== undefined) throw new EncodingError(`the CA file ${path} ${problem}`)
  return files.map(pemText)
}

function readFile(path: string): Buffer[] {
  return unlessUnreadable(() => (statSync(path).isFile() ? [readFileSync(path)] : []))
}

/** As in Go, a missing or unreadable path is skipped. These directories often hold private keys that only root can read. */
function unlessUnreadable<T>(read: () => T[]): T[] {
  try {
    return read()
  } catch (error) {
    if (errorCode(error) === undefined || isResourceShortage(error)) throw error
    return []
  }
}
