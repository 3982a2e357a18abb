/** The `snapshot` commands with `--recipient` and `--identity`, on local files. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import {
  copyFileSync,
  createReadStream,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { after, before, test } from 'node:test'
import { Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption'
import { openSnapshotStore } from '../../../src/operations/backup/open-store.ts'
import { defaultStoreFlags } from '../../../src/operations/backup/snapshot-store.ts'
import { describeSnapshot, openHistory } from '../../../src/operations/retention/catalog.ts'
import { readBack, writeSnapshot } from '../../../src/operations/retention/new-snapshot.ts'
import { applyRetention } from '../../../src/operations/retention/retention.ts'
import { TestClient } from '../../support/client.ts'
import { etcdutlProgram } from '../../support/etcd-programs.ts'
import { flipBit } from '../../support/flip-bit.ts'
import { isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { commandOutput } from '../../support/run-command.ts'
import { keelsonctlProgram, runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'

const identity = await generateX25519Identity()
const otherIdentity = await generateX25519Identity()
const publicKey = await identityToRecipient(identity)
const recipient = `--recipient=${publicKey}`
const store = await openSnapshotStore('.', defaultStoreFlags, {})
const { signal } = new AbortController()
let member: KeelsonProcess
after(() => member.kill())
const cwd = testDirectory({ after })
const path = (name: string): string => join(cwd, name)

const runAnywhere = isFullForm ? runKeelsonctl : runInProcess

function run(words: string, env = {}, runWords = runKeelsonctl) {
  return runWords(['snapshot', ...words.split(' ')], {
    cwd,
    env: { KEELSONCTL_ENDPOINTS: member.endpoint, ...env },
  })
}

async function succeed(words: string, env = {}): Promise<string> {
  const needsProcess = 'TMPDIR' in env || words.includes('--data-dir')
  const { status, stdout, stderr } = await run(words, env, needsProcess ? runKeelsonctl : runAnywhere)
  assert.equal(status, 0, stderr)
  return stdout
}

before(async () => {
  writeFileSync(path('key'), identity)
  writeFileSync(path('other'), otherIdentity)
  member = await KeelsonProcess.start({ dataDir: path('data') })
  using client = new TestClient(member.endpoint)
  await client.put('confidential-name', 'confidential-value')
  await client.put('large', randomBytes(500_000))
  await succeed('save plain')
  // The save must not need a temporary file.
  await succeed(`save 20250101T000000Z ${recipient}`, { TMPDIR: path('absent') })
  for (const suffix of ['', '.fingerprint']) copyFileSync(path(`20250101T000000Z${suffix}`), path(`sealed${suffix}`))
})

test('an encrypted snapshot of a member or a data directory hides its keys, and an identity reads it', async () => {
  await succeed(`save offline --data-dir=data ${recipient}`)
  for (const name of ['plain', 'sealed', 'sealed.fingerprint', 'offline'])
    assert.equal(readFileSync(path(name)).includes('confidential'), name === 'plain', name)
  const expected = await succeed('hashkv plain --identity=absent')
  assert.equal(await succeed('hashkv offline --identity=other --identity=key', { TMPDIR: path('absent') }), expected)
  const args = [keelsonctlProgram, 'snapshot', 'hashkv', 'sealed', '--identity=-']
  assert.equal(await commandOutput(process.execPath, args, { cwd, stdin: identity }), expected)
})

const missing = ['age', etcdutlProgram()].find((program) => spawnSync(program, ['--help']).error !== undefined)

test('the age program decrypts a snapshot into one that etcdutl restores', {
  skip: missing !== undefined && `${missing} is not installed`,
}, async () => {
  await commandOutput('age', ['-d', '-i', 'key', '-o', 'opened', 'sealed'], { cwd })
  await commandOutput(etcdutlProgram(), ['snapshot', 'restore', 'opened', '--data-dir=etcd'], { cwd })
})

test('a name that promises encryption gets a warning without a recipient', async () => {
  assert.match((await run('save forgotten.age', {}, runAnywhere)).stderr, /Warning: forgotten.age is not encrypted/)
})

test('a missing key, a wrong key and damage have different errors, and restore nothing', async () => {
  copyFileSync(path('sealed'), path('damaged'))
  await flipBit(path('damaged'))
  const encrypter = new Encrypter()
  encrypter.addRecipient(publicKey)
  writeFileSync(path('damaged-first'), await encrypter.encrypt(readFileSync(path('plain')).fill(0, 300_000, 300_100)))
  writeFileSync(path('armored'), `-----BEGIN AGE ENCRYPTED FILE-----\n${readFileSync(path('sealed'), 'base64')}`)
  for (const [words, expected] of [
    ['sealed', /is encrypted: give .*--identity/],
    ['sealed --identity=other', /encrypted to another key/],
    ['armored --identity=key', /ASCII-armored.*age -d/],
    ['damaged-first --identity=key', /expected sha256/],
    ['damaged --identity=key', /damaged or truncated: the chunk at byte \d+/],
  ] as const) {
    const { status, stderr } = await run(`restore ${words} --data-dir=never`, {}, runAnywhere)
    assert.match(stderr, expected)
    assert.deepEqual([status, existsSync(path('never'))], [1, false])
  }
})

test('an encrypted snapshot is described by its fingerprint, or else with an identity', async () => {
  const plain = await describeSnapshot(store, path('plain'))
  assert.deepEqual([plain.revision, plain.isEncrypted, plain.memberIds.length], [3, false, 1])
  const sealed = await describeSnapshot(store, path('sealed'))
  assert.deepEqual([sealed.revision, sealed.isEncrypted, sealed.memberIds], [3, true, plain.memberIds])
  copyFileSync(path('sealed'), path('alone'))
  await assert.rejects(describeSnapshot(store, path('alone')), { name: 'IdentityNeeded' })
  assert.deepEqual(await describeSnapshot(store, path('alone'), [path('key')]), sealed)
})

test('retention keeps and reports a snapshot without its own fingerprint, and deletes orphaned fingerprints', async () => {
  mkdirSync(path('series'))
  const name = (day: number): string => `series/2025010${day}T000000Z.db.age`
  for (const day of [1, 3]) copyFileSync(path('sealed'), path(name(day)))
  await writeSnapshot(store, path(name(2)), createReadStream(path('plain')), [publicKey])
  for (const day of [1, 2, 4]) copyFileSync(path('sealed.fingerprint'), path(`${name(day)}.fingerprint`))
  const told = await succeed('save series/{time}.db --keep=1', { KEELSONCTL_REPORT_FILE: 'report' })
  assert.match(told, /Deleted series\/20250101.*\nKept series\/20250102.* does not match its fingerprint/)
  const readReport = () => JSON.parse(readFileSync(path('report'), 'utf8'))
  const reason = 'it cannot be compared: the snapshot is encrypted, and its .fingerprint file is missing'
  assert.deepEqual(readReport(), { notContinued: 2, example: name(3), reason, replaced: 0 })
  for (const day of [2, 3]) rmSync(path(name(day)))
  await succeed(`save series/{time}.db.age --keep=1 --report-file=report ${recipient}`)
  assert.match(readdirSync(path('series')).sort().join(), /^(\w+\.db\.age),\1\.fingerprint$/)
  assert.equal(readReport().notContinued, 0)
})

test('a snapshot that the store has changed anywhere is deleted, and gets no fingerprint', async () => {
  // No page refers to the padding, so only the check of unread chunks finds damage there.
  const padded = [readFileSync(path('plain')), Buffer.alloc(20 << 20)]
  for (const at of [40, 300_000, 19 << 20]) {
    const saved = await writeSnapshot(store, path('changed'), Readable.from(padded), [publicKey])
    await flipBit(saved.name, at)
    await assert.rejects(readBack(store, saved, signal), /damaged.*; it was deleted/)
    assert.deepEqual(await store.list(saved.name), [])
  }
})

test('retention stops after three denied deletions, and fails on any other error', async () => {
  for (const day of [1, 2, 3, 4]) copyFileSync(path('plain'), path(`locked-2025010${day}T000000Z`))
  await using history = await openHistory(store, path('plain'), [])
  async function prune(code: string): Promise<string[]> {
    const failing = { ...store, remove: () => Promise.reject(Object.assign(new Error(code), { code })) }
    const steps = applyRetention(failing, { pattern: path('locked-{time}'), newest: '', history, keep: 1, signal })
    return (await Readable.from(steps).toArray()).map(({ outcome, name }) => `${outcome} ${name.at(-9)}`)
  }
  assert.deepEqual(await prune('EPERM'), ['denied 1', 'denied 2', 'denied 3'])
  await assert.rejects(prune('EIO'), /EIO/)
})
