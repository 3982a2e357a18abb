import assert from 'node:assert/strict'
import { after, beforeEach, test } from 'node:test'
import { fillArchive } from '../../../test/support/aged-archive.ts'
import { MemoryBucket, respondWithError } from '../../../test/support/memory-bucket.ts'
import { TestServer } from '../../testing/index.ts'
import { openSnapshotStore } from '../backup/open-store.ts'
import { defaultStoreFlags } from '../backup/snapshot-store.ts'
import { nameSnapshot } from '../retention/catalog.ts'
import { searchTarget } from './find-backup.ts'
import { moveBackups } from './set-aside.ts'

const server = await TestServer.start()
const bucket = await MemoryBucket.start()
after(() => Promise.all([server.stop(), bucket[Symbol.asyncDispose]()]))
for (const name of Object.keys(process.env)) if (/^(AWS|S3)_/.test(name)) delete process.env[name]
const environment = Object.assign(process.env, bucket.environment)
const store = await openSnapshotStore('s3://backups/any', defaultStoreFlags, environment)
const nowhere = { snapshots: '', archive: '', identityFiles: [], environment }

beforeEach(() => {
  bucket.intercept = () => undefined
})

test('a move that runs out of space leaves the store as it was', async () => {
  const archive = await fillArchive(bucket, 'full/k-archive', server.client(), { days: 1, segments: 3 })
  const options = { ...nowhere, archive }
  const before = await store.list('s3://backups/full/')
  bucket.intercept = ({ method, url }, response) =>
    method === 'PUT' && url?.includes('-base-') && respondWithError(response, 403, 'QuotaExceeded')
  await assert.rejects(moveBackups(options, (await searchTarget(options)).backups, 0).next(), /QuotaExceeded/)
  assert.deepEqual(await store.list('s3://backups/full/'), before)
})

test('a listed backup that cannot be read is reported, and stays', async () => {
  const key = nameSnapshot('unreadable/k-{time}.db', 0)
  bucket.put(key, Buffer.alloc(100))
  const options = { ...nowhere, snapshots: 's3://backups/unreadable/k-{time}.db' }
  await assert.rejects(moveBackups(options, [{ name: `s3://backups/${key}`, toMs: 0 }], 0).next(), /cannot be read/)
  assert.ok(bucket.has(key))
})
