/** Reads age keys, and wraps file keys with the `age-encryption` library, which is slow to load. */
import { Decrypter, Encrypter, Stanza } from 'age-encryption'
import { assert, defined } from '../../base/assert.ts'
import { decodeKeyFile } from '../../base/decode-text.ts'
import { errorMessage } from '../../base/error-message.ts'
import { badArguments } from '../../platform/command-line/failure.ts'
import { readInputFile, readInputStream } from '../../platform/io/input-file.ts'
import { macStart, type UnfinishedFile } from './age-header.ts'

/** Standard input can be read only once, and a command may open several files. */
let standardInput: Promise<Buffer> | undefined

async function readIdentityFile(path: string): Promise<Buffer> {
  if (path !== '-') return readInputFile(path)
  standardInput ??= readInputStream(process.stdin)
  return standardInput
}

/**
 * Checks public keys, and returns them sorted and without duplicates. Each value may be the text of a recipients file.
 * @throws Failure for an invalid key, or a mix of post-quantum and classic keys. The message never contains a private key.
 */
export async function parseRecipients(given: readonly string[]): Promise<string[]> {
  const remedy = "give a public key that begins with age1, as 'age-keygen -y KEY_FILE' prints it"
  for (const text of given) {
    if (/AGE-SECRET-KEY-/i.test(text)) throw badArguments(`--recipient is a private key: ${remedy}`)
    if (listRecipients(text).length === 0)
      throw badArguments(`--recipient ${JSON.stringify(text)} has no key: ${remedy}`)
  }
  const recipients = [...new Set(given.flatMap(listRecipients))].sort()
  for (const recipient of recipients) {
    try {
      await encryptWithNewKey([recipient], Buffer.alloc(0))
    } catch {
      throw badArguments(`--recipient ${JSON.stringify(recipient)} is not a supported age recipient: ${remedy}`)
    }
  }
  if (isMixed(recipients)) {
    const classic = recipients.filter(isClassic)
    throw badArguments(
      'no backup is saved, because --recipient mixes post-quantum and classic keys, which gives no post-quantum protection: ' +
        `remove ${classic.join(', ')}, or replace each with a key from 'age-keygen -pq'. ` +
        'Keep the old private keys until their backups have expired',
    )
  }
  return recipients
}

/** As in any list flag, commas also separate keys. A comment lasts to the end of its line. */
function listRecipients(text: string): string[] {
  const keys = text.replace(/(^|,)\s*#.*/gm, '').split(/[,\r\n]/)
  return keys.map((key) => key.trim()).filter((key) => key !== '')
}

/** The chart's `keelson.checkRecipients` has the same pattern. */
function isPostQuantum(recipient: string): boolean {
  return /^age1(tag)?pq1/.test(recipient)
}

function isClassic(recipient: string): boolean {
  return !isPostQuantum(recipient)
}

/** True if the list has post-quantum and classic keys. age decrypts a file for such a list, but does not encrypt one. */
export function isMixed(recipients: readonly string[]): boolean {
  return recipients.some(isPostQuantum) && recipients.some(isClassic)
}

/** The flag that encrypts to these recipients again. A mixed list would be rejected, so the user must choose one kind of key. */
export function suggestRecipientFlag(recipients: readonly string[]): string {
  if (!isMixed(recipients)) return `--recipient ${recipients.join(',')}`
  const postQuantum = recipients.filter(isPostQuantum)
  const classic = recipients.filter(isClassic)
  return `either ${suggestRecipientFlag(postQuantum)} (post-quantum) or ${suggestRecipientFlag(classic)} (classic)`
}

/**
 * Reads the private keys from files as `age-keygen` writes them, or from stdin for `-`. Returns
 * undefined if there are no files.
 * @throws Failure for an unreadable or invalid file. The message never contains the file's content.
 */
export async function readIdentities(paths: readonly string[]): Promise<Decrypter | undefined> {
  if (paths.length === 0) return undefined
  const decrypter = new Decrypter()
  for (const key of await readIdentityKeys(paths)) decrypter.addIdentity(key)
  return decrypter
}

/** Like `readIdentities`, but returns the checked keys as text. */
export async function readIdentityKeys(paths: readonly string[]): Promise<string[]> {
  const checked: string[] = []
  for (const path of paths) {
    const content = await readIdentityFile(path).catch((error: unknown) => {
      if (/AGE-SECRET-KEY-/i.test(path)) throw badArguments('the identity is a private key: give the path of its file')
      throw badArguments(`cannot read the identity file ${JSON.stringify(path)}: ${errorMessage(error)}`)
    })
    const keys = listKeyLines(decodeKeyFile(content))
    const remedy = 'give an unencrypted file from age-keygen, whose keys begin with AGE-SECRET-KEY-'
    if (keys.length === 0) throw badArguments(`the identity file ${path} has no key: ${remedy}`)
    for (const { key, line } of keys) {
      try {
        new Decrypter().addIdentity(key)
        checked.push(key)
      } catch {
        // The library's message may quote the key.
        throw badArguments(`line ${line} of ${path} is not an age identity: ${remedy}`)
      }
    }
  }
  return checked
}

/** Returns the lines of a key file, without comments, blank lines and carriage returns. */
function listKeyLines(text: string): { key: string; line: number }[] {
  const lines = text.split('\n').map((content, index) => ({ key: content.trim(), line: index + 1 }))
  return lines.filter(({ key }) => key !== '' && !key.startsWith('#'))
}

/**
 * Encrypts `content` to recipients of one kind.
 *
 * The library reveals the file key only to a recipient, so this function adds one. The library rejects a mix of post-quantum and classic
 * recipients, and tells a recipient's kind by the type of its stanza. The added recipient therefore returns an empty stanza of the same
 * kind as the others, which is cut from the result.
 */
export async function encryptWithNewKey(recipients: readonly string[], content: Buffer): Promise<UnfinishedFile> {
  assert(recipients.length > 0, 'a file has a recipient')
  const placeholder = recipients.some(isPostQuantum) ? 'mlkem768x25519' : 'X25519'
  let fileKey: Uint8Array | undefined
  const encrypter = new Encrypter()
  for (const recipient of recipients) encrypter.addRecipient(recipient)
  encrypter.addRecipient({
    wrapFileKey(key) {
      fileKey = key
      return [new Stanza([placeholder], new Uint8Array())]
    },
  })
  const encrypted = await encrypter.encrypt(content)
  const file = Buffer.from(encrypted.buffer, encrypted.byteOffset, encrypted.byteLength)
  const headerEnd = `\n-> ${placeholder}\n${macStart}`
  const placeholderAt = file.indexOf(headerEnd)
  assert(placeholderAt > 0, "the library writes the last recipient's stanza last")
  return {
    stanzas: file.subarray(0, placeholderAt),
    payload: file.subarray(file.indexOf('\n', placeholderAt + headerEnd.length) + 1),
    fileKey: defined(fileKey, 'the library wraps the key for each recipient'),
  }
}

/** True for the library's error when none of the identities is a recipient of a file. */
export function isWrongIdentity(error: unknown): boolean {
  return errorMessage(error).startsWith('no identity matched')
}
