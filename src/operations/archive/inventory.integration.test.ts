/** Retention sees only a part of an archive, and remembers headers. Neither may cost a backup. */
import assert from 'node:assert/strict'
import { after, beforeEach, test } from 'node:test'
import { type ArchiveAge, fillArchive } from '../../../test/support/aged-archive.ts'
import { MemoryBucket, respondWithError } from '../../../test/support/memory-bucket.ts'
import { TestServer } from '../../testing/index.ts'
import { defaultStoreFlags } from '../backup/snapshot-store.ts'
import { Archive, baseRequestName, segmentName } from './archive.ts'
import { Inventories } from './inventory.ts'
import { applyRetention } from './retention.ts'
import { readWriter } from './source.ts'
import { verifyArchive } from './verify.ts'

const server = await TestServer.start()
const bucket = await MemoryBucket.start()
after(() => Promise.all([server.stop(), bucket[Symbol.asyncDispose]()]))
for (const name of Object.keys(process.env)) if (/^(AWS|S3)_/.test(name)) delete process.env[name]
Object.assign(process.env, bucket.environment)

beforeEach(() => {
  bucket.intercept = () => undefined
})

async function createArchive(prefix: string, age: ArchiveAge): Promise<Archive> {
  return Archive.open(await fillArchive(bucket, prefix, server.client(), age), defaultStoreFlags, process.env)
}

test('a generation that was replaced between two rounds keeps its base', async (t) => {
  const archive = await createArchive('replaced', { days: 1, segments: 2 })
  const inventories = new Inventories()
  const runRound = () => applyRetention(archive, { ms: 1 }, 0, t.signal, inventories)
  await runRound()
  await createArchive('replaced', { days: 1, segments: 2 })
  await archive.write(baseRequestName(1), Buffer.of(1))
  await runRound()
  assert.deepEqual((await verifyArchive(archive)).damage, [])
})

test('an abandoned history stays if the store fails to return the record of that', async (t) => {
  const fields = (generation: number) => (generation === 3 ? { history: 3, abandoned: [1] } : { history: 1 })
  const archive = await createArchive('abandoned', { days: 3, segments: 2, fields })
  const retention = { generations: 1, owner: { cluster: await readWriter(server.client(), t.signal) } }
  assert.deepEqual(await applyRetention(archive, retention, 0), [])
  bucket.intercept = ({ url }, response) =>
    url?.includes(segmentName(3, 0)) && respondWithError(response, 400, 'ExpiredToken')
  assert.deepEqual(await applyRetention(archive, retention, 0), [])
})
