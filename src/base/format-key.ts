/** Formats keys for error messages and metric labels, which must be printable text whatever bytes the key has. */

/** Escapes the backslash, the double quote and every byte outside printable ASCII as `\xNN`. */
export function escapeKey(key: string): string {
  return key.replace(/[^ -~]|["\\]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
}

/** Like `escapeKey`, in double quotes. */
export function formatKey(key: string): string {
  return `"${escapeKey(key)}"`
}
