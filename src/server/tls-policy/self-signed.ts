/**
 * Implements `--auto-tls` and `--peer-auto-tls` with a self-signed certificate stored in the data directory. It
 * protects against passive eavesdropping but does not authenticate the member.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { access, chmod, mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { errorMessage } from '../../base/error-message.ts'
import { issueKeyPair } from '../../platform/io/x509.ts'
import type { Logger } from '../../platform/telemetry/log.ts'

export interface SelfSignedOptions {
  /** Created if missing. */
  readonly directory: string
  /** The host names and addresses that the certificate covers. */
  readonly hosts: readonly string[]
  readonly validityYears: number
  /** True if the certificate is also presented on outgoing connections. */
  readonly forClient: boolean
  readonly wallMs: () => number
  readonly log: Logger
}

export interface KeyPairFiles {
  readonly certFile: string
  readonly keyFile: string
}

const yearMs = 365 * 24 * 3600 * 1000

/**
 * Returns the existing files if they are still valid, and otherwise generates new ones.
 * @throws Error that names the directory
 */
export async function ensureSelfSignedCertificate(options: SelfSignedOptions): Promise<KeyPairFiles> {
  const { directory, hosts, validityYears, forClient, wallMs, log } = options
  if (validityYears <= 0) throw new Error('--self-signed-cert-validity is invalid, it should be greater than 0')
  const files = { certFile: join(directory, 'cert.pem'), keyFile: join(directory, 'key.pem') }
  try {
    await mkdir(directory, { recursive: true, mode: 0o700 })
    const problem = await checkExistingPair(files, wallMs())
    if (problem === undefined) return files
    const notAfter = new Date(wallMs() + validityYears * yearMs)
    log.warn('automatically generate certificates', {
      why: problem,
      'certificate-validity-bound-not-after': notAfter.toISOString(),
    })
    const pair = await issueKeyPair({
      subject: { O: 'keelson' },
      notBefore: new Date(wallMs()),
      notAfter,
      purposes: forClient ? ['server', 'client'] : ['server'],
      hosts,
    })
    await replace(files.keyFile, pair.key)
    await replace(files.certFile, pair.cert)
    log.info('created cert file', { path: files.certFile })
    log.info('created key file', { path: files.keyFile })
    return files
  } catch (cause) {
    throw new Error(`cannot store a self-signed certificate in ${directory}: ${errorMessage(cause)}`, { cause })
  }
}

/** Returns the reason why the existing files cannot be reused, if any. */
async function checkExistingPair({ certFile, keyFile }: KeyPairFiles, nowMs: number): Promise<string | undefined> {
  for (const path of [certFile, keyFile]) {
    const exists = await access(path).then(
      () => true,
      () => false,
    )
    if (!exists) return `there is no ${path}`
  }
  try {
    const certificate = new X509Certificate(await readFile(certFile))
    if (Date.parse(certificate.validTo) <= nowMs) return `${certFile} has expired on ${certificate.validTo}`
    // A crash between the two writes leaves a mismatched pair.
    if (!certificate.checkPrivateKey(createPrivateKey(await readFile(keyFile)))) {
      return `${keyFile} is not the key of ${certFile}`
    }
  } catch (error) {
    return `${certFile} or ${keyFile} cannot be used: ${errorMessage(error)}`
  }
  return undefined
}

/** Replaces the file atomically. */
async function replace(path: string, text: string): Promise<void> {
  const next = `${path}.next`
  await writeFile(next, text, { mode: 0o600 })
  // A leftover temporary file would keep its old mode.
  await chmod(next, 0o600)
  await rename(next, path)
}
