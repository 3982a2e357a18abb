import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { after, type TestContext, test } from 'node:test'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { Origin } from '../../generated/keelson/origin.ts'
import { TestServer } from '../../testing/index.ts'
import { fileStore, snapshotFileChunks } from '../backup/snapshot-store.ts'
import type { Standing } from '../lineage/records.ts'
import { replacesKeptFile } from './kept-files.ts'
import { type SnapshotSource, saveSnapshot } from './save-snapshot.ts'

const origin = Origin.create({ id: 'a', kind: 'empty', starts: [{ index: 2, nonce: 'a' }] })
const ofEtcd: Standing = { revision: 7, authRevision: 2, appliedIndex: 10, memberIds: ['1'] }
const ofKeelson: Standing = { ...ofEtcd, origin }
const rolledBack = Origin.create({ ...origin, starts: [...origin.starts, { index: 8, nonce: 'b' }] })

// biome-ignore format: one row per case
const cases: readonly (readonly [later: string, earlier: Standing, change: Partial<Standing>, contents: Parameters<typeof replacesKeptFile>[2], replaces: boolean])[] = [
  ['a later state', ofKeelson, {}, 'continued', true],
  ['a later encrypted state', ofKeelson, {}, 'unknown', true],
  ['a state with other changes', ofKeelson, {}, 'different', false],
  ['an earlier state', ofKeelson, { revision: 6 }, 'unknown', false],
  ['another timeline', ofKeelson, { origin: Origin.create({ ...origin, id: 'b' }) }, 'unknown', false],
  ['a state after a rollback', ofKeelson, { origin: rolledBack }, 'unknown', false],
  ['a later state of etcd', ofEtcd, {}, 'continued', true],
  ['an encrypted state of etcd', ofEtcd, {}, 'unknown', false],
  ['an etcd that has lost its users', ofEtcd, { authRevision: 1 }, 'continued', false],
]
for (const [title, earlier, change, contents, replaces] of cases) {
  test(`${title} ${replaces ? 'replaces' : 'does not replace'} a kept file`, () => {
    assert.equal(
      replacesKeptFile({ ...earlier, revision: 9, appliedIndex: 12, ...change }, earlier, contents),
      replaces,
    )
  })
}

/** Returns the snapshots of a new cluster at the revisions 2, 3 and 4. */
async function takeSnapshots(key: string): Promise<[Buffer, Buffer, Buffer]> {
  const server = await TestServer.start()
  after(() => server.stop())
  async function take(): Promise<Buffer> {
    await server.client().put(key, 'value')
    return buffer(snapshotFileChunks(server.client().maintenance.snapshot()))
  }
  return [await take(), await take(), await take()]
}
const a = await takeSnapshots('a')
const b = await takeSnapshots('b')
const recipient = await identityToRecipient(await generateIdentity())

function createSpool(t: TestContext, recipients: readonly string[] = [], fileName = 'etcd.db') {
  const directory = testDirectory(t)
  const name = join(directory, fileName)
  async function save(...snapshots: readonly Buffer[]): Promise<void> {
    for (const snapshot of snapshots) {
      const source: SnapshotSource = {
        doubt: undefined,
        transfer: (write) => write(Readable.from([snapshot])),
        describe: () => assert.fail('a local file is compared by its contents'),
      }
      const options = { source, store: fileStore, pattern: name, name, stream: undefined, keep: 0, recipients }
      const { failure } = await saveSnapshot({ ...options, needsRevision: false, signal: t.signal, warn: () => {} })
      assert.ifError(failure)
    }
  }
  const listKept = (): string[] => readdirSync(directory).filter((each) => each.includes('.kept-'))
  const listRevisions = (): string[] => listKept().flatMap((each) => /-r(\d+)$/.exec(each)?.[1] ?? [])
  return { name, save, listKept, keptRevisions: () => listRevisions().sort().join() }
}

for (const [title, recipients, fileName, fileCount] of [
  ['plain files', [], 'etcd.db', 2],
  ['encrypted files with their records', [recipient], 'etcd.db', 4],
  ['encrypted files with their fingerprints', [recipient], '20270101T000000Z.db', 4],
] as const) {
  test(`two clusters that save to one name leave two kept ${title}`, async (t) => {
    const { save, listKept, keptRevisions } = createSpool(t, recipients, fileName)
    await save(a[0], b[0], a[1], b[1], a[2], b[2])
    assert.deepEqual([keptRevisions(), listKept().length], ['3,4', fileCount])
  })
}

test('a file that release 0.9 kept stays', async (t) => {
  const { name, save } = createSpool(t)
  const kept = `${name}.kept-20270101T000000Z-0123abcd`
  writeFileSync(kept, a[0])
  await save(a[1], b[0])
  assert.deepEqual(readFileSync(kept), a[0])
})

test('a damaged file replaces no kept file', async (t) => {
  const { name, save, keptRevisions } = createSpool(t)
  await save(a[0], b[0])
  writeFileSync(name, Buffer.concat([a[2].subarray(0, -32), Buffer.alloc(32)]))
  await save(b[1])
  assert.equal(keptRevisions(), '2,4')
})

test('the record of another encrypted file of the same size replaces no kept file', async (t) => {
  const { name, save, listKept } = createSpool(t, [recipient])
  await save(a[0], b[0])
  const ofOtherCluster = readFileSync(name)
  const [kept = ''] = listKept()
  await save(a[2])
  // A save that is killed between its two writes leaves this state.
  writeFileSync(name, ofOtherCluster)
  await save(b[1])
  assert.ok(listKept().includes(kept))
})
