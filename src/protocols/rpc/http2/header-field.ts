/** Header fields and the static table (RFC 7541 appendix A). */

export interface HeaderField {
  readonly name: string
  /** Latin-1: one character per byte. */
  readonly value: string
  /** True if the name and value contain only allowed characters (RFC 9113 8.2.1). */
  readonly valid: boolean
}

/** Per-field overhead in addition to the name and value (RFC 7541 4.1). */
const overheadBytes = 32

/** A field's size for the purposes of table and header list limits. */
export function fieldSize({ name, value }: HeaderField): number {
  return name.length + value.length + overheadBytes
}

const validName = /^:?[!#$%&'*+\-.^_`|~0-9a-z]+$/
const invalidValue = /[\0\r\n]/

export function headerField(name: string, value: string): HeaderField {
  return { name, value, valid: validName.test(name) && !invalidValue.test(value) }
}

const staticRows: readonly (readonly [string, string?])[] = [
  [':authority'],
  [':method', 'GET'],
  [':method', 'POST'],
  [':path', '/'],
  [':path', '/index.html'],
  [':scheme', 'http'],
  [':scheme', 'https'],
  [':status', '200'],
  [':status', '204'],
  [':status', '206'],
  [':status', '304'],
  [':status', '400'],
  [':status', '404'],
  [':status', '500'],
  ['accept-charset'],
  ['accept-encoding', 'gzip, deflate'],
  ['accept-language'],
  ['accept-ranges'],
  ['accept'],
  ['access-control-allow-origin'],
  ['age'],
  ['allow'],
  ['authorization'],
  ['cache-control'],
  ['content-disposition'],
  ['content-encoding'],
  ['content-language'],
  ['content-length'],
  ['content-location'],
  ['content-range'],
  ['content-type'],
  ['cookie'],
  ['date'],
  ['etag'],
  ['expect'],
  ['expires'],
  ['from'],
  ['host'],
  ['if-match'],
  ['if-modified-since'],
  ['if-none-match'],
  ['if-range'],
  ['if-unmodified-since'],
  ['last-modified'],
  ['link'],
  ['location'],
  ['max-forwards'],
  ['proxy-authenticate'],
  ['proxy-authorization'],
  ['range'],
  ['referer'],
  ['refresh'],
  ['retry-after'],
  ['server'],
  ['set-cookie'],
  ['strict-transport-security'],
  ['transfer-encoding'],
  ['user-agent'],
  ['vary'],
  ['via'],
  ['www-authenticate'],
]

/** HPACK indexes start at 1, so index `i` is element `i - 1`. */
export const staticTable: readonly HeaderField[] = staticRows.map(([name, value = '']) => headerField(name, value))

/** Maps a name to the index of its first static entry. */
export const staticIndexByName: ReadonlyMap<string, number> = new Map(
  staticTable.map(({ name }, i) => [name, i + 1] as const).toReversed(),
)

/** Maps `name\nvalue` to the index of its static entry. */
export const staticIndexByField: ReadonlyMap<string, number> = new Map(
  staticTable.map(({ name, value }, i) => [`${name}\n${value}`, i + 1] as const),
)
