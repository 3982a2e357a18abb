import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedDisk } from '../../../test/support/simulated/disk.ts'
import { v2Record, walOf } from '../../../test/support/starts/etcd-data-dir.ts'
import { crc32c } from '../../base/crc32c.ts'
import { RaftSnapshot, SnapFile, type V2RequestInit } from '../../generated/keelson/etcd_files.ts'
import { findV2Keys } from './v2-keys.ts'

async function find(records: Parameters<typeof walOf>[0], snapFiles: readonly Buffer[] = []): Promise<string[]> {
  const disk = new SimulatedDisk(1)
  const files = disk.start()
  await files.makeDirectory('/snap')
  disk.poke('/log.wal', walOf(records))
  for (const [i, bytes] of snapFiles.entries()) disk.poke(`/snap/${i}.snap`, bytes)
  return findV2Keys(files, '/snap', ['/log.wal'])
}

function snapFile(index: number, names: readonly string[]): Buffer {
  const node = (Path: string, children?: readonly object[]) => ({
    Path,
    Value: '',
    ExpireTime: '0001-01-01T00:00:00Z',
    Children: children === undefined ? null : { ...children },
  })
  const keys = [node('/1/empty', []), ...names.map((name) => node(`/1/${name}`))]
  const Root = node('/', [node('/0', [node('/0/version')]), node('/1', keys)])
  const data = RaftSnapshot.encode({ data: Buffer.from(JSON.stringify({ Root })), metadata: { index } })
  return SnapFile.encode({ crc: crc32c(data), data })
}

type Request = readonly [path: string, request?: V2RequestInit]
const x = Buffer.from('x')
const y = Buffer.from('y')
const second = 1_000_000_000n
const put: Request = ['/1/d/a', { val: x }]
const expiring: Request = ['/1/d/a', { expiration: 5n * second }]
const remove = (path: string, request: V2RequestInit = {}): Request => [path, { method: 'DELETE', ...request }]
const sync = (seconds: bigint): Request => ['', { method: 'SYNC', time: seconds * second }]

// biome-ignore format: a table
const logs: readonly [string, readonly Request[], readonly string[]][] = [
  ["etcd's members, version and v2 users", [['/0/members/1/attributes'], ['/0/version'], ['/2/users/root']], []],
  ['a put', [put], ['/d/a']],
  ['a key in a queue', [['/1/q', { method: 'POST' }]], ['/q/(key added at log index 1)']],
  ['a read', [['/1/a', { method: 'QGET' }]], []],
  ['an empty directory', [['/1/d', { dir: true }]], []],
  ['a creation', [['/1/a', { prevExist: [0] }]], ['/a']],
  ['updates of a missing key', [['/1/a', { prevExist: [1] }], ['/1/b', { prevValue: x }]], []],
  ['a deletion', [put, remove('/1/d/a')], []],
  ['a recursive deletion', [put, ['/1/da'], remove('/1/d', { recursive: true })], ['/da']],
  ['deletions that etcd rejects', [put, remove('/1/d', { dir: true }), remove('/1', { recursive: true })], ['/d/a']],
  ['a deletion whose comparison holds', [put, remove('/1/d/a', { prevValue: x })], []],
  ['a deletion whose comparison fails', [put, remove('/1/d/a', { prevValue: y })], ['/d/a']],
  ['a deletion that compares an index', [put, remove('/1/d/a', { prevIndex: 9n })], ['/d/a']],
  ['a deletion after a swap that may have failed', [put, ['/1/d/a', { val: y, prevIndex: 9n }], remove('/1/d/a', { prevValue: y })], ['/d/a']],
  ['an expired key', [expiring, sync(5n)], []],
  ['a refreshed key', [expiring, ['/1/d/a', { refresh: true, expiration: 9n * second }], sync(5n)], ['/d/a']],
]
for (const [name, requests, expected] of logs) {
  test(`a log with ${name} leaves ${expected.join(', ') || 'no v2 key'}`, async () => {
    assert.deepEqual(await find(requests.map(([path, request], i) => v2Record(i + 1, path, request))), expected)
  })
}

test('a deletion that a new leader has overwritten does not count', async () => {
  assert.deepEqual(await find([v2Record(1, '/1/a'), v2Record(2, ...remove('/1/a')), v2Record(2, '/0/version')]), ['/a'])
})

test('the newest intact .snap file replaces the entries up to its index', async () => {
  const log = [v2Record(2, '/1/old'), v2Record(3, ...remove('/1/a')), v2Record(4, '/1/new')]
  const snapFiles = [snapFile(1, ['older']), snapFile(2, ['a', 'b']), snapFile(4, []).subarray(0, 30)]
  assert.deepEqual(await find(log, snapFiles), ['/b', '/new'])
  assert.deepEqual(await find(log, [snapFile(4, [])]), [])
})
