/** JSON as Go writes it: one line, exact 64-bit numbers, bytes in base64, and `<`, `>` and `&` escaped. */
export type Json =
  | string
  | number
  | bigint
  | boolean
  | null
  | Uint8Array
  | readonly Json[]
  | { readonly [name: string]: Json | undefined }

export function formatJson(value: Json): string {
  if (value === null || typeof value === 'number' || typeof value === 'boolean' || typeof value === 'bigint') {
    return String(value)
  }
  if (typeof value === 'string') return formatString(value)
  if (value instanceof Uint8Array) return formatString(Buffer.from(value).toString('base64'))
  if (isList(value)) return `[${value.map(formatJson).join(',')}]`
  const fields = Object.entries(value).flatMap(([name, inner]) =>
    inner === undefined ? [] : [`${formatString(name)}:${formatJson(inner)}`],
  )
  return `{${fields.join(',')}}`
}

/** Omits fields that have their zero value, as Go's protobuf types do. */
export function omitZeroValues(message: { readonly [name: string]: Json | undefined }): {
  readonly [name: string]: Json
} {
  return Object.fromEntries(Object.entries(message).flatMap(([name, value]) => (isZero(value) ? [] : [[name, value]])))
}

function isZero(value: Json | undefined): value is undefined {
  if (value === undefined || value === 0 || value === 0n || value === '' || value === false) return true
  return (value instanceof Uint8Array || Array.isArray(value)) && value.length === 0
}

function isList(value: Json): value is readonly Json[] {
  return Array.isArray(value)
}

function formatString(text: string): string {
  return JSON.stringify(text).replaceAll(/[<>&\u2028\u2029]/g, (rune) => {
    return `\\u${rune.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
}
