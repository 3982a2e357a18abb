/** Shortages of file descriptors, disk space and log readers, and what happens when they are over. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { closeSync, constants, mkdirSync, openSync, readSync, rmSync, statfsSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { methods, TestClient } from '../../support/client.ts'
import { TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const linuxOnly = { skip: process.platform !== 'linux' && 'needs Linux' }

/** Mounts a small file system and returns a function that fills it except for `leftBytes`. Undefined if the test was skipped. */
function smallVolume(t: TestContext, path: string) {
  mkdirSync(path, { recursive: true })
  const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=400m', 'tmpfs', path], { encoding: 'utf8' })
  if (mounted.status !== 0) return void t.skip(`a small file system cannot be mounted here: ${mounted.stderr}`)
  const filler = join(path, 'filler')
  return {
    fill(leftBytes: number) {
      const { bavail, bsize } = statfsSync(path)
      // The member may take some of the space meanwhile; then this write ends with ENOSPC, which is as good.
      spawnSync('sh', ['-c', 'head -c "$0" /dev/zero >"$1"', String(bavail * bsize - leftBytes), filler])
    },
    free: () => rmSync(filler),
    [Symbol.dispose]: () => void spawnSync('umount', ['-l', path]),
  }
}

test('leaked client connections leave descriptors for storage and probes', {
  skip: fullFormOnly || linuxOnly.skip,
}, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({
    dataDir: data.path,
    wrapper: ['sh', '-c', 'ulimit -n 256 && exec "$@"', '-'],
    args: ['--listen-metrics-urls=http://127.0.0.1:0'],
  })
  const metrics = (await server.waitForLine(({ msg }) => msg === 'now serving metrics'))['bound']
  using client = new TestClient(server.endpoint)
  await client.put('before', 'the leak')
  const leaked = Array.from({ length: 300 }, () => {
    const socket = connect(Number(server.endpoint.split(':')[1]), '127.0.0.1')
    socket.on('error', () => socket.destroy()).write('GET /version HTTP/1.1\r\nHost: a\r\n\r\n')
    return socket.resume()
  })
  await server.waitForLine(({ msg }) => msg === 'rejected a connection: too many open connections')
  // Enough for a new log segment and new RocksDB files.
  const value = randomBytes(1_000_000)
  for (let i = 0; i < 70; i++) await client.put('k', value)
  const page = await (await fetch(`http://${metrics}/metrics`)).text()
  assert.match(page, /^keelson_connections_rejected_total\{kind="client"\} [1-9]/m)
  for (const socket of leaked) socket.destroy()
  using later = new TestClient(server.endpoint)
  await eventually('a new client is served', () => later.put('after', 'the leak'))
})

for (const output of ['stdout', 'a named pipe']) {
  test(`a stalled reader of the log on ${output} does not block the member`, {
    skip: (output !== 'stdout' && fullFormOnly) || linuxOnly.skip,
  }, async (t) => {
    await using data = await temporaryDirectory()
    const pipe = join(data.path, 'pipe')
    assert.equal(spawnSync('mkfifo', [pipe]).status, 0)
    const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK)
    t.after(() => closeSync(reader))
    await using server = await KeelsonProcess.start({
      dataDir: join(data.path, 'data'),
      wrapper: ['sh', '-c', 'exec "$@" >"$0"', pipe],
      args: [`--log-outputs=stderr,${output === 'stdout' ? 'stdout' : pipe}`],
    })
    using client = new TestClient(server.endpoint)
    // Each new role is logged; together the lines exceed the pipe's buffer.
    for (let i = 0; i < 30; i++)
      await client.call(AuthService.methods.roleAdd, { name: `role-${i}-`.padEnd(5_000, 'x') })
    let text = ''
    await eventually('the reader gets the lines that were held back', () => {
      const buffer = Buffer.alloc(1 << 16)
      text += buffer.toString('latin1', 0, readSync(reader, buffer))
      return text.includes('role-29-') || undefined
    })
  })
}

test('a single member reports a full disk in its probes and writes again once there is space', async (t) => {
  await using data = await temporaryDirectory()
  using volume = smallVolume(t, data.path)
  if (volume === undefined) return
  const [port = 0] = await freePorts(1)
  const options = { dataDir: join(data.path, 'data'), port }
  await using server = await KeelsonProcess.start(options)
  using client = new TestClient(server.endpoint)
  const probes = () =>
    Promise.all(
      ['health', 'readyz', 'livez'].map(async (path) => (await fetch(`http://${server.endpoint}/${path}`)).status),
    )
  volume.fill(0)
  let written = 0
  let isOver = false
  const write = async (): Promise<void> => {
    for (; written < 300; written++) await client.put(`k${written}`, randomBytes(500_000))
  }
  await assert.rejects(write(), { details: 'keelson: this member cannot write to its disk' })
  assert.deepEqual(await probes(), [503, 503, 200])

  volume.free()
  // If RocksDB is stuck, the process exits instead of reopening, and this is its supervisor.
  const restarted = server.exited.then(() => (isOver ? undefined : KeelsonProcess.start(options)))
  t.after(async () => (await restarted)?.kill())
  await eventually('writes resume', () => client.put('again', 'x')).finally(() => (isOver = true))
  assert.deepEqual(await probes(), [200, 200, 200])
  const { count } = await client.call(methods.range, { key: 'k', rangeEnd: 'l', countOnly: true })
  assert.ok(count >= written, `${written} writes were acknowledged, ${count} are there`)
})

test('a follower without space for a snapshot reports it, and catches up or exits', {
  skip: fullFormOnly,
}, async (t) => {
  const args = ['--snapshot-count=20', '--snapshot-catchup-entries=5', '--unsafe-no-fsync', '--election-timeout=3000']
  await using cluster = await TestCluster.create({ args })
  const follower = cluster.member(2)
  using volume = smallVolume(t, follower.dataDir)
  if (volume === undefined) return
  await cluster.startAll()
  await follower.stop()
  const leader = await cluster.leader()
  for (let i = 0; i < 120; i++) await eventually('a put', () => leader.client.put(`k${i}`, randomBytes(500_000)))
  volume.fill(20_000_000)
  const back = follower.spawn()
  await back.waitForLine((line) => line.level !== 'info' && /cannot write|no space/i.test(JSON.stringify(line)))
  volume.free()
  const outcome = await Promise.race([
    back.exited.then(() => 'exited'),
    back.waitForLine(({ msg }) => msg === 'ready to serve client requests').then(String, () => 'exited'),
  ])
  if (outcome === 'exited') {
    assert.notEqual((await follower.ended()).code, 0)
    await follower.start()
  }
  await cluster.assertConsistent()
})
