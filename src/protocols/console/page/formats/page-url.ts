/** The URL fragment, such as `#/keys/app/db?rev=7`. Sharing the URL shares the current screen and its inputs. */
import { type Bytes, byteToHex, encodeText } from '../../../../operations/key-files/bytes.ts'

export interface PageLocation {
  readonly screen: string
  /** A key or a prefix. */
  readonly path: Bytes
  readonly query: URLSearchParams
}
export type Query = Readonly<Record<string, string | number | undefined>>

export function buildPageUrl(screen: string, path: Bytes = '', query: Query = {}): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== '')
  const search = new URLSearchParams(given.map(([name, value]): [string, string] => [name, String(value)])).toString()
  return `#/${screen}/${path.replace(/[^\w/.~-]/g, (byte) => `%${byteToHex(byte)}`)}${search && `?${search}`}`
}

export function parsePageUrl(hash: string): PageLocation {
  const [, screen = '', path = '', search = ''] = /^#\/([^/?]*)\/?([^?]*)(.*)$/s.exec(hash) ?? []
  return {
    screen: screen || 'cluster',
    path: encodeText(path).replace(/%([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16))),
    query: new URLSearchParams(search),
  }
}

/** @throws Error if the parameter is present but is not a valid revision */
export function parseRevisionParam(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name)
  if (text === null) return undefined
  if (Number.isSafeInteger(Number(text)) && Number(text) > 0) return Number(text)
  throw new Error(`"${name}=${text}" in the address is not a revision. Use a positive integer.`)
}
