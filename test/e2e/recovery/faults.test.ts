/** A member must respond to bad input and machine faults with a clear error, and lose no data. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { chmod, mkdir, open, readdir, stat, writeFile } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { methods, StreamReader, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { FailingSync } from '../../support/preload/failing-sync.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const code = { InvalidArgument: 3, NotFound: 5, ResourceExhausted: 8, OutOfRange: 11, Unavailable: 14 }

/** Runs a member that is expected to fail at startup, and returns its exit code and output. */
async function runFailingStart(
  args: readonly string[],
  dataDir: string,
): Promise<{ code: number | null; text: string }> {
  const refused = KeelsonProcess.spawn({ dataDir, args })
  const { code } = await refused.ended()
  return { code, text: refused.transcript() }
}

test('invalid requests get the documented error, and the next request succeeds', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  using client = new TestClient(server.endpoint)
  const value = Buffer.from('x')
  for (let i = 0; i < 5; i++) await client.put('k', 'x')
  await client.call(methods.compact, { revision: 4 })
  const put = (key: string) => ({ request: { case: 'requestPut' as const, value: { key, value } } })
  const { range, txn, leaseRevoke } = methods
  const rows = [
    { wants: [code.InvalidArgument, 'etcdserver: key is not provided'], send: () => client.put('', 'x') },
    {
      wants: [code.InvalidArgument, 'etcdserver: too many operations in txn request'],
      send: () => client.call(txn, { success: Array.from({ length: 129 }, (_, i) => put(`t${i}`)) }),
    },
    {
      wants: [code.InvalidArgument, 'etcdserver: duplicate key given in txn request'],
      send: () => client.call(txn, { success: [put('a'), put('a')] }),
    },
    {
      wants: [code.InvalidArgument, 'etcdserver: request is too large'],
      send: () => client.put('big', Buffer.alloc(1_600_000)),
    },
    {
      wants: [code.ResourceExhausted, /grpc: received message larger than max \(\d+ vs\. 2097152\)/],
      send: () => client.put('bigger', Buffer.alloc(2_200_000)),
    },
    {
      wants: [code.OutOfRange, 'etcdserver: mvcc: required revision is a future revision'],
      send: () => client.get('k', 1_000),
    },
    {
      wants: [code.OutOfRange, 'etcdserver: mvcc: required revision has been compacted'],
      send: () => client.get('k', 2),
    },
    {
      wants: [code.NotFound, 'etcdserver: requested lease not found'],
      send: () => client.call(methods.put, { key: 'k', value, lease: 99n }),
    },
    {
      wants: [code.NotFound, 'etcdserver: requested lease not found'],
      send: () => client.call(leaseRevoke, { id: 12345n }),
    },
    {
      wants: [code.InvalidArgument, 'etcdserver: invalid sort option'],
      send: () => client.call(range, { key: 'k', sortOrder: 9 as never }),
    },
  ] as const
  for (const { wants, send } of rows) {
    const [wantCode, wantText] = wants
    await assert.rejects(send(), (error: { code: number; details: string }) => {
      assert.equal(error.code, wantCode, error.details)
      if (typeof wantText === 'string') assert.equal(error.details, wantText)
      else assert.match(error.details, wantText)
      return true
    })
    assert.equal((await client.get('k'))?.toString(), 'x')
  }
})

test('keys may contain any byte, and a value may be 1.5 MiB minus the request overhead', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  const large = randomBytes(1_572_864 - 100)
  const keys = Array.from({ length: 256 }, (_, byte) => `b/${String.fromCharCode(byte)}`)
  {
    await using server = await KeelsonProcess.start({ dataDir: data.path })
    using client = new TestClient(server.endpoint)
    for (const key of keys.toReversed()) await client.put(key, key)
    await client.put('large', large)
    assert.deepEqual(await server.stop(), { code: 0, signal: null })
  }
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  using client = new TestClient(server.endpoint)
  const { kvs } = await client.call(methods.range, { key: 'b/', rangeEnd: 'b0' })
  assert.deepEqual(
    kvs.map(({ key }) => key),
    keys,
    'in byte order, after a restart',
  )
  assert.deepEqual(await client.get('large'), large)
})

test('garbage bytes and truncated requests do not affect other clients', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  const [host = '', port = ''] = server.endpoint.split(':')
  const send = (bytes: Buffer): Promise<void> =>
    new Promise((resolve) => {
      const socket = connect(Number(port), host, () => socket.end(bytes))
      socket.on('error', () => resolve())
      socket.on('close', () => resolve())
      socket.resume()
    })
  const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
  await Promise.all([
    send(randomBytes(4_096)),
    send(Buffer.from('GET /health HT')),
    send(preface.subarray(0, 10)),
    send(Buffer.concat([preface, randomBytes(1_000)])),
    send(Buffer.concat([preface, Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]), Buffer.from([0, 0, 99, 1, 4, 0, 0, 0, 1])])),
    send(Buffer.alloc(0)),
  ])
  using client = new TestClient(server.endpoint)
  await client.put('still', 'here')
  assert.equal((await client.get('still'))?.toString(), 'here')
})

test("10,000 watches on one stream each receive their key's event", { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  using client = new TestClient(server.endpoint)
  const stream = client.stream(methods.watch)
  const reader = new StreamReader<WatchResponse>(stream)
  const count = 10_000
  for (let i = 0; i < count; i++) {
    stream.write({ requestUnion: { case: 'createRequest', value: { key: `w${i}` } } })
  }
  for (let i = 0; i < count; i++) assert.ok((await reader.next()).created)
  const picked = [0, 1, 4_999, 9_999]
  for (const i of picked) await client.put(`w${i}`, 'x')
  for (const i of picked) {
    const { watchId, events } = await reader.next()
    assert.equal(watchId, i)
    assert.equal(events[0]?.kv?.key, `w${i}`)
  }
  stream.cancel()
})

test('a port in use is reported in one line', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  const taken = createServer().listen(0, '127.0.0.1')
  await new Promise((resolve) => taken.once('listening', resolve))
  const address = taken.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  const refused = KeelsonProcess.spawn({ dataDir: data.path, port })
  assert.equal((await refused.ended()).code, 1)
  const problems = refused.lines.filter(({ level }) => !['info', 'warn'].includes(level))
  assert.deepEqual(
    problems.map(({ level, error, stacktrace }) => [level, error, stacktrace]),
    [
      [
        'fatal',
        `cannot listen on 127.0.0.1:${port}: address already in use: stop the process that listens there, or choose another address`,
        undefined,
      ],
    ],
  )
  taken.close()
})

test('an unusable data directory is reported with its path', { skip: fullFormOnly }, async (t) => {
  await using data = await temporaryDirectory()
  const file = join(data.path, 'file')
  await writeFile(file, 'not a directory')
  const refused = await runFailingStart([], file)
  assert.equal(refused.code, 1)
  assert.match(refused.text, /cannot access data directory/)
  // Root can write anywhere, so under root this part runs as an unprivileged user.
  const asNobody = process.getuid?.() === 0 ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : []
  const [command, ...rest] = [
    ...asNobody,
    process.execPath,
    '-e',
    `require('fs').readdirSync(${JSON.stringify(process.cwd())})`,
  ]
  const readable = spawnSync(command ?? '', rest, { encoding: 'utf8' })
  if (readable.status !== 0) return t.skip(`another user cannot run the program from here: ${readable.stderr}`)
  const locked = join(data.path, 'locked')
  await mkdir(locked)
  await chmod(data.path, 0o755)
  await chmod(locked, 0o500)
  const denied = KeelsonProcess.spawn({ dataDir: join(locked, 'data'), wrapper: asNobody })
  assert.equal((await denied.ended()).code, 1)
  assert.match(denied.transcript(), /cannot access data directory: .*EACCES/)
  assert.match(denied.transcript(), /locked belongs to uid \d+ and has mode 500, and this process runs as uid \d+/)
})

test('a second start on the same directory reports the pid of the first', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  const second = await runFailingStart([], data.path)
  assert.equal(second.code, 1)
  assert.match(second.text, new RegExp(`\\b${server.pid}\\b`))
  using client = new TestClient(server.endpoint)
  await client.put('first', 'still runs')
})

test('corruption in the middle of the WAL fails startup, with the file and offset', async () => {
  await using data = await temporaryDirectory()
  {
    await using server = await KeelsonProcess.start({ dataDir: data.path })
    using client = new TestClient(server.endpoint)
    for (let i = 0; i < 20; i++) await client.put(`k${i}`, 'x'.repeat(500))
    await server.kill()
  }
  const folder = join(data.path, 'member', 'wal')
  const [segment = ''] = (await readdir(folder)).sort()
  const file = await open(join(folder, segment), 'r+')
  const { bytesRead } = await file.read(Buffer.alloc(1), 0, 1, 4_000)
  assert.equal(bytesRead, 1)
  await file.write(Buffer.from([0xa5, 0x5a, 0xa5, 0x5a]), 0, 4, 4_000)
  await file.close()
  const before = (await stat(join(folder, segment))).size
  const refused = await runFailingStart([], data.path)
  assert.equal(refused.code, 1)
  assert.match(refused.text, new RegExp(segment))
  assert.match(refused.text, /damaged at byte \d+/)
  assert.match(refused.text, /keelsonctl member remove default.*--join.*keelsonctl snapshot restore/)
  assert.equal((await stat(join(folder, segment))).size, before, 'nothing was cut')
})

test('a missing WAL fails startup instead of starting a new log over existing state', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  {
    await using server = await KeelsonProcess.start({ dataDir: data.path })
    using client = new TestClient(server.endpoint)
    await client.put('k', 'x')
    await server.stop()
  }
  const refused = await runFailingStart([`--wal-dir=${join(data.path, 'elsewhere')}`], data.path)
  assert.equal(refused.code, 7)
  assert.match(refused.text, /the log is missing/)
})

test('on a full disk, writes fail with a clear error, reads continue and no acknowledged write is lost', {
  skip: fullFormOnly,
}, async (t) => {
  await using data = await temporaryDirectory()
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=160m', 'tmpfs', data.path], { encoding: 'utf8' })
  if (mounted.status !== 0) return t.skip(`a small file system cannot be mounted here: ${mounted.stderr}`)
  try {
    const written: string[] = []
    {
      await using server = await KeelsonProcess.start({ dataDir: join(data.path, 'd') })
      using client = new TestClient(server.endpoint)
      const value = randomBytes(1_000_000)
      let refused: { code: number; details: string } | undefined
      for (let i = 0; i < 400 && refused === undefined; i++) {
        try {
          await client.put(`k${i}`, value)
          written.push(`k${i}`)
        } catch (error) {
          refused = error as { code: number; details: string }
        }
      }
      assert.equal(refused?.code, code.Unavailable)
      assert.equal(refused.details, 'keelson: this member cannot write to its disk')
      await assert.rejects(client.put('again', 'x'), { details: 'keelson: this member cannot write to its disk' })
      const { count } = await client.call(methods.range, { key: 'k', rangeEnd: 'l', countOnly: true })
      // The outcome of the first failed write is unknown, because it may have been in flight.
      const more = count - written.length
      assert.ok(more === 0 || more === 1, `reads go on: ${written.length} were acknowledged, ${count} are there`)
      const { errors } = await client.call(methods.status, {})
      assert.ok(errors.includes('keelson: this member cannot write to its disk'))
      await server.kill()
    }
    const more = spawnSync('mount', ['-o', 'remount,size=1g', data.path], { encoding: 'utf8' })
    assert.equal(more.status, 0, more.stderr)
    await using server = await KeelsonProcess.start({ dataDir: join(data.path, 'd') })
    using client = new TestClient(server.endpoint)
    const { kvs } = await client.call(methods.range, { key: 'k', rangeEnd: 'l', keysOnly: true })
    const found = new Set(kvs.map(({ key }) => key))
    for (const key of written) assert.ok(found.has(key), `lost ${key}`)
    await client.put('again', 'x')
    await server.stop()
  } finally {
    spawnSync('umount', ['-l', data.path])
  }
})

test('one failed sync, even of the index checkpoint, rejects writes and keeps the WAL, and a restart recovers everything', async (t) => {
  const failing = FailingSync.prepare()
  if (typeof failing === 'string') return t.skip(failing)
  t.after(() => failing[Symbol.dispose]())
  await using data = await temporaryDirectory()
  let written = 0
  {
    // The log is truncated repeatedly. The index checkpoint is written once there are many keys.
    const args = ['--snapshot-count=100', '--snapshot-catchup-entries=50']
    await using server = await KeelsonProcess.start({ dataDir: data.path, args, env: failing.env })
    using client = new TestClient(server.endpoint)
    failing.failNext('*/kept.copy.unfinished')
    const value = Buffer.from('x')
    const putHundred = () => {
      const keys = Array.from({ length: 100 }, (_, i) => `k${written + i}`)
      const success = keys.map((key) => ({ request: { case: 'requestPut' as const, value: { key, value } } }))
      return client.call(methods.txn, { success })
    }
    const fill = async (): Promise<never> => {
      for (; written < 200_000; written += 100) await putHundred()
      assert.fail('no write was refused')
    }
    await assert.rejects(fill(), { details: 'keelson: this member cannot write to its disk' })
    await server.waitForLine(({ msg }) => msg === 'the disk accepts writes again; reopening the data directory')
    await eventually('the member serves again', () =>
      server.lines.filter(({ msg }) => msg === 'ready to serve client requests').at(1),
    )
    await server.stop()
  }
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  using client = new TestClient(server.endpoint)
  const { count } = await client.call(methods.range, { key: 'k', rangeEnd: 'l', countOnly: true })
  // As above, the outcome of the first failed write is unknown.
  assert.ok(count === written || count === written + 100, `${written} were acknowledged, ${count} are there`)
})

test('reopening after a disk failure does not repeat --force-new-cluster', { skip: fullFormOnly }, async (t) => {
  const failing = FailingSync.prepare()
  if (typeof failing === 'string') return t.skip(failing)
  t.after(() => failing[Symbol.dispose]())
  await using data = await temporaryDirectory()
  const args = ['--force-new-cluster', '--snapshot-count=10', '--snapshot-catchup-entries=5']
  await using server = await KeelsonProcess.start({ dataDir: data.path, args, env: failing.env })
  using client = new TestClient(server.endpoint)
  await client.call(methods.memberAdd, { peerUrls: [`unix://${data.path}/learner:0`], isLearner: true })
  failing.failNext('*/state/*')
  const fill = async (): Promise<void> => {
    for (let i = 0; i < 20_000; i++) await client.put('k', 'v')
  }
  await assert.rejects(fill(), { details: 'keelson: this member cannot write to its disk' })
  await eventually('the member serves again', () =>
    server.lines.filter(({ msg }) => msg === 'ready to serve client requests').at(1),
  )
  await server.stop()
  await using restarted = await KeelsonProcess.start({ dataDir: data.path })
  using reader = new TestClient(restarted.endpoint)
  assert.equal((await reader.call(methods.memberList, {})).members.length, 2)
})
