import assert from 'node:assert/strict'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { devNull } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '../../../test/support/temporary-directory.ts'
import { openLineOutput } from './line-output.ts'

async function readAll(directory: string): Promise<Record<string, string>> {
  const names = await readdir(directory)
  return Object.fromEntries(
    await Promise.all(names.map(async (name) => [name, await readFile(join(directory, name), 'utf8')])),
  )
}

test('a file is rotated between lines, and the oldest file is discarded', async () => {
  await using directory = await temporaryDirectory()
  const output = openLineOutput(join(directory.path, 'log'), { maxBytes: 8, maxFiles: 2 })
  await output.write(Buffer.from('one\ntwo\nsix\n'))
  await output.write(Buffer.from('ten\nlonger than a file\nend\n'))
  assert.deepEqual(await readAll(directory.path), {
    log: 'end\n',
    'log.1': 'longer than a file\n',
    'log.2': 'six\nten\n',
  })
})

test('a line that a crash left incomplete is closed, and a deleted file is created again', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'log')
  await writeFile(path, 'one\ntw')
  const output = openLineOutput(path, { maxBytes: 100, maxFiles: 1 })
  await output.write(Buffer.from('six\n'))
  assert.equal(await readFile(path, 'utf8'), 'one\ntw\nsix\n')
  await rm(path)
  await output.write(Buffer.from('ten\n'))
  assert.equal(await readFile(path, 'utf8'), 'ten\n')
})

test('a retry after a failed rotation neither repeats nor loses a line', async () => {
  await using directory = await temporaryDirectory()
  const path = join(directory.path, 'log')
  const output = openLineOutput(path, { maxBytes: 8, maxFiles: 1 })
  const lines = Buffer.from('one\ntwo\nsix\n')
  await mkdir(`${path}.1`)
  await assert.rejects(output.write(lines))
  await rm(`${path}.1`, { recursive: true })
  await output.write(lines)
  assert.deepEqual(await readAll(directory.path), { log: 'six\n', 'log.1': 'one\ntwo\n' })
})

test('a device can be closed twice', async () => {
  const output = openLineOutput(devNull, { maxBytes: 8, maxFiles: 2 })
  output.close()
  output.close()
  await assert.rejects(output.write(Buffer.from('late\n')), /the output is closed/)
})
