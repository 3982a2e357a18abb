/** What an archive in S3 costs as it ages, and how it survives a rotation of its credentials. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, beforeEach, test } from 'node:test'
import { type ArchiveAge, dayMs, fillArchive } from '../../../test/support/aged-archive.ts'
import { fingerprintArchive, fingerprintCluster, startArchiver } from '../../../test/support/archive.ts'
import { eventually } from '../../../test/support/eventually.ts'
import { fullFormOnly } from '../../../test/support/full-form.ts'
import { MemoryBucket, respondWithError } from '../../../test/support/memory-bucket.ts'
import { runKeelsonctl } from '../../../test/support/run-keelsonctl.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { silentLogger } from '../../platform/telemetry/log.ts'
import { TestServer } from '../../testing/index.ts'
import { defaultStoreFlags } from '../backup/snapshot-store.ts'
import { findLatestBackup, searchTarget } from '../latest/find-backup.ts'
import { forecastArchive } from '../latest/forecast.ts'
import { Archive, deletionMarkerName, segmentName } from './archive.ts'
import { prefetchFilesMax } from './prefetch.ts'
import { findOwnBranch } from './resume.ts'
import { applyRetention, type Retention } from './retention.ts'
import { readWriter } from './source.ts'
import { Upkeep } from './upkeep.ts'
import { verifyArchive } from './verify.ts'

const server = await TestServer.start()
const bucket = await MemoryBucket.start()
after(() => Promise.all([server.stop(), bucket[Symbol.asyncDispose]()]))
const client = server.client()
await client.put('key', 'value')
const { signal } = new AbortController()
const cluster = await readWriter(client, signal)

beforeEach(() => {
  for (const name of Object.keys(process.env)) if (/^(AWS|S3)_/.test(name)) delete process.env[name]
  Object.assign(process.env, bucket.environment)
  bucket.intercept = () => undefined
})

/** The prefixes ascend, because the bucket adds keys fastest at its end. */
let archives = 100
async function createArchive(age: ArchiveAge): Promise<Archive> {
  const location = await fillArchive(bucket, `archive-${++archives}`, client, age)
  Object.assign(bucket, { requests: [], connections: 0 })
  return Archive.open(location, defaultStoreFlags, process.env)
}

const readers: Record<string, (archive: Archive) => Promise<void>> = {
  restore: async (archive) => assert.deepEqual(await fingerprintArchive(archive, {}), await fingerprintCluster(client)),
  verification: async (archive) => assert.deepEqual((await verifyArchive(archive)).damage, []),
}
for (const [name, read] of Object.entries(readers)) {
  test(`a ${name} requests each segment once, in parallel, and reuses its connections`, async () => {
    const segments = 100
    const archive = await createArchive({ days: 1, segments })
    const isWindowFull = () => bucket.requests.some((each) => each.endsWith(segmentName(1, prefetchFilesMax)))
    bucket.intercept = ({ url }) =>
      url?.includes(segmentName(1, 1)) && eventually('later segments are requested', () => isWindowFull() || undefined)
    await read(archive)
    assert.ok(bucket.requests.length < segments + 15, `${bucket.requests.length} requests`)
    assert.ok(bucket.connections < prefetchFilesMax + 5, `${bucket.connections} connections`)
  })
}

for (const validation of ['WHEN_REQUIRED', 'WHEN_SUPPORTED']) {
  test(`a segment whose download is cut off is read again, with checksums ${validation}`, async () => {
    process.env['AWS_RESPONSE_CHECKSUM_VALIDATION'] = validation
    const archive = await createArchive({ days: 1, segments: 3 })
    bucket.intercept = ({ url, headers, socket }, response) => {
      if (!url?.includes('.seg') || headers.range !== undefined) return
      response
        .writeHead(200, { 'content-length': 99, 'x-amz-checksum-crc32': 'AAAAAA==' })
        .write('k', () => socket.end())
    }
    assert.deepEqual((await verifyArchive(archive)).damage, [])
  })
}

async function requireFlatCost(countRequests: (days: number) => Promise<number>): Promise<void> {
  const young = await countRequests(7)
  const old = await countRequests(90)
  assert.ok(old <= 2 * young, `${young} requests with 7 days, and ${old} with 90`)
}

const hollow = { segments: 200, newestSegments: 2, isHollow: true }

test('an archiver finds its place in 90 days as cheaply as in 7', () =>
  requireFlatCost(async (days) => {
    const { newest } = await findOwnBranch(await createArchive({ days, ...hollow }), cluster, {})
    assert.equal(newest?.generation.id, days)
    return bucket.requests.length
  }))

test('the newest state is replayed from 90 days as cheaply as from 7', () =>
  requireFlatCost(async (days) => {
    await fingerprintArchive(await createArchive({ days, ...hollow }), {})
    return bucket.requests.length
  }))

async function countLastRound(archive: Archive, retention: Retention, rounds: number): Promise<number> {
  const options = { archive, retention, verifyIntervalMs: 0, logger: silentLogger, takeOverRestored: true }
  const upkeep = new Upkeep(options, () => ({ archive, cluster }), signal)
  for (let round = 0; round < rounds; round++) {
    bucket.requests = []
    await upkeep.deleteExpired(Date.now())
  }
  assert.equal(upkeep.failures, 0)
  return bucket.requests.length
}

const retentions: Record<string, readonly [retention: (days: number) => Retention, expired: number]> = {
  'no limit': [() => ({}), 0],
  'a count': [(days) => ({ generations: days }), 0],
  'a duration': [(days) => ({ ms: (days - 1.5) * dayMs }), 0],
  'a count that is exceeded': [(days) => ({ generations: days - 1 }), 1],
  'a duration that is exceeded': [(days) => ({ ms: (days - 2.5) * dayMs }), 1],
}
for (const [name, [retention, expired]] of Object.entries(retentions)) {
  test(
    `a round of retention costs at most twice as much in 90 days as in 7: ${name}`,
    { skip: expired > 0 && fullFormOnly },
    () =>
      requireFlatCost(async (days) => {
        const requests = await countLastRound(await createArchive({ days, ...hollow }), retention(days), 1)
        assert.equal(bucket.requests.filter((each) => /^DELETE .*seg$/.test(each)).length, expired * hollow.segments)
        return requests
      }),
  )
}

test("a replaced cluster's generations are not read again in each round", () =>
  requireFlatCost(async (days) => {
    const fields = (generation: number) => (generation < days - 2 ? { clusterId: 'other' } : {})
    const archive = await createArchive({ days, segments: 2, fields })
    const requests = await countLastRound(archive, { ms: 1.5 * dayMs }, 2)
    assert.equal((await archive.list()).generations.length, days)
    return requests
  }))

const listings: Record<string, MemoryBucket['intercept']> = {
  supports: () => undefined,
  rejects: (_, response) => respondWithError(response, 501, 'NotImplemented'),
  'stops early with': (request) =>
    request.url?.includes('delimiter=-') &&
    Object.assign(request, { url: request.url.replace(/prefix=[^&]*/, '$&00000001') }),
  ignores: (request) => Object.assign(request, { url: request.url?.replace(/delimiter|start-after/g, 'unknown') }),
}
for (const [behavior, respond] of Object.entries(listings)) {
  test(`retention deletes only its own leftovers if the service ${behavior} a delimiter`, async () => {
    const archive = await createArchive({ days: 4, segments: 2 })
    const leftovers = [deletionMarkerName(1), '00000004-base-ab.snap', '00000004-requested']
    const others = ['00000002-notes', '00000005-base-ab.snap', `branch-1/${segmentName(1, 0)}`]
    for (const name of [...leftovers, ...others]) await archive.write(name, Buffer.of(1))
    bucket.intercept = (request, response) => request.url?.includes('delimiter=') && respond(request, response)
    assert.deepEqual(await applyRetention(archive, { generations: 2 }, Date.now()), [1, 2])
    assert.deepEqual(await applyRetention(archive, { generations: 2 }, Date.now()), [])
    for (const name of [...leftovers, ...others]) assert.equal(await archive.exists(name), others.includes(name), name)
    assert.deepEqual((await verifyArchive(archive)).damage, [])
    assert.equal((await findOwnBranch(archive, cluster, {})).nextId, 5)
  })
}

const sources = [
  {
    name: 'a key in the credentials file',
    rejection: [403, 'InvalidAccessKeyId'],
    store(directory: string, secret: string): void {
      const path = join(directory, 'credentials')
      Object.assign(process.env, { AWS_ACCESS_KEY_ID: '', AWS_SHARED_CREDENTIALS_FILE: path })
      writeFileSync(path, `[default]\naws_access_key_id=${secret}\naws_secret_access_key=secret\n`)
    },
  },
  {
    name: 'a token in a mounted Secret',
    rejection: [400, 'ExpiredToken'],
    store(directory: string, secret: string): void {
      process.env['S3_CREDENTIALS_DIR'] = directory
      const files = { AWS_ACCESS_KEY_ID: 'key', AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: `${secret}\n` }
      for (const [name, content] of Object.entries(files)) writeFileSync(join(directory, name), content)
    },
  },
] as const
for (const { name, rejection, store } of sources) {
  test(`an archiver reports a rejection, and continues without a gap after the rotation of ${name}`, async (t) => {
    const directory = testDirectory(t)
    let accepted = 'FIRST'
    store(directory, accepted)
    bucket.intercept = ({ rawHeaders }, response) =>
      rawHeaders.join().includes(accepted) || respondWithError(response, rejection[0], rejection[1])
    const archive = await createArchive({ days: 0, segments: 0 })
    await using running = startArchiver(archive, server.endpoints)
    const { archiver } = running
    await running.catchUp()
    accepted = 'SECOND'
    const { revision } = (await client.kv.put('key', name)).header
    await running.until('a request fails', () => archiver.lastFailure !== undefined)
    assert.match(archiver.lastFailure?.message ?? '', new RegExp(`credentials were rejected.*${rejection[1]}`))
    store(directory, accepted)
    await running.until('the put is archived', () => archiver.revision === revision)
    assert.deepEqual([archiver.totals.gaps, archiver.totals.baseSnapshots], [0, 1])
  })
}

test("a mounted Secret without a key leaves the choice to AWS's sources", async (t) => {
  process.env['S3_CREDENTIALS_DIR'] = testDirectory(t)
  assert.ok(await (await createArchive({ days: 1, segments: 1 })).exists(segmentName(1, 0)))
})

test('a malformed key file is named, and is read again after its correction', async (t) => {
  const directory = testDirectory(t)
  process.env['S3_CREDENTIALS_DIR'] = join(directory, 'typo')
  const archive = await createArchive({ days: 1, segments: 1 })
  bucket.intercept = ({ headers }, response) =>
    headers.authorization?.includes('=NEW/') || respondWithError(response, 403, 'InvalidAccessKeyId')
  await assert.rejects(archive.list(), /typo, which does not exist/)
  process.env['S3_CREDENTIALS_DIR'] = directory
  writeFileSync(join(directory, 'AWS_SECRET_ACCESS_KEY'), 'secret')
  writeFileSync(join(directory, 'AWS_ACCESS_KEY_ID'), '# comment\nNEW\n')
  await assert.rejects(archive.list(), /AWS_ACCESS_KEY_ID: it has several lines/)
  writeFileSync(join(directory, 'AWS_ACCESS_KEY_ID'), '\ufeffNEW\r\n', 'utf16le')
  assert.ok(await archive.exists(segmentName(1, 0)))
})

test('an unavailable store is not reported as damage', { skip: fullFormOnly }, async () => {
  const { location } = await createArchive({ days: 1, segments: 3 })
  bucket.intercept = ({ url }, response) =>
    url?.includes(segmentName(1, 2)) && respondWithError(response, 400, 'ExpiredToken')
  for (const command of ['list', 'verify']) {
    const { stdout, stderr } = await runKeelsonctl(['archive', command, location], { env: bucket.environment })
    assert.match(stderr, /the store is unavailable/)
    assert.doesNotMatch(stdout + stderr, /damaged|intact/)
  }
})

test('the flags that are offered for a damaged end work', { skip: fullFormOnly }, async (t) => {
  const archive = await createArchive({ days: 1, segments: 3 })
  await archive.write(segmentName(1, 2), Buffer.from('torn'))
  for (const [command, argument] of [
    ['restore', join(testDirectory(t), 'a.db')],
    ['diff', `--from=${(await verifyArchive(archive)).extents[0]?.first.revision}`],
  ] as const) {
    const run = (flags: string[]) =>
      runKeelsonctl(['archive', command, archive.location, argument, ...flags], { env: bucket.environment })
    const [, offered = ''] = /Keep it.*The choices are (.*?) for /.exec((await run([])).stderr) ?? []
    const { status, stderr } = await run(offered.split(' '))
    assert.equal(status, 0, stderr)
  }
  const target = await searchTarget({
    snapshots: '',
    archive: archive.location,
    identityFiles: [],
    environment: process.env,
  })
  const [, time = ''] =
    /restore\.toTime=(\S+)/.exec(await findLatestBackup(target, silentLogger).then(String, String)) ?? []
  assert.deepEqual(await fingerprintArchive(archive, { timeMs: Date.parse(time) }), await fingerprintCluster(client))
})

test('a forecast does not read every generation', async () => {
  const { location } = await createArchive({ days: 90, segments: 2 })
  assert.equal(await forecastArchive(location, { environment: process.env }), undefined)
  assert.ok(bucket.requests.length < 20, `${bucket.requests.length} requests`)
})
