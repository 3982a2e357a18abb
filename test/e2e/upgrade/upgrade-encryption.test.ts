import assert from 'node:assert/strict'
import { readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { after, type TestContext, test } from 'node:test'
import { generateHybridIdentity, generateX25519Identity, identityToRecipient } from 'age-encryption'
import { verifyArchive } from '../../../src/operations/archive/verify.ts'
import { TestServer } from '../../../src/testing/index.ts'
import { fingerprintArchive, fingerprintCluster, openArchive } from '../../support/archive.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'
import { commandOutput, runCommand } from '../../support/run-command.ts'
import { keelsonctlProgram, longTimeoutEnv } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const release = previousProgram()
const skip = release === undefined && missingRelease(previousRelease.version)
const oldCtl = join(dirname(release ?? ''), 'keelsonctl.js')

const server = await TestServer.start()
after(() => server.stop())
const env = { ...minimalEnv, ...longTimeoutEnv, KEELSONCTL_ENDPOINTS: server.endpoint }

function runCtl(program: string, ...args: string[]): Promise<string> {
  return commandOutput(process.execPath, [program, ...args], { env })
}

async function createKey(t: TestContext, generate: () => Promise<string>): Promise<{ file: string; flag: string }> {
  const identity = await generate()
  const file = join(testDirectory(t), 'key')
  writeFileSync(file, identity)
  return { file, flag: `--recipient=${await identityToRecipient(identity)}` }
}

/** Runs an archiver until it has saved a base. */
async function archiveOnce(program: string, directory: string, flags: readonly string[]): Promise<void> {
  const command = [process.execPath, program, 'archive', 'run', `--to=file:${directory}`, ...flags]
  await using archiver = new LoggedProcess(command, { env })
  await archiver.waitForLine(({ msg }) => msg === 'saved a base')
  assert.equal((await archiver.stop()).code, 0, archiver.transcript())
}

for (const [kind, generate] of [
  ['classic', generateX25519Identity],
  ['post-quantum', generateHybridIdentity],
] as const)
  test(`the previous release decrypts a snapshot and an archive for a list of ${kind} keys`, { skip }, async (t) => {
    const [first, second] = [await createKey(t, generate), await createKey(t, generate)]
    const directory = testDirectory(t)
    const [snapshot, archive] = [join(directory, 'backup.db.age'), join(directory, 'archive')]
    await server.client().kv.put(kind, 'secret')
    await runCtl(keelsonctlProgram, 'snapshot', 'save', snapshot, first.flag, second.flag)
    await archiveOnce(keelsonctlProgram, archive, [first.flag, second.flag])

    const { hash, revision } = await fingerprintCluster(server.client())
    const expected = `${hash}, ${revision}, -1\n`
    assert.equal(await runCtl(oldCtl, 'snapshot', 'hashkv', snapshot, `--identity=${first.file}`), expected)
    const restored = join(directory, 'restored.db')
    await runCtl(oldCtl, 'archive', 'restore', archive, restored, `--identity=${second.file}`)
    assert.equal(await runCtl(oldCtl, 'snapshot', 'hashkv', restored), expected)
  })

test("the previous release's backups for a mixed list restore with each key, and continue with a list of one kind", {
  skip,
}, async (t) => {
  const [classic, hybrid] = [await createKey(t, generateX25519Identity), await createKey(t, generateHybridIdentity)]
  const mixed = [classic.flag, hybrid.flag]
  const [snapshots, archive] = [testDirectory(t), testDirectory(t)]
  const snapshot = join(snapshots, 'backup.db.age')
  await server.client().kv.put('before', 'the upgrade')
  await runCtl(oldCtl, 'snapshot', 'save', snapshot, ...mixed)
  await archiveOnce(oldCtl, archive, mixed)
  const before = await fingerprintCluster(server.client())

  const listFiles = (): string[][] => [readdirSync(snapshots), readdirSync(archive)]
  const files = listFiles()
  for (const args of [
    ['snapshot', 'save', join(snapshots, '{time}.db.age'), '--keep=1'],
    ['archive', 'run', `--to=file:${archive}`, '--keep=1'],
  ]) {
    const { status, stderr } = await runCommand(process.execPath, [keelsonctlProgram, ...args, ...mixed], { env })
    assert.notEqual(status, 0)
    assert.match(stderr, /mixes post-quantum and classic keys.*'age-keygen -pq'/)
  }
  assert.deepEqual(listFiles(), files)

  await server.client().kv.put('after', 'the upgrade')
  await archiveOnce(keelsonctlProgram, archive, [hybrid.flag])
  const withNewKey = await openArchive(archive, [hybrid.file])
  assert.deepEqual((await verifyArchive(withNewKey)).damage, [])
  assert.deepEqual(await fingerprintArchive(withNewKey, {}), await fingerprintCluster(server.client()))
  await runCtl(oldCtl, 'archive', 'verify', archive, `--identity=${hybrid.file}`)

  for (const { file } of [classic, hybrid]) {
    const printed = await runCtl(keelsonctlProgram, 'snapshot', 'hashkv', snapshot, `--identity=${file}`)
    assert.equal(printed, `${before.hash}, ${before.revision}, -1\n`)
    const point = { revision: before.revision }
    assert.deepEqual(await fingerprintArchive(await openArchive(archive, [file]), point), before)
  }
})
