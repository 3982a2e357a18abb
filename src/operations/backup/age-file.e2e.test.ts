import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { Decrypter, generateX25519Identity, identityToRecipient } from 'age-encryption'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import {
  CiphertextDamaged,
  createEnvelope,
  DecryptedFile,
  decryptStream,
  encryptStream,
  readHead,
  unlock,
} from './age-file.ts'

const chunk = 65_536
const sealed = chunk + 16
const identity = await generateX25519Identity()
const recipient = await identityToRecipient(identity)
const identities = new Decrypter()
identities.addIdentity(identity)
const keyFile = join(testDirectory({ after }), 'key')
writeFileSync(keyFile, identity)

/** Reuses its buffer, as the stores do. */
async function* pieces(content: Buffer, bytes = 50_000): AsyncGenerator<Buffer> {
  const piece = Buffer.alloc(bytes)
  for (let at = 0; at < content.length; at += bytes) yield piece.subarray(0, content.copy(piece, 0, at))
}

async function encrypt(content: Buffer, recipients = [recipient], pieceBytes?: number): Promise<Buffer> {
  return buffer(encryptStream(await createEnvelope(recipients), pieces(content, pieceBytes)))
}

async function open(file: Buffer): Promise<DecryptedFile> {
  const stored = {
    bytes: file.length,
    read: async (to: Buffer, at: number) => file.copy(to, 0, at),
    close: async () => {},
  }
  const head = await readHead(stored)
  assert.ok(head)
  return new DecryptedFile(stored, await unlock(head, [keyFile]))
}

async function read(file: DecryptedFile, at: number, bytes: number): Promise<Buffer> {
  const into = Buffer.alloc(bytes)
  return into.subarray(0, await file.read(into, at))
}

const skip = spawnSync('age', ['--version']).error !== undefined && 'age is not on the PATH'

test("the age program and this module read each other's files, at each chunk boundary", { skip }, async () => {
  for (const bytes of [0, 1, chunk - 1, chunk, chunk + 1, 2 * chunk, 8 * chunk, 8 * chunk + 1, 257 * chunk]) {
    const content = randomBytes(bytes)
    const age = (input: Buffer, ...args: string[]) => execFileSync('age', args, { input, maxBuffer: 1 << 25 })
    for (const pieceBytes of [50_000, 4 * chunk])
      assert.ok(
        age(await encrypt(content, [recipient], pieceBytes), '-d', '-i', keyFile).equals(content),
        `${bytes} bytes`,
      )
    const theirs = age(content, '-r', recipient)
    assert.ok((await buffer(decryptStream(identities, pieces(theirs)))).equals(content), `${bytes} bytes`)
    if (bytes > 0) assert.ok((await read(await open(theirs), 0, bytes + 1)).equals(content), `${bytes} bytes`)
  }
})

test('concurrent reads at any offset return the plaintext, also behind a long header', async () => {
  const content = randomBytes(3 * chunk + 5)
  const encrypted = await encrypt(content, Array(50).fill(recipient))
  assert.ok((await buffer(decryptStream(identities, pieces(encrypted, 100)))).equals(content))
  const file = await open(encrypted)
  for (const bytes of [4 * chunk, chunk, 2, 1]) {
    const check = async (at: number) =>
      assert.ok((await read(file, at, bytes)).equals(content.subarray(at, at + bytes)), `${bytes} at ${at}`)
    await Promise.all([0, 1, chunk - 1, chunk, 3 * chunk, content.length].map(check))
  }
})

test('a truncated, extended, reordered or changed file is reported as damaged', async () => {
  const file = await encrypt(randomBytes(3 * chunk))
  const payloadAt = file.length - 3 * sealed
  const chunkAt = (index: number) => file.subarray(payloadAt + index * sealed).subarray(0, sealed)
  const flip = (at: number) => Buffer.from(file).fill(file.readUInt8(at) ^ 1, at, at + 1)
  const cases = [
    ...[30, payloadAt - 1, payloadAt, -sealed, 16 - sealed, -1].map((end) => file.subarray(0, end)),
    ...[1, 16, 17, sealed].map((bytes) => Buffer.concat([file, Buffer.alloc(bytes)])),
    ...[payloadAt - 30, payloadAt - 1, payloadAt + sealed, file.length - 1].map(flip),
    Buffer.concat([file.subarray(0, payloadAt), ...[1, 0, 2].map(chunkAt)]),
  ]
  for (const [index, damaged] of cases.entries()) {
    await assert.rejects(buffer(decryptStream(identities, pieces(damaged))), CiphertextDamaged, `case ${index}`)
    await assert.rejects(
      async () => (await open(damaged)).verifyUnread(new AbortController().signal),
      CiphertextDamaged,
      `case ${index}`,
    )
  }
})
