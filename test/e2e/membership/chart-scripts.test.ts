/** Runs the chart's scripts against real members. */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { chmod, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import type { TestCluster } from '../../support/cluster.ts'
import { startCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const folder = fileURLToPath(new URL('../../../helm/keelson/files', import.meta.url))
const keelsonctl = fileURLToPath(new URL('../../../dist/cli/keelsonctl.js', import.meta.url))

const data = await temporaryDirectory()
let cluster: TestCluster
let endpoint = ''

before(async () => {
  cluster = await startCluster()
  endpoint = `127.0.0.1:${cluster.members[0]?.clientPort}`
  // The image has keelsonctl on its PATH.
  const program = join(data.path, 'keelsonctl')
  await writeFile(program, `#!/bin/sh\nexec "${process.execPath}" "${keelsonctl}" "$@"\n`)
  await chmod(program, 0o755)
})

after(async () => {
  await cluster[Symbol.asyncDispose]()
  await data[Symbol.asyncDispose]()
})

interface Ran {
  readonly failed: boolean
  readonly stdout: string
  readonly stderr: string
}

function script(name: string, env: Readonly<Record<string, string>> = {}): Promise<Ran> {
  const path = `${data.path}:${process.env['PATH']}`
  const all = { ...minimalEnv, PATH: path, KEELSONCTL_ENDPOINTS: `http://${endpoint}`, ...env }
  return new Promise((resolve) => {
    execFile(process.execPath, [join(folder, name)], { env: all, timeout: 120_000 }, (error, stdout, stderr) => {
      resolve({ failed: error !== null, stdout, stderr })
    })
  })
}

test('smoke: all calls succeed and leave no data behind', { skip: fullFormOnly }, async () => {
  const ran = await script('smoke.mjs')
  assert.deepEqual(ran, {
    failed: false,
    stdout: 'put, get, watch, txn, lease and delete work, and each member reads linearizably\n',
    stderr: '',
  })
  const { stdout } = await runKeelsonctl([`--endpoints=${endpoint}`, 'get', '', '--prefix', '--keys-only'])
  assert.equal(stdout.trim(), '')
})

test('smoke: a failure is reported in one line', { skip: fullFormOnly }, async () => {
  const ran = await script('smoke.mjs', {
    KEELSONCTL_ENDPOINTS: 'http://127.0.0.1:1',
    KEELSONCTL_COMMAND_TIMEOUT: '1s',
  })
  assert.equal(ran.failed, true)
  assert.match(ran.stderr, /^keelsonctl put [^\n]*\n$/)
})

test('cluster: checks that there is one member per pod, all in one cluster', async () => {
  const ran = await script('cluster.mjs', {})
  assert.match(ran.stdout, /^3 voters of one cluster with the same data: /, ran.stderr)
  const fewer = await script('cluster.mjs', { KEELSON_PEERS_HOST: '127.0.0.1' })
  assert.match(fewer.stderr, /^1 pods, and 3 members: /)
})

test('cluster: fails while the cluster has a learner', { skip: fullFormOnly }, async () => {
  const where = `--endpoints=${endpoint}`
  const added = await runKeelsonctl([where, 'member', 'add', 'late', '--learner', '--peer-urls=http://127.0.0.1:1'])
  assert.equal(added.status, 0, added.stderr)
  const ran = await script('cluster.mjs')
  assert.equal(ran.failed, true)
  assert.match(ran.stderr, /^still learning: /)
  const id = /Member +([0-9a-f]+) added/.exec(added.stdout)?.[1] ?? ''
  const removed = await runKeelsonctl([where, 'member', 'remove', id])
  assert.equal(removed.status, 0, removed.stderr)
})
