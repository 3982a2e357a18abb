import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { FakeServer } from '../../../../test/support/fakes/server.ts'
import { testDirectory } from '../../../../test/support/temporary-directory.ts'
import { MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import { Code } from '../../../rules/errors.ts'
import { program } from '../program.ts'
import { runProgram } from '../shared/program.ts'

const name = 's3://backups/x.db'
const refusals = [
  { words: ['s3://backups'], why: 's3://backups is not an object name: expected s3://BUCKET/KEY' },
  { words: ['s3://backups/folder/'], why: 's3://backups/folder/ is not an object name' },
  { words: [name, '--s3-endpoint=minio'], why: 'must be a URL such as https://minio.example:9000, got minio' },
  { words: [name, '--s3-endpoint=http://me:hidden@minio:9000'], why: 'must not contain credentials' },
  { words: [name, '--s3-addressing-style=host'], why: 'want auto, path, virtual' },
  { words: ['x.db', '--s3-region=eu-west-1'], why: '--s3-region is for names that begin with s3://, not for x.db' },
  { words: [name, '--keep=3'], why: '--keep needs {time} in the last part of the name' },
  { words: ['s3://backups/{time}/x.db', '--keep=3'], why: '--keep needs {time} in the last part of the name' },
  { words: ['-', '--keep=3'], why: 'apply to stored snapshots, but - is a stream' },
  { words: ['-', '--report-file=x.json'], why: 'apply to stored snapshots, but - is a stream' },
  { words: ['x.db', '--recipient='], why: '--recipient is empty' },
  { words: ['x.db', '--recipient=AGE-SECRET-KEY-1hidden'], why: '--recipient is a private key' },
  { words: ['{time}.db', '--keep=-1'], why: '--keep must not be negative, is -1' },
]

for (const { words, why } of refusals) {
  test(`snapshot save ${words.join(' ')}: rejected before any request is sent`, async () => {
    const streams = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() }
    assert.notEqual(await runProgram(program, ['snapshot', 'save', ...words], {}, streams), 0)
    const told = String(streams.stderr.read())
    assert.ok(told.includes(why), told)
    assert.ok(!told.includes('hidden'))
  })
}

for (const { code, details, advice } of [
  { code: Code.Unavailable, details: 'Connection dropped', advice: /the command again.*another member/ },
  { code: Code.DeadlineExceeded, details: 'context deadline exceeded', advice: /longer --command-timeout/ },
]) {
  test(`snapshot save explains a transfer that fails with "${details}", and keeps the earlier file`, async (t) => {
    const directory = testDirectory(t)
    const file = join(directory, 'x.db')
    await writeFile(file, 'earlier')
    await using server = await FakeServer.start({
      method: MaintenanceService.methods.snapshot,
      stream: (call) =>
        call.write({ blob: Buffer.alloc(64), remainingBytes: 64 }, () => call.emit('error', { code, details })),
    })
    const streams = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() }
    const words = ['snapshot', 'save', file, `--endpoints=${server.endpoint}`, '--command-timeout=60s']
    assert.notEqual(await runProgram(program, words, {}, streams), 0)
    const told = String(streams.stderr.read())
    assert.ok(
      told.includes(`save ${file}: the transfer from ${server.endpoint} failed: ${details}. No file was kept`),
      told,
    )
    assert.match(told, advice)
    assert.deepEqual(await readdir(directory), ['x.db'])
    assert.equal(await readFile(file, 'utf8'), 'earlier')
  })
}
