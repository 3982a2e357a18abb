/** Normalizes and diagnoses certificate and key files (PEM, RFC 7468), which are often malformed or mixed up. */
import { X509Certificate } from 'node:crypto'

/** The expected content of a file. */
export type PemKind = 'certificate' | 'private key'

const begin = '-----BEGIN '
/** The lines between a BEGIN line and its END line. */
const blockBody = /(?<=-----BEGIN [A-Z0-9 ]+-----[ \t\r]*\n)(?:(?!-----)[^\n]*\n)+(?=-----END )/g

/**
 * Rewrites a PEM file into the form that OpenSSL reads.
 *
 * Each block starts on a new line: OpenSSL silently skips a block that follows a byte order mark, or another block
 * without a newline. Blank lines and headers inside a block are removed: Go ignores them, and OpenSSL rejects them. An
 * encrypted block keeps its headers.
 */
export function normalizePem(file: Buffer): Buffer {
  const text = file.toString('latin1')
  if (!text.includes(begin)) return file
  const separated = text.replace(/(?<!^|[\r\n])-----BEGIN /g, `\n${begin}`)
  return Buffer.from(separated.replace(blockBody, withoutIgnoredLines), 'latin1')
}

function withoutIgnoredLines(body: string): string {
  return body.includes('Proc-Type:') ? body : body.replace(/(?<=^|\n)(?:[ \t\r]*|[^\n:]*:[^\n]*)\n/g, '')
}

/**
 * Describes why the file does not contain a `kind`, as a phrase to follow the file's name. Returns undefined if the
 * file is valid.
 */
export function pemProblem(file: Buffer, kind: PemKind): string | undefined {
  const labels = [...file.toString('latin1').matchAll(/-----BEGIN ([A-Z0-9 ]+)-----/g)].map(([, label = '']) => label)
  const found = labels.filter((label) => kindOf(label) === kind)
  if (kind === 'private key' && (found.includes('ENCRYPTED PRIVATE KEY') || file.includes('Proc-Type: 4,ENCRYPTED'))) {
    return 'holds a private key with a passphrase: save it without one (openssl pkey -in FILE -out NEW)'
  }
  if (found.length > 0) return undefined
  const [other] = labels
  if (other !== undefined) return `holds a ${kindOf(other)}, where a ${kind} belongs`
  return `${describeFormat(file)}, where a ${kind} in PEM belongs`
}

/**
 * As in Go, a block that lacks a marker is skipped.
 *
 * @throws Error if a complete block is not a certificate
 */
export function certificatesIn(file: Buffer | string): X509Certificate[] {
  const blocks = file.toString('latin1').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  return blocks.map((block) => new X509Certificate(block))
}

/** True if the file ends inside a block. */
export function hasOpenBlock(file: Buffer): boolean {
  const last = file.lastIndexOf(begin)
  return last !== -1 && !/-----END [^-]+-----/.test(file.toString('latin1', last))
}

function kindOf(label: string): string {
  if (label.endsWith('PRIVATE KEY')) return 'private key'
  return /^(X509 |TRUSTED )?CERTIFICATE$/.test(label) ? 'certificate' : label.toLowerCase()
}

/** Describes a file that is not in PEM, as a phrase to follow the file's name. */
export function describeFormat(file: Buffer): string {
  if (file.length === 0) return 'is empty'
  if (['fffe', 'feff'].includes(file.toString('hex', 0, 2))) return 'is saved as UTF-16'
  // DER starts with a SEQUENCE tag and two more length bytes. In PKCS#12 the version follows, which is 3 (RFC 7292).
  if (file[0] !== 0x30) return 'holds something else'
  return file.toString('hex', 4, 7) === '020103' ? 'is a PKCS#12 file' : 'is in DER'
}
