import assert from 'node:assert/strict'
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { hashScript, readCodeCache, writeCodeCache } from './code-cache.ts'

const uid = process.geteuid?.() ?? 0
const hash = hashScript('1 + 1')
const cache = { data: Buffer.from('bytecode'), workloads: ['get 0'] }

function writeExample(t: TestContext): string {
  const path = join(testDirectory(t), 'script.cache')
  writeCodeCache(path, hash, cache)
  assert.deepEqual(readCodeCache(path, hash, uid), cache)
  return path
}

test('a cache is not read for another script of the same length', (t) => {
  assert.equal(readCodeCache(writeExample(t), hashScript('1 + 2'), uid), undefined)
})

test('a cache is not read if any byte is damaged, or if it is truncated anywhere', (t) => {
  const path = writeExample(t)
  const file = readFileSync(path)
  for (const [at, byte] of file.entries()) {
    for (const damaged of [file.with(at, byte ^ 1), file.subarray(0, at)]) {
      writeFileSync(path, damaged)
      assert.equal(readCodeCache(path, hash, uid), undefined, `byte ${at}`)
    }
  }
})

const changes: Record<string, (path: string) => void> = {
  'it is missing': (path) => rmSync(path),
  'its group can write to it': (path) => chmodSync(path, 0o664),
  'others can replace it': (path) => chmodSync(dirname(path), 0o777),
  'it is a link': (path) => {
    renameSync(path, `${path}.moved`)
    symlinkSync(`${path}.moved`, path)
  },
}

for (const [name, change] of Object.entries(changes)) {
  test(`a cache is not read if ${name}`, (t) => {
    const path = writeExample(t)
    change(path)
    assert.equal(readCodeCache(path, hash, uid), undefined)
  })
}

test("a cache is read by another user only if it is root's", (t) => {
  assert.deepEqual(readCodeCache(writeExample(t), hash, uid + 1), uid === 0 ? cache : undefined)
})

test('a failed write leaves no file behind', (t) => {
  const directory = testDirectory(t)
  mkdirSync(join(directory, 'occupied'))
  assert.throws(() => writeCodeCache(join(directory, 'occupied'), hash, cache), { syscall: 'rename' })
  assert.deepEqual(readdirSync(directory), ['occupied'])
})
