/**
 * Normalizes a member URL so that different spellings compare equal: lower-case host, IPv6 in short form, `localhost`
 * as 127.0.0.1. A string that is not a URL is returned unchanged.
 */
export function canonicalUrl(text: string): string {
  if (!/^https?:/i.test(text) || !URL.canParse(text)) return text
  const { protocol, hostname, port } = new URL(text)
  const defaultPort = protocol === 'https:' ? '443' : '80'
  return `${protocol}//${hostname === 'localhost' ? '127.0.0.1' : hostname}:${port || defaultPort}`
}
