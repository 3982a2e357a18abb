/** Builds validating codecs for JSON messages. Unknown fields are ignored, so that a later release can add some. */

/** Returns `value` as a `T`. @throws TypeError that names `path` */
export type Parser<T> = (value: unknown, path: string) => T

export interface Codec<T> {
  encode(message: T): Buffer
  /** @throws SyntaxError or TypeError if the bytes are not such a message */
  decode(bytes: Buffer): T
}

export function jsonCodec<T>(name: string, parse: Parser<T>): Codec<T> {
  return {
    encode: (message) =>
      Buffer.from(JSON.stringify(message, (_, value) => (typeof value === 'bigint' ? String(value) : value))),
    decode: (bytes) => parse(JSON.parse(bytes.toString()), name),
  }
}

function reject(path: string, expected: string): never {
  throw new TypeError(`malformed peer message: ${path} is not ${expected}`)
}

export const string: Parser<string> = (value, path) => (typeof value === 'string' ? value : reject(path, 'a string'))

export const boolean: Parser<boolean> = (value, path) =>
  typeof value === 'boolean' ? value : reject(path, 'a boolean')

export const decimalId: Parser<bigint> = (value, path) =>
  typeof value === 'string' && /^\d{1,20}$/.test(value) ? BigInt(value) : reject(path, 'a decimal id')

export function integerFrom(min: number): Parser<number> {
  return (value, path) =>
    typeof value === 'number' && Number.isSafeInteger(value) && value >= min
      ? value
      : reject(path, `an integer of at least ${min}`)
}

export function optional<T>(parse: Parser<T>): Parser<T | undefined> {
  return (value, path) => (value === undefined ? undefined : parse(value, path))
}

export function array<T>(parse: Parser<T>): Parser<readonly T[]> {
  return (value, path) =>
    Array.isArray(value) ? value.map((item, i) => parse(item, `${path}[${i}]`)) : reject(path, 'an array')
}

export function object<T>(fields: { readonly [Name in keyof T]-?: Parser<T[Name]> }): Parser<T> {
  const parsers = Object.entries<Parser<unknown>>(fields)
  return (value, path) => {
    if (typeof value !== 'object' || value === null) return reject(path, 'an object')
    const parsed = parsers.map(([name, parse]) => [name, parse(Reflect.get(value, name), `${path}.${name}`)])
    return Object.fromEntries(parsed) as T
  }
}
