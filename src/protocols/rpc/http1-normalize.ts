/**
 * Rewrites an HTTP/1 request head that Go's server accepts into the strict form that Node's parser requires. Probes
 * written with `echo` and `nc` depend on Go's tolerance. Node's lenient mode is not safe to use, because it also
 * accepts ambiguous message lengths.
 */

export interface RequestLine {
  readonly method: string
  readonly target: string
  readonly version: '1.0' | '1.1'
}

export interface NormalizedHead {
  /** One character per byte, including the final empty line. */
  readonly text: string
  /** The length in bytes, unless the body is chunked. */
  readonly body: number | 'chunked'
}

/** Returns undefined if the line is not HTTP/1. */
export function parseRequestLine(line: string): RequestLine | undefined {
  const [, method, target, minor = '0'] = /^([A-Z_-]+) +([^ ]+)(?: +HTTP\/1\.(\d))?$/.exec(line) ?? []
  if (method === undefined || target === undefined) return undefined
  const encoded = target.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`)
  return { method, target: encoded, version: minor === '0' ? '1.0' : '1.1' }
}

/**
 * Returns undefined if the length of the body is ambiguous. All other errors are left to Node's parser.
 * @param lines the header lines, without line endings
 */
export function normalizeHead(
  { method, target, version }: RequestLine,
  lines: readonly string[],
): NormalizedHead | undefined {
  const fields = [`${method} ${target} HTTP/${version}`]
  const lengths = new Set<string>()
  const encodings: string[] = []
  for (const line of unfold(lines)) {
    const [, name, value = ''] = /^(content-length|transfer-encoding):(.*)$/is.exec(line) ?? []
    if (name === undefined) fields.push(line)
    else if (name.toLowerCase() === 'content-length') lengths.add(value.trim())
    // HTTP/1.0 has no transfer encodings.
    else if (version === '1.1') encodings.push(value.trim().toLowerCase())
  }
  const [length = '0'] = lengths
  if (lengths.size > 1 || !/^\d{1,15}$/.test(length)) return undefined
  const isChunked = encodings.length > 0
  if (isChunked && encodings.join() !== 'chunked') return undefined
  if (isChunked) fields.push('Transfer-Encoding: chunked')
  // If a chunked request also has a Content-Length, a proxy may disagree about where the request stops, so close the
  // connection after it (RFC 9112, 6.1).
  if (lengths.size > 0) fields.push(isChunked ? 'Connection: close' : `Content-Length: ${length}`)
  return { text: `${fields.join('\r\n')}\r\n\r\n`, body: isChunked ? 'chunked' : Number(length) }
}

/** Joins each line that starts with white space to the previous line (RFC 9112, 5.2). */
function unfold(lines: readonly string[]): string[] {
  const unfolded: string[] = []
  for (const line of lines) {
    if (unfolded.length > 0 && /^[ \t]/.test(line)) unfolded.push(`${unfolded.pop()} ${line.replace(/^[ \t]+/, '')}`)
    else unfolded.push(line)
  }
  return unfolded
}
