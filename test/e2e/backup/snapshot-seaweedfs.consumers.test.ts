/** Encrypted snapshots, retention and an archive's listings in the buckets of a real S3 server. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutBucketPolicyCommand,
  PutObjectLockConfigurationCommand,
} from '@aws-sdk/client-s3'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Archive, segmentName } from '../../../src/operations/archive/archive.ts'
import { Inventory } from '../../../src/operations/archive/inventory.ts'
import { defaultStoreFlags } from '../../../src/operations/backup/snapshot-store.ts'
import { TestClient } from '../../support/client.ts'
import { installations } from '../../support/external-programs.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { SeaweedFs } from '../../support/seaweedfs.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

test('encrypted snapshots work with SeaweedFS', installations.seaweedfs.testOptions, async (t) => {
  const folder = testDirectory(t)
  await using s3 = await SeaweedFs.start({ directory: join(folder, 's3') })
  await using member = await KeelsonProcess.start({ dataDir: join(folder, 'data') })
  using client = new TestClient(member.endpoint)
  await client.put('seed', '1')
  const identity = await generateX25519Identity()
  await writeFile(join(folder, 'key'), identity)
  const recipient = `--recipient=${await identityToRecipient(identity)}`
  const old = '20250101T000000Z.db.age'

  async function snapshot(...words: string[]) {
    const env = { ...s3.environment, HOME: folder, KEELSONCTL_ENDPOINTS: member.endpoint }
    const result = await runKeelsonctl(['snapshot', ...words], { env, cwd: folder })
    assert.equal(result.status, 0, result.stderr)
    return result
  }
  /** Saves an old snapshot and a new one that supersedes it. */
  async function saveTwice(Bucket: string) {
    await snapshot('save', `s3://${Bucket}/${old}`, recipient)
    const result = await snapshot('save', `s3://${Bucket}/{time}.db.age`, '--keep=1', recipient)
    const { Contents = [] } = await s3.client.send(new ListObjectsV2Command({ Bucket }))
    return { ...result, keys: Contents.map(({ Key }) => Key) }
  }

  await t.test('a policy that denies deletion causes a warning', async () => {
    await s3.createBucket('denying')
    const Statement = [
      { Effect: 'Deny', Principal: '*', Action: 's3:DeleteObject', Resource: 'arn:aws:s3:::denying/*' },
    ]
    await s3.client.send(
      new PutBucketPolicyCommand({ Bucket: 'denying', Policy: JSON.stringify({ Version: '2012-10-17', Statement }) }),
    )
    const { stderr, keys } = await saveTwice('denying')
    assert.match(stderr, /^Warning: could not delete s3:\/\/denying\/2025\S+: S3 returned AccessDenied.*\n$/)
    assert.equal(keys.length, 6)
  })

  await t.test('under Object Lock, the backup succeeds, and the locked version stays', async () => {
    const Bucket = 'locked'
    await s3.createBucket(Bucket, { objectLock: true })
    const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } } as const
    await s3.client.send(
      new PutObjectLockConfigurationCommand({
        Bucket,
        ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled', Rule },
      }),
    )
    const { stdout, stderr, keys } = await saveTwice(Bucket)
    const { Versions = [], DeleteMarkers = [] } = await s3.client.send(new ListObjectVersionsCommand({ Bucket }))
    assert.ok(Versions.some(({ Key }) => Key === old))
    assert.ok(
      DeleteMarkers.some(({ Key }) => Key === old),
      stdout + stderr,
    )
    assert.equal(keys.length, 3)
  })

  await t.test('a multipart snapshot replaces the old one, and is restored', async () => {
    await s3.createBucket('backups')
    for (let i = 0; i < 34; i++) await client.put(`k/${i}`, randomBytes(1 << 20))
    const { keys } = await saveTwice('backups')
    assert.notEqual(keys[0], old)
    assert.deepEqual(keys, [keys[0], `${keys[0]}.fingerprint`, `${keys[0]}.origin`])
    await snapshot('restore', `s3://backups/${keys[0]}`, '--identity=key', '--data-dir=restored')
    await using restored = await KeelsonProcess.start({ dataDir: join(folder, 'restored') })
    using other = new TestClient(restored.endpoint)
    assert.deepEqual(await other.get('k/33'), await client.get('k/33'))
  })
})

test(
  "SeaweedFS lists an archive's generations beyond one page, and rejects a wrong key",
  installations.seaweedfs.testOptions,
  async (t) => {
    await using s3 = await SeaweedFs.start({ directory: join(testDirectory(t), 's3') })
    await s3.createBucket('archives')
    Object.assign(process.env, s3.environment, { AWS_ACCESS_KEY_ID: 'retired' })
    const archive = await Archive.open('s3://archives/my-shop/k-archive', defaultStoreFlags, process.env)
    await assert.rejects(archive.exists('any'), /the credentials were rejected/)
    Object.assign(process.env, s3.environment)
    const segments = Array.from({ length: 1100 }, (_, number) => segmentName(1, number))
    const base = '00000001-base-ab.snap'
    for (const name of [...segments, base, segmentName(2, 0), segmentName(3, 0), `branch-1/${segmentName(4, 0)}`])
      await archive.create(name, Buffer.of(1))
    const inventory = await Inventory.take(archive)
    assert.deepEqual(inventory.ids, [1, 2, 3])
    assert.deepEqual(await inventory.listOtherNames(1), [base])
    assert.equal((await inventory.listFiles(1)).sizes?.length, segments.length)
    assert.deepEqual(await archive.listEntries('branch-'), ['branch-1'])
    assert.deepEqual(
      (await archive.list()).generations.map(({ id }) => id),
      [1, 2, 3],
    )
  },
)
