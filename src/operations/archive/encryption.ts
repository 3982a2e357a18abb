/**
 * Encrypts and decrypts files in the age format (https://age-encryption.org/v1), with the `age-encryption` library.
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
import { createHash, createHmac, hkdfSync } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { Decrypter, Encrypter } from 'age-encryption'
import { defined } from '../../base/assert.ts'
import { errorMessage } from '../../base/error-message.ts'
import { badArguments } from '../../platform/command-line/failure.ts'

/** The reader lacks the private key for a file. The file itself is intact. */
export class IdentityNeeded extends Error {
  override readonly name = 'IdentityNeeded'
}

const ageIntro = 'age-encryption.org/v1\n'
const labelStart = '\n-> keelson-archive '
const macStart = '\n--- '
const stanzaColumns = 64

/**
 * Checks public keys, and returns them sorted and without duplicates. Each value may be the text of a recipients file.
 * @throws Failure for an invalid key. The message never contains a private key.
 */
export async function parseRecipients(given: readonly string[]): Promise<string[]> {
  const remedy = "give a public key that begins with age1, as 'age-keygen -y KEY_FILE' prints it"
  for (const text of given) {
    if (/AGE-SECRET-KEY-/i.test(text)) throw badArguments(`--recipient is a private key: ${remedy}`)
    if (listKeyLines(text).length === 0) throw badArguments(`--recipient ${JSON.stringify(text)} has no key: ${remedy}`)
  }
  const recipients = [...new Set(given.flatMap(listKeyLines).map(({ key }) => key))].sort()
  for (const recipient of recipients) {
    try {
      await createEncrypter([recipient]).encrypt('')
    } catch {
      throw badArguments(`--recipient ${JSON.stringify(recipient)} is not a supported age recipient: ${remedy}`)
    }
  }
  return recipients
}

/**
 * Reads the private keys from files as `age-keygen` writes them, or from stdin for `-`. Returns
 * undefined if there are no files.
 * @throws Failure for an unreadable or invalid file. The message never contains the file's content.
 */
export async function readIdentities(paths: readonly string[]): Promise<Decrypter | undefined> {
  if (paths.length === 0) return undefined
  const decrypter = new Decrypter()
  for (const path of paths) {
    const content = await (path === '-' ? buffer(process.stdin) : readFile(path)).catch((error: unknown) => {
      if (/AGE-SECRET-KEY-/i.test(path)) throw badArguments('the identity is a private key: give the path of its file')
      throw badArguments(`cannot read the identity file ${JSON.stringify(path)}: ${errorMessage(error)}`)
    })
    // Windows PowerShell writes UTF-16 when output is redirected.
    const isUtf16 = content[0] === 0xff && content[1] === 0xfe
    const keys = listKeyLines(content.toString(isUtf16 ? 'utf16le' : 'utf8'))
    const remedy = 'give an unencrypted file from age-keygen, whose keys begin with AGE-SECRET-KEY-'
    if (keys.length === 0) throw badArguments(`the identity file ${path} has no key: ${remedy}`)
    for (const { key, line } of keys) {
      try {
        decrypter.addIdentity(key)
      } catch {
        // The library's message may quote the key.
        throw badArguments(`line ${line} of ${path} is not an age identity: ${remedy}`)
      }
    }
  }
  return decrypter
}

/** Returns the lines of a key file, without comments, blank lines, carriage returns and a byte order mark. */
function listKeyLines(text: string): { key: string; line: number }[] {
  const lines = text.split('\n').map((content, index) => ({ key: content.trim(), line: index + 1 }))
  return lines.filter(({ key }) => key !== '' && !key.startsWith('#'))
}

function createEncrypter(recipients: readonly string[]): Encrypter {
  const encrypter = new Encrypter()
  for (const recipient of recipients) encrypter.addRecipient(recipient)
  return encrypter
}

export async function* encryptStream(
  recipients: readonly string[],
  chunks: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  yield* fromWebStream(await createEncrypter(recipients).encrypt(toWebStream(chunks)))
}

export async function* decryptStream(identities: Decrypter, chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield* fromWebStream(await identities.decrypt(toWebStream(chunks)))
}

/** Copies each chunk, because the source may reuse its buffer. */
function toWebStream(chunks: AsyncIterable<Buffer>): ReadableStream<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]()
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await iterator.next()
      if (done) controller.close()
      else controller.enqueue(new Uint8Array(value))
    },
    cancel: async () => void (await iterator.return?.()),
  })
}

async function* fromWebStream(stream: ReadableStream<Uint8Array>): AsyncGenerator<Buffer> {
  for await (const chunk of stream) yield asBuffer(chunk)
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

export function isEncrypted(file: Buffer): boolean {
  return file.toString('latin1', 0, ageIntro.length) === ageIntro
}

/** Returns an age file whose `label` can be read without a key. */
export async function encryptWithLabel(recipients: readonly string[], label: Buffer, content: Buffer): Promise<Buffer> {
  // The checksum is known only after encryption, so the label is added afterwards. That changes the header's MAC,
  // which is derived from the file key. The payload does not depend on the header.
  let fileKey: Uint8Array | undefined
  const encrypter = createEncrypter(recipients)
  encrypter.addRecipient({
    wrapFileKey(key) {
      fileKey = key
      return []
    },
  })
  const file = asBuffer(await encrypter.encrypt(content))
  const macAt = file.indexOf(macStart)
  const [stanzas, payload] = [file.subarray(0, macAt), file.subarray(file.indexOf('\n', macAt + 1) + 1)]
  // A stanza's body ends with a line that is shorter than the others, and may be empty.
  const body = toBase64(label).replace(new RegExp(`.{${stanzaColumns}}`, 'g'), '$&\n')
  const header = `${stanzas}${labelStart}${computeChecksum(stanzas, body, payload)}\n${body}${macStart.trimEnd()}`
  const macKey = hkdfSync('sha256', defined(fileKey, 'the library wraps the key for each recipient'), '', 'header', 32)
  const mac = createHmac('sha256', Buffer.from(macKey)).update(header).digest()
  return Buffer.concat([Buffer.from(`${header} ${toBase64(mac)}\n`), payload])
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
    if (errorMessage(error).startsWith('no identity matched')) return undefined
    throw error
  }
}

function computeChecksum(stanzas: Buffer, body: string, payload: Buffer): string {
  return createHash('sha256').update(stanzas).update(body, 'latin1').update(payload).digest('hex')
}

/** age uses base64 without padding. */
function toBase64(bytes: Buffer): string {
  return bytes.toString('base64').replace(/=+$/, '')
}
