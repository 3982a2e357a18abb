/**
 * Encrypts and decrypts segments in the age format (https://age-encryption.org/v1), with the `age-encryption` library.
 *
 * The archiver has no private key, but it must read a segment's header and check the segment's integrity to resume,
 * verify and delete. An encrypted segment therefore has a public label: a stanza in the age header, of a type that age
 * ignores. The label holds the segment's header and a checksum. A plain header in front of the ciphertext would be
 * simpler, but the `age` program could not read such a file.
 *
 *   age-encryption.org/v1
 *   -> X25519 ...                 one stanza for each recipient
 *   -> keelson-archive CHECKSUM   the label; CHECKSUM covers the whole file except this line and the MAC
 *   --- MAC
 */
import { createHash } from 'node:crypto'
import type { Decrypter } from 'age-encryption'
import { finishHeader, macStart, toBase64 } from '../backup/age-header.ts'
import { encryptWithNewKey, isWrongIdentity } from '../backup/age-keys.ts'

const labelStart = '\n-> keelson-archive '
const stanzaColumns = 64

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Returns an age file whose `label` can be read without a key. */
export async function encryptWithLabel(recipients: readonly string[], label: Buffer, content: Buffer): Promise<Buffer> {
  const file = await encryptWithNewKey(recipients, content)
  // A stanza's body ends with a line that is shorter than the others, and may be empty.
  const body = toBase64(label).replace(new RegExp(`.{${stanzaColumns}}`, 'g'), '$&\n')
  const checksum = computeChecksum(file.stanzas, body, file.payload)
  return Buffer.concat([finishHeader(file, `${labelStart}${checksum}\n${body}`), file.payload])
}

/** Returns the label of a file from `encryptWithLabel`, or undefined if the file does not match its checksum. */
export function readLabel(file: Buffer): Buffer | undefined {
  const labelAt = file.indexOf(labelStart)
  const macAt = file.indexOf(macStart, labelAt)
  const payloadAt = file.indexOf('\n', macAt + 1) + 1
  if (labelAt < 0 || macAt < 0 || payloadAt === 0) return undefined
  const [checksum, ...lines] = file.toString('latin1', labelAt + labelStart.length, macAt).split('\n')
  const body = lines.join('\n')
  const isIntact = checksum === computeChecksum(file.subarray(0, labelAt), body, file.subarray(payloadAt))
  return isIntact ? Buffer.from(body, 'base64') : undefined
}

/** Returns undefined if none of the identities is a recipient of the file. */
export async function decrypt(identities: Decrypter, file: Buffer): Promise<Buffer | undefined> {
  try {
    return asBuffer(await identities.decrypt(file))
  } catch (error) {
    if (isWrongIdentity(error)) return undefined
    throw error
  }
}

function computeChecksum(stanzas: Buffer, body: string, payload: Buffer): string {
  return createHash('sha256').update(stanzas).update(body, 'latin1').update(payload).digest('hex')
}
