/**
 * Invalid UTF-8 at every input of the built programs must be rejected with an error that names the input, never
 * silently converted.
 */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

/** Uses a shell to produce the bytes, because Node can only pass UTF-8 arguments. */
function shell(script: string, env: Readonly<Record<string, string>> = {}, input: string | Buffer = '') {
  const programs = Object.fromEntries(
    ['keelson', 'keelsonctl', 'keelson-controller'].map((name) => [
      name.replace('-', '_'),
      `${process.execPath} ${join(dirname(keelsonctlProgram), `${name}.js`)}`,
    ]),
  )
  const { status, stderr, stdout } = spawnSync('sh', ['-c', script], {
    env: { ...minimalEnv, ...programs, ...env },
    input,
    encoding: 'utf8',
  })
  return { status, stderr, stdout }
}

test('every program rejects Latin-1 arguments and environment variables', {
  skip: process.platform !== 'linux',
}, () => {
  const rows = [
    { script: '$keelsonctl user add "$(printf "J\\366rg")"', says: /argument 3, "J.rg", is not UTF-8/, code: 128 },
    {
      script: 'ETCDCTL_USER="$(printf "J\\366rg:x")" $keelsonctl get k',
      says: /the value of ETCDCTL_USER is not/,
      code: 128,
    },
    { script: '$keelson --data-dir "$(printf "d\\344ten")"', says: /argument 2, "d.ten", is not UTF-8/, code: 1 },
    { script: 'ETCD_NAME="$(printf "\\344")" $keelson', says: /the value of ETCD_NAME is not UTF-8/, code: 1 },
    { script: '$keelson_controller "$(printf "\\344")"', says: /argument 1, "." *, is not UTF-8/, code: 2 },
  ]
  for (const { script, says, code } of rows) {
    const { status, stderr } = shell(script)
    assert.match(stderr, says)
    assert.equal(status, code, script)
  }
})

test('a password or transaction on stdin is rejected unless it is UTF-8', { skip: fullFormOnly }, async () => {
  await using folder = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: folder.path })
  const env = {
    KEELSONCTL_ENDPOINTS: server.endpoint,
    KEELSONCTL_DIAL_TIMEOUT: '60s',
    KEELSONCTL_COMMAND_TIMEOUT: '60s',
  }
  const add = '$keelsonctl user add ann --interactive=false'
  assert.match(shell(add, env, Buffer.from('grün\n', 'latin1')).stderr, /line 1 is not UTF-8/)
  assert.equal(shell('$keelsonctl user list', env).stdout, '')
  assert.equal(shell(add, env, '\ufeffgrün\r\n').status, 0)
  const txn = '\nput k "grün"\n\n\n'
  assert.match(shell('$keelsonctl txn', env, Buffer.from(txn, 'latin1')).stderr, /line 2 is not UTF-8/)
  assert.match(shell('$keelsonctl txn', env, Buffer.from(`\ufeff${txn}`, 'utf16le')).stderr, /line 1 is not UTF-8/)
  assert.equal(shell('$keelsonctl txn', env, txn).status, 0)
  assert.equal(shell('$keelsonctl get k --print-value-only', env).stdout, 'grün\n')
})
