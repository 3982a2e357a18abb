import assert from 'node:assert/strict'
import { readdirSync, readFileSync, symlinkSync } from 'node:fs'
import nodeModule from 'node:module'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { builtProgram, KeelsonProcess } from '../../support/keelson-process.ts'
import { commandOutput } from '../../support/run-command.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const skip = process.platform !== 'linux' && 'needs Linux'

// An IPC channel prevents the restart.
for (const told of [false, true]) {
  test(`a server started as etcd has that name and its flags, ${told ? 'without' : 'after'} a restart`, {
    skip,
  }, async () => {
    await using directory = await temporaryDirectory()
    const program = join(directory.path, 'etcd')
    symlinkSync(builtProgram, program)
    await using server = await KeelsonProcess.start({
      program,
      told,
      sizesV8Pool: true,
      dataDir: `${program}.data`,
      args: ['--name=last'],
    })
    assert.equal(readFileSync(`/proc/${server.pid}/comm`, 'utf8'), 'etcd\n')
    const separator = told || !('execve' in process) ? ' ' : '\0'
    const words = readFileSync(`/proc/${server.pid}/cmdline`, 'utf8').replace(/\0+$/, '').split(separator)
    assert.deepEqual([words[0], words.at(-1)], [program, '--name=last'])
  })
}

test("etcdctl and etcdutl print etcd's version lines", async () => {
  await using directory = await temporaryDirectory()
  symlinkSync(keelsonctlProgram, join(directory.path, 'etcdctl'))
  const env = { ...process.env, PATH: `${directory.path}:${process.env['PATH']}` }
  const etcdutl = fileURLToPath(new URL('../../../deploy/etcdutl', import.meta.url))
  assert.match(
    await commandOutput('etcdctl', ['version'], { env }),
    /^etcdctl version: 3\.7\.\d+\nAPI version: 3\.7\n$/,
  )
  assert.match(
    await commandOutput('sh', [etcdutl, 'version'], { env }),
    /^etcdutl version: 3\.7\.\d+\nAPI version: 3\.7\n$/,
  )
})

test('keelsonctl fills a compile cache if Node.js has one', async () => {
  await using directory = await temporaryDirectory()
  await commandOutput(process.execPath, [keelsonctlProgram, 'version'], { env: { TMPDIR: directory.path } })
  const entries = readdirSync(directory.path, { recursive: true, withFileTypes: true })
  assert.equal(
    entries.some((entry) => entry.isFile()),
    'enableCompileCache' in nodeModule,
  )
})

test('the bundles use platform/io/node-http.ts instead of importing node:http', () => {
  const chunks = join(builtProgram, '../../chunks')
  const importers = readdirSync(chunks).filter((name) =>
    /^import .*"node:http"|^\} from "node:http"/m.test(readFileSync(join(chunks, name), 'utf8')),
  )
  assert.deepEqual(importers, [])
})
