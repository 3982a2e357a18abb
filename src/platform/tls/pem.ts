/** Reads, normalizes and diagnoses certificate and key files (PEM, RFC 7468), which are often malformed or mixed up. */
import { X509Certificate } from 'node:crypto'
import { decodeKeyFile, EncodingError } from '../../base/decode-text.ts'

/** The expected content of a file. */
export type PemKind = 'certificate' | 'private key'

export interface PemPart {
  /** The number of the part's first line in the file. */
  readonly line: number
  /** Includes the markers of a block. */
  readonly text: string
  /** Undefined for the text outside blocks. */
  readonly label?: string
  /** The content of a block. Undefined if the block is not valid base64. */
  readonly bytes?: Buffer | undefined
}

const marker = /-----(BEGIN|END) ([^\r\n-]+)-----/g
const encryptionHeader = 'Proc-Type: 4,ENCRYPTED'
/** The start of a block, or of DER in base64 or hex. */
const contentStart = /-----BEGIN|M[A-Za-z0-9+/]{39}|30[\da-f]{70}/g
const mixedEncodings =
  'is wholly or partly in UTF-16 without a leading byte order mark, or mixes encodings: save all of it as UTF-8'

const countBlocks = (text: string): number => text.match(contentStart)?.length ?? 0

export function pemText(file: Buffer | string): string {
  return typeof file === 'string' ? file : decodeKeyFile(file)
}

/**
 * True if the text lacks a block that the bytes have. PowerShell's `>>`, for example, appends UTF-16 to a file in UTF-8, and the appended
 * CA or revocation list would then be skipped like a comment.
 */
function hasHiddenBlock(file: Buffer | string): boolean {
  return countBlocks(file.toString('latin1').replaceAll('\0', '')) > countBlocks(pemText(file))
}

/** Describes why a block of the file cannot be decoded, as a phrase to follow the file's name. Only a comment may have invalid bytes. */
export function encodingProblem(file: Buffer | string): string | undefined {
  if (hasHiddenBlock(file)) return mixedEncodings
  const hasInvalidBytes = (text: string): boolean => text.includes('\ufffd')
  const parts = hasInvalidBytes(pemText(file)) ? splitBlocks(pemText(file)) : []
  const block = parts.find(({ label, bytes, text }) => label !== undefined && !bytes && hasInvalidBytes(text))
  return block && `has invalid bytes in the block at line ${block.line}: remove them, or convert the file to UTF-8`
}

/**
 * Splits a file into its blocks and the text around them, and drops nothing: each caller decides what that text means. The first and
 * the last part are text. A block that lacks a marker, or is commented out, is text too.
 *
 * @throws EncodingError if a block has invalid bytes, or is in another encoding than the file
 */
export function readPem(file: Buffer | string): PemPart[] {
  const problem = encodingProblem(file)
  if (problem !== undefined) throw new EncodingError(`the file ${problem}`)
  return splitBlocks(pemText(file))
}

function splitBlocks(text: string): PemPart[] {
  const whole = text.replace(/\r\n?/g, '\n')
  const parts: PemPart[] = []
  let offset = 0
  let line = 1
  const takeUntil = (end: number): PemPart => {
    const part = { line, text: whole.slice(offset, end) }
    line += part.text.split('\n').length - 1
    offset = end
    return part
  }
  let begin: RegExpExecArray | undefined
  for (const found of whole.matchAll(marker)) {
    const [{ length }, side, label = ''] = found
    if (side === 'END' && begin?.[2] === label) {
      const body = whole.slice(begin.index + begin[0].length, found.index)
      const isCommentedOut = body.includes('#', body.lastIndexOf('\n'))
      if (!isCommentedOut)
        parts.push(takeUntil(begin.index), {
          ...takeUntil(found.index + length),
          label,
          bytes: decodeBase64(body.replace(/^.*:.*$/gm, '')),
        })
    }
    begin = side === 'BEGIN' ? found : undefined
  }
  return [...parts, takeUntil(whole.length)]
}

/** Returns undefined unless the text has only base64 and white space. */
export function decodeBase64(text: string): Buffer | undefined {
  if (/[^\sA-Za-z0-9+/=]/.test(text)) return undefined
  // Node.js stops decoding at the first padding, which concatenated values have in the middle.
  return Buffer.concat(text.split(/=+/).map((part) => Buffer.from(part, 'base64')))
}

/** Empties the lines that start with `#`. */
export function removeComments(text: string): string {
  return text.replace(/^[ \t]*#.*/gm, '')
}

/**
 * Rewrites a PEM file into the form that OpenSSL reads.
 *
 * Each block gets its own lines: OpenSSL silently skips a block that follows a byte order mark, or another block
 * without a newline. Blank lines and headers inside a block are removed: Go ignores them, and OpenSSL rejects them. An
 * encrypted block keeps its headers.
 */
export function normalizePem(file: Buffer): Buffer {
  const parts = readPem(file).map(({ text, label, bytes }) => {
    if (label === undefined)
      return text
        .replaceAll('\0', '')
        .replace(/^\n/, '')
        .replace(/[^\n]$/, '$&\n')
    if (bytes === undefined || text.includes(encryptionHeader)) return `${text}\n`
    return `-----BEGIN ${label}-----\n${bytes.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`
  })
  return Buffer.from(parts.join(''))
}

/**
 * Describes why the file does not contain a `kind`, as a phrase to follow the file's name. Returns undefined if the
 * file is valid.
 */
export function pemProblem(file: Buffer, kind: PemKind): string | undefined {
  const problem = encodingProblem(file)
  if (problem !== undefined) return problem
  const parts = splitBlocks(pemText(file))
  const labels = parts.flatMap(({ label }) => label ?? [])
  const isEncrypted =
    labels.includes('ENCRYPTED PRIVATE KEY') || parts.some(({ text }) => text.includes(encryptionHeader))
  if (kind === 'private key' && isEncrypted) {
    return 'holds a private key with a passphrase: save it without one (openssl pkey -in FILE -out NEW)'
  }
  if (labels.some((label) => kindOf(label) === kind)) return undefined
  if (hasOpenBlock(file)) return 'is truncated'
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
  return readPem(file).flatMap(({ label, bytes, text }) =>
    label === 'CERTIFICATE' ? [new X509Certificate(bytes ?? text)] : [],
  )
}

/** True if the file ends inside a block. */
export function hasOpenBlock(file: Buffer): boolean {
  return removeComments(splitBlocks(pemText(file)).at(-1)?.text ?? '').includes('-----BEGIN ')
}

/** Returns the `PemKind` of a block's label, or else the label in lower case. */
export function kindOf(label: string): string {
  if (label.endsWith('PRIVATE KEY')) return 'private key'
  return /^(X509 |TRUSTED )?CERTIFICATE$/.test(label) ? 'certificate' : label.toLowerCase()
}

/** Describes a file that is not in PEM, as a phrase to follow the file's name. */
export function describeFormat(file: Buffer): string {
  if (file.length === 0) return 'is empty'
  // DER starts with a SEQUENCE tag and two more length bytes. In PKCS#12 the version follows, which is 3 (RFC 7292).
  if (file[0] !== 0x30) return 'holds something else'
  return file.toString('hex', 4, 7) === '020103' ? 'is a PKCS#12 file' : 'is in DER'
}
