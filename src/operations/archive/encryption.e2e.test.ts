import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readdir, readFile, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, type TestContext, test } from 'node:test'
import { Decrypter, generateHybridIdentity, generateX25519Identity, identityToRecipient } from 'age-encryption'
import {
  alterStore,
  fingerprintArchive,
  fingerprintCluster,
  openArchive,
  startArchiver,
} from '../../../test/support/archive.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { TestServer } from '../../testing/index.ts'
import { macStart } from '../backup/age-header.ts'
import { parseRecipients, readIdentities, suggestRecipientFlag } from '../backup/age-keys.ts'
import { segmentName } from './archive.ts'
import { decrypt, encryptWithLabel, readLabel } from './encryption.ts'
import { verifyArchive } from './verify.ts'

const server = await TestServer.start()
after(() => server.stop())

async function createKey(t: TestContext) {
  const identity = await generateX25519Identity()
  const file = join(testDirectory(t), 'key')
  await writeFile(file, `# created: today\r\n\r\n${identity}\r\n`)
  return { identity, file, recipient: await identityToRecipient(identity) }
}

test('a label of any length is readable without a key, and its checksum covers all but the MAC', async (t) => {
  const key = await createKey(t)
  const identities = await readIdentities([key.file])
  assert.ok(identities)
  const content = Buffer.from('content')
  for (const bytes of [1, 47, 48, 49, 96]) {
    const label = randomBytes(bytes)
    const file = await encryptWithLabel([key.recipient], label, content)
    assert.deepEqual([readLabel(file), await decrypt(identities, file)], [label, content])
    const macAt = file.indexOf('\n--- ') + '\n--- '.length
    for (const [at, byte] of file.entries()) {
      if (at >= macAt && at < macAt + 43) continue
      assert.equal(readLabel(Buffer.from(file).fill(byte ^ 1, at, at + 1)), undefined, `byte ${at}`)
    }
  }
})

test('an identity file may have a byte order mark, CRLF, comments, several keys and no final newline', async (t) => {
  const other = await createKey(t)
  const key = await createKey(t)
  const content = Buffer.from('content')
  const file = await encryptWithLabel([key.recipient], Buffer.from('label'), content)
  for (const encoding of ['utf8', 'utf16le'] as const) {
    await writeFile(key.file, `\ufeff# old\r\n${other.identity}\r\n\r\n# new\r\n${key.identity}`, encoding)
    const identities = await readIdentities([key.file])
    assert.ok(identities)
    assert.deepEqual(await decrypt(identities, file), content, encoding)
  }
})

test('a recipient may be the text of a recipients file, which must have a key', async (t) => {
  const keys = [(await createKey(t)).recipient, (await createKey(t)).recipient]
  assert.deepEqual(await parseRecipients([`\ufeff# alice\r\n${keys[0]}\r\n\r\n# bob\r\n${keys[1]}`]), keys.toSorted())
  await assert.rejects(parseRecipients(['# alice\n']), /has no key/)
})

test('an archiver with only public keys resumes and verifies, and each private key restores', async (t) => {
  const first = await createKey(t)
  const second = await createKey(t)
  const other = await createKey(t)
  const recipients = await parseRecipients([first.recipient, second.recipient])
  const directory = testDirectory(t)
  const archive = await openArchive(directory)
  const client = server.client()
  await client.kv.put('in the base', 'top secret')
  // The response to each first write of a segment is lost, so the retry must send the same ciphertext.
  const { create } = archive.store
  let isLossy = true
  alterStore(archive, {
    async create(name, bytes) {
      const isCreated = await create(name, bytes)
      if (isLossy && isCreated && name.endsWith('.seg')) throw new Error('the response was lost')
      return isCreated
    },
  })
  for (const round of ['started', 'resumed']) {
    isLossy = true
    await using running = startArchiver(archive, server.endpoints, { recipients })
    await running.until('the archive is open', () => running.archiver.revision > 0)
    const { revision } = (await client.kv.put(round, randomBytes(100_000))).header
    await running.until('the put is archived', () => running.archiver.revision === revision)
    isLossy = false
  }
  const { extents, damage } = await verifyArchive(archive)
  assert.deepEqual([extents.length, damage], [1, []])
  for (const { file } of [first, second])
    assert.deepEqual(
      await fingerprintArchive(await openArchive(directory, [other.file, file]), {}),
      await fingerprintCluster(client),
    )
  await assert.rejects(fingerprintArchive(archive, {}), /is encrypted, and no identity was given: .* age1\w+ or age1/)
  const withWrongKey = await openArchive(directory, [other.file])
  await assert.rejects(fingerprintArchive(withWrongKey, {}), /none of the given identities matches/)
  await assert.rejects(verifyArchive(withWrongKey), /none of the given identities matches/)
  await assert.rejects(startArchiver(archive, server.endpoints).finished, /is encrypted: add --recipient age1/)

  const hasAge = spawnSync('age', ['--version']).error === undefined
  await t.test('the age program decrypts every file', { skip: !hasAge && 'age is not on the PATH' }, async () => {
    for (const name of await readdir(directory)) {
      const plain = execFileSync('age', ['-d', '-i', '-', join(directory, name)], { input: second.identity })
      assert.ok(plain.includes(name.endsWith('.seg') ? 'keelson archive 1\n{' : 'top secret'), name)
      assert.ok(!(await readFile(join(directory, name))).includes('top secret'))
    }
  })

  await t.test('new recipients start a generation', async () => {
    await using running = startArchiver(archive, server.endpoints, { recipients: [other.recipient] })
    await running.until('a base is saved', () => running.archiver.totals.baseSnapshots === 1)
    assert.deepEqual(await fingerprintArchive(withWrongKey, {}), await fingerprintCluster(client))
  })

  await t.test('damage is found without a key, and is not mistaken for a wrong key', async () => {
    const base = (await archive.list()).names.findLast((name) => name.endsWith('.snap.age')) ?? ''
    for (const name of [segmentName(1, 1), base]) await truncate(join(directory, name), 300)
    assert.deepEqual(
      (await verifyArchive(archive)).damage.map(({ file }) => file),
      [segmentName(1, 1), base],
    )
    await assert.rejects(fingerprintArchive(withWrongKey, {}), /snap.age is truncated or modified/)
  })
})

test('an invalid key is rejected without printing a private key', async (t) => {
  const { identity, file, recipient } = await createKey(t)
  await writeFile(file, `# comment\n${identity.slice(0, -1)}\n`)
  const cases: readonly (readonly [() => Promise<unknown>, RegExp])[] = [
    [() => parseRecipients([identity]), /--recipient is a private key/],
    [() => parseRecipients([recipient.slice(0, -1)]), /"age1\w+" is not a supported age recipient/],
    [() => parseRecipients(['ssh-ed25519 AAAA']), /is not a supported age recipient/],
    [() => readIdentities([identity]), /give the path of its file/],
    [() => readIdentities([file]), /line 2 of .* is not an age identity/],
    [() => readIdentities([`${file}.missing`]), /cannot read the identity file/],
  ]
  for (const [parse, expected] of cases)
    await assert.rejects(
      parse,
      ({ message }: Error) => expected.test(message) && !message.includes(identity.slice(16, 40)),
    )
})

test('a comma separates recipients except in a comment', async (t) => {
  const { recipient: first } = await createKey(t)
  const { recipient: second } = await createKey(t)
  assert.deepEqual(await parseRecipients([`\ufeff# Former key,${second}\r\n${first}\r\n`]), [first])
  assert.deepEqual(
    await parseRecipients([`${first},# Operations, second key\n${second}, ${first}`]),
    [first, second].toSorted(),
  )
})

/** The private key of a tag recipient is in hardware, so these tests can only encrypt to it. */
const classicTag = 'age1tag1q2f0sncn99m5xyd3yy32fxzmknmcdl6rsvc9556s0e28sflg7kznvf8wg62'
const kinds = [
  {
    kind: 'classic',
    generate: generateX25519Identity,
    others: [classicTag],
    stanzas: ['X25519', 'X25519', 'p256tagv2'],
  },
  { kind: 'post-quantum', generate: generateHybridIdentity, others: [], stanzas: ['mlkem768x25519', 'mlkem768x25519'] },
]

for (const { kind, generate, others, stanzas } of kinds)
  test(`a list of ${kind} keys gets one stanza for each key, and each key decrypts`, async () => {
    const keys = [await generate(), await generate()]
    const recipients = await parseRecipients([...(await Promise.all(keys.map(identityToRecipient))), ...others])
    const content = Buffer.from('content')
    const file = await encryptWithLabel(recipients, Buffer.from('label'), content)
    const types = file.toString('latin1', 0, file.indexOf(macStart)).match(/(?<=^-> )\S+/gm)
    assert.deepEqual(types?.toSorted(), [...stanzas, 'keelson-archive'].toSorted())
    for (const key of keys) {
      const identities = new Decrypter()
      identities.addIdentity(key)
      assert.deepEqual(await decrypt(identities, file), content)
    }
  })

test('a mix of post-quantum and classic keys is rejected with the keys to replace', async () => {
  const hybrid = await identityToRecipient(await generateHybridIdentity())
  for (const classic of [await identityToRecipient(await generateX25519Identity()), classicTag]) {
    await assert.rejects(parseRecipients([hybrid, classic]), RegExp(`remove ${classic}, or .*'age-keygen -pq'`))
    await assert.rejects(
      encryptWithLabel([hybrid, classic], Buffer.alloc(1), Buffer.alloc(1)),
      /incompatible recipients/,
    )
  }
})

test('the flags that are suggested for an archive with mixed keys are accepted', async () => {
  const hybrid = await identityToRecipient(await generateHybridIdentity())
  const lists = suggestRecipientFlag([hybrid, classicTag]).match(/(?<=--recipient )\S+/g) ?? []
  assert.deepEqual(await Promise.all(lists.map((list) => parseRecipients([list]))), [[hybrid], [classicTag]])
})
