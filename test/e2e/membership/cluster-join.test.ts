/** `--join` with bad URLs, or with a member in a bad state. */

import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { test } from 'node:test'
import { MemberListResponse } from '../../../src/generated/etcdserverpb/cluster.ts'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { serve } from '../../support/peer/serve.ts'

const lone = { members: 1, args: ['--strict-reconfig-check=false'] }

test('a joining member skips a web server, a cluster that rejects it and an unresponsive peer', {
  skip: fullFormOnly,
}, async (t) => {
  await using cluster = await startCluster(lone)
  const urls = [
    await serve(t, (_, response) => response.end()),
    await serve(t, ({ url }, response) => {
      if (url?.includes('memberList')) response.end(MemberListResponse.encode({ header: { clusterId: 7n } }))
      else response.writeHead(503).end()
    }),
    await serve(t, (request) => request.resume()),
    // URLs are tried in sorted order.
    cluster.member(0).peerUrl.replace('127.0.0.1', 'localhost'),
  ]
  const joined = await cluster.newMember([`--join=${urls}`])
  await (await joined.start()).waitForLine(({ msg }) => msg === 'promoted to a voter')
  const { members } = await joined.client.call(methods.memberList, { linearizable: true })
  assert.equal(members.length, 2)
})

test('a member that lost its data exits with code 7, even with --join', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster()
  const [wiped] = await cluster.followers()
  assert.ok(wiped !== undefined)
  await wiped.kill()
  await rm(wiped.dataDir, { recursive: true })
  const { code } = await wiped.spawn([`--join=${(await cluster.leader()).peerUrl}`]).ended()
  assert.equal(code, 7)
})
