/** `revert --from-snapshot`. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { TestServer } from '../../../src/testing/index.ts'
import { program } from '../../../src/tools/keelsonctl/program.ts'
import { runProgram } from '../../../src/tools/keelsonctl/shared/program.ts'
import { flipBit } from '../../support/flip-bit.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

/** Returns stdout and stderr. */
async function run({ endpoints }: { readonly endpoints: readonly string[] }, ...words: string[]): Promise<string> {
  const output = new PassThrough()
  const flags = [`--endpoints=${endpoints}`, '--dial-timeout=60s', '--command-timeout=60s']
  await runProgram(program, [...words, ...flags], {}, { stdin: new PassThrough(), stdout: output, stderr: output })
  return text(output.end())
}

test('one prefix returns from an encrypted snapshot after a compaction', async (t) => {
  await using server = await TestServer.start()
  const directory = testDirectory(t)
  const file = join(directory, 'a.db.age')
  const keyFile = join(directory, 'key')
  const key = await generateX25519Identity()
  writeFileSync(keyFile, key)
  for (const name of ['/app/a', '/app/b', '/app/gone', '/other']) await run(server, 'put', name, 'old')
  await run(server, 'del', '/app/gone')
  await run(server, 'compaction', '3')
  await run(server, 'snapshot', 'save', file, `--recipient=${await identityToRecipient(key)}`)
  await run(server, 'del', '/app/a')
  for (const name of ['/app/b', '/app/c', '/other']) await run(server, 'put', name, 'new')
  await run(server, 'compaction', '10')
  const revert = ['revert', '/app/', `--from-snapshot=${file}`, `--identity=${keyFile}`]
  const unchanged = '/app/b new /app/c new /other new'

  for (const [flags, output, keys] of [
    [['--dry-run'], /Dry run: 3 to change/, unchanged],
    [['--to-revision=2'], /holds the revisions 3 to 6/, unchanged],
    [['--to-revision=7'], /holds the revisions 3 to 6/, unchanged],
    [['--from-snapshot='], /is empty/, unchanged],
    [['--only-deleted'], /1 changed/, `/app/a old ${unchanged}`],
    [[], /2 changed.*\n.*revision 6 in/, '/app/a old /app/b old /other new'],
    [[], /0 changed/, '/app/a old /app/b old /other new'],
    [['--to-revision=5'], /1 changed/, '/app/a old /app/b old /app/gone old /other new'],
  ] as const) {
    assert.match(await run(server, ...revert, ...flags), output)
    assert.equal((await run(server, 'get', '/', '--prefix')).trim().replaceAll('\n', ' '), keys)
  }
  assert.match(await run(server, 'revert', '/app/', '--to-revision=10', '--only-deleted'), /needs --from-snapshot/)

  await using other = await TestServer.start()
  assert.match(await run(other, ...revert), /add --other-cluster/)
  assert.match(await run(other, ...revert, '--other-cluster'), /2 changed/)
  await flipBit(file, 9000)
  assert.match(await run(server, ...revert), /^Error: cannot read .*damaged/)
})

test('the snapshot of another cluster with the same member IDs is rejected', { skip: fullFormOnly }, async (t) => {
  await using first = await KeelsonProcess.start({ dataDir: testDirectory(t) })
  await using second = await KeelsonProcess.start({ dataDir: testDirectory(t) })
  const own = { endpoints: [first.endpoint] }
  const twin = { endpoints: [second.endpoint] }
  assert.equal(await run(own, 'member', 'list'), await run(twin, 'member', 'list'))
  const file = join(testDirectory(t), 'a.db')
  await run(own, 'put', '/app/a', 'old')
  await run(own, 'snapshot', 'save', file)
  assert.match(await run(own, 'revert', '/app/', `--from-snapshot=${file}`), /0 changed/)
  assert.match(await run(twin, 'revert', '/app/', `--from-snapshot=${file}`), /add --other-cluster/)
})
