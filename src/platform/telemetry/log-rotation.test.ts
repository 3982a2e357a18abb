import assert from 'node:assert/strict'
import { chmodSync, chownSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { gunzipSync } from 'node:zlib'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { chooseBackupPath, cleanUpBackups } from './log-backups.ts'
import { createRotatingLogger } from './log-rotation.ts'

const nowMs = Date.parse('2026-03-10T09:14:55.120Z')
/** A file has room for two short lines. */
const rotation = { maxBytes: 200, maxAgeDays: 100, maxBackups: 100, localTime: false, compress: false }
const backupOfDay = (day: number): string => `a-2026-03-0${day}T00-00-00.000.log`

function openLogger(t: TestContext, path: string) {
  const logger = createRotatingLogger({ level: 'info', format: 'json', outputs: [path], wallMs: () => nowMs }, rotation)
  t.after(() => logger.close())
  return logger
}

function readMessages(path: string): string[] {
  return readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).msg)
}

test('rotations within one millisecond keep every line, and the mode of the file', (t) => {
  const directory = join(testDirectory(t), 'new')
  const path = join(directory, 'a.log')
  const logger = openLogger(t, path)
  chmodSync(path, 0o700)
  for (const message of 'abcde') logger.info(message)
  assert.deepEqual(
    Object.fromEntries(readdirSync(directory).map((name) => [name, readMessages(join(directory, name))])),
    {
      'a-2026-03-10T09-14-55.120.log': ['a', 'b'],
      'a-2026-03-10T09-14-55.121.log': ['c', 'd'],
      'a.log': ['e'],
    },
  )
  assert.equal(statSync(path).mode & 0o777, 0o700)
  rmSync(directory, { recursive: true })
  for (const message of 'fg') logger.info(message)
  assert.deepEqual(readMessages(path), ['g'])
})

test('the new file and the compressed backup keep the owner, the group and a mode that the umask forbids', async (t) => {
  const directory = testDirectory(t)
  const path = join(directory, 'a.log')
  const readPermissions = (name: string): number[] => {
    const { uid, gid, mode } = statSync(join(directory, name))
    return [uid, gid, mode]
  }
  const logger = openLogger(t, path)
  chmodSync(path, 0o666)
  if (process.getuid?.() === 0) chownSync(path, 3, 4)
  const expected = readPermissions('a.log')
  for (const message of 'abc') logger.info(message)
  await cleanUpBackups(path, { ...rotation, compress: true }, nowMs)
  assert.deepEqual(readdirSync(directory).map(readPermissions), [expected, expected])
})

test('a file that cannot be renamed loses no line, and gets one warning', async (t) => {
  // The name is too long once the time is added.
  const path = join(testDirectory(t), 'a'.repeat(250))
  const logger = openLogger(t, path)
  for (const message of 'abcd') logger.info(message)
  await nextIteration()
  assert.deepEqual(readMessages(path), [...'abcd', 'cannot rotate the log file'])
})

for (const limit of [{ maxBackups: 2 }, { maxAgeDays: 3 }]) {
  test(`${JSON.stringify(limit)} deletes only old backups, and an interrupted compression is repeated`, async (t) => {
    const directory = testDirectory(t)
    const others = ['a.log', 'a.log.1', 'a-audit.log', `${backupOfDay(1)}.saved`, backupOfDay(1).replace('a', 'b')]
    const kept = [`${backupOfDay(8)}.gz`, `${backupOfDay(9)}.gz`]
    for (const name of [...others, ...kept, `${backupOfDay(6)}.gz`, backupOfDay(7), backupOfDay(9)])
      writeFileSync(join(directory, name), 'lines')
    await cleanUpBackups(join(directory, 'a.log'), { ...rotation, ...limit, compress: true }, nowMs)
    assert.deepEqual(readdirSync(directory).sort(), [...others, ...kept].sort())
    assert.equal(String(gunzipSync(readFileSync(join(directory, `${backupOfDay(9)}.gz`)))), 'lines')
  })
}

test('a backup can be named in local time', (t) => {
  t.mock.method(Date.prototype, 'getTimezoneOffset', () => -120)
  assert.equal(chooseBackupPath('a.log', { ...rotation, localTime: true }, nowMs), 'a-2026-03-10T11-14-55.120.log')
})
