/** Writes the end of an age file's header (https://c2sp.org/age), so that Keelson can add stanzas of its own. */
import { createHmac, hkdfSync } from 'node:crypto'

/** Begins the last line of the header. */
export const macStart = '\n--- '

/** An age file without its MAC, so that the caller can add stanzas before `finishHeader`. */
export interface UnfinishedFile {
  /** The header up to the end of the last recipient's stanza, without the final newline. */
  readonly stanzas: Buffer
  /** The nonce and the chunks, which do not depend on the header. */
  readonly payload: Buffer
  /** The random key from which the header's MAC and the payload's key are derived. */
  readonly fileKey: Uint8Array
}

/**
 * Returns the file's header with its MAC.
 * @param addedStanzas the text of further stanzas, each of which begins with a newline
 */
export function finishHeader({ stanzas, fileKey }: UnfinishedFile, addedStanzas: string): Buffer {
  const header = `${stanzas}${addedStanzas}${macStart.trimEnd()}`
  const macKey = hkdfSync('sha256', fileKey, '', 'header', 32)
  const mac = createHmac('sha256', Buffer.from(macKey)).update(header).digest()
  return Buffer.from(`${header} ${toBase64(mac)}\n`)
}

/** age uses base64 without padding. */
export function toBase64(bytes: Buffer): string {
  return bytes.toString('base64').replace(/=+$/, '')
}
