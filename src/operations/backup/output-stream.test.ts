import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { constants, existsSync, lstatSync, symlinkSync, writeFileSync } from 'node:fs'
import { open, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { type TestContext, test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { findStreamTarget, openOutputStream, type StreamTarget } from './output-stream.ts'

/** Larger than the buffer of a pipe. */
const content = randomBytes(1 << 20)

function createPipe(t: TestContext): string {
  const path = join(testDirectory(t), 'pipe')
  execFileSync('mkfifo', [path])
  return path
}

function createLink(t: TestContext, target: string): string {
  const path = join(testDirectory(t), 'link')
  symlinkSync(target, path)
  return path
}

async function send(target: StreamTarget): Promise<void> {
  await using stream = await openOutputStream('the target', target)
  await stream.write(Readable.from([content]))
}

test('a dash, a pipe, a device, a descriptor and a link to one are streams', async (t) => {
  assert.equal(await findStreamTarget('-'), 1)
  assert.equal(await findStreamTarget(createLink(t, '/dev/stdout')), 1)
  for (const path of [createPipe(t), createLink(t, createPipe(t)), createLink(t, '/dev/null')])
    assert.equal(await findStreamTarget(path), path)
})

test('a file, a link to one, a new name and an object are not streams', async (t) => {
  const file = join(testDirectory(t), '-')
  writeFileSync(file, '')
  for (const name of [file, createLink(t, file), createLink(t, 'missing'), `${file}.new`, `${file}/x`, 's3://b/-'])
    assert.equal(await findStreamTarget(name), undefined, name)
})

test('a link to a descriptor is a stream even if the descriptor is an ordinary file', async (t) => {
  const path = join(testDirectory(t), 'backup.db')
  await using file = await open(path, 'w')
  assert.equal(await findStreamTarget(createLink(t, `/dev/fd/${file.fd}`)), file.fd)
  await send(file.fd)
  assert.ok(content.equals(await readFile(path)))
})

test('a named pipe receives every byte, and stays a pipe', async (t) => {
  const pipe = createPipe(t)
  const [received] = await Promise.all([readFile(pipe), send(pipe)])
  assert.ok(content.equals(received))
  assert.ok(lstatSync(pipe).isFIFO())
})

test('a full pipe in non-blocking mode delays the stream', async (t) => {
  const pipe = createPipe(t)
  const writer = await open(pipe, constants.O_RDWR | constants.O_NONBLOCK)
  await using reader = await open(pipe, 'r')
  const [received] = await Promise.all([reader.readFile(), send(writer.fd).finally(() => writer.close())])
  assert.ok(content.equals(received))
})

test('a reader that exits early fails the stream', async (t) => {
  const pipe = createPipe(t)
  await Promise.all([open(pipe, 'r').then((reader) => reader.close()), assert.rejects(send(pipe), { code: 'EPIPE' })])
})

test('a full device fails the stream', { skip: !existsSync('/dev/full') && 'this system has no /dev/full' }, () =>
  assert.rejects(send('/dev/full'), { code: 'ENOSPC' }),
)
