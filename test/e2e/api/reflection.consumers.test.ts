/** Lists, describes and calls services with grpcurl, using only server reflection. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { installations } from '../../support/external-programs.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const program = process.env['GRPCURL'] ?? installations.grpcurl.programOrName('grpcurl')

function grpcurl(...args: string[]): string {
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8', timeout: 30_000 })
  assert.equal(status, 0, stderr)
  return stdout
}

for (const host of ['native', 'grpc-js']) {
  test(`${host}: grpcurl lists the services, describes all of them, and calls one`, async (t) => {
    const { error } = spawnSync(program, ['--version'])
    if (error !== undefined) return t.skip(`no grpcurl (${error.message}): run \`npm run tools -- consumers\``)
    await using data = await temporaryDirectory()
    await using server = await KeelsonProcess.start({ dataDir: data.path, args: [`--grpc-host=${host}`] })
    const plain = ['-plaintext', '-max-time', '20']
    const listed = grpcurl(...plain, server.endpoint, 'list')
    assert.match(listed, /^etcdserverpb\.KV$/m)
    assert.match(grpcurl(...plain, server.endpoint, 'describe'), /rpc Put \( \.etcdserverpb\.PutRequest \)/)
    const value = Buffer.from('v').toString('base64')
    const put = ['-d', JSON.stringify({ key: 'YQ==', value }), server.endpoint, 'etcdserverpb.KV/Put']
    assert.match(grpcurl(...plain, ...put), /"revision": "2"/)
    const range = ['-d', '{"key":"YQ=="}', server.endpoint, 'etcdserverpb.KV/Range']
    assert.match(grpcurl(...plain, ...range), new RegExp(`"value": "${value}"`))
  })
}
