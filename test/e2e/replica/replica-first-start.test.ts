/** First starts of a replica's members that go wrong. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { startCluster } from '../../support/cluster.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { LongLink } from '../../support/long-link.ts'
import { startReplica } from '../../support/replica.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

/** Follows a source that is down, and returns the log. */
async function failToFollow(dataDir: string, args: readonly string[] = []): Promise<string> {
  const [port] = await freePorts(1)
  await using keelson = KeelsonProcess.spawn({ dataDir, args: [`--follow=https://127.0.0.1:${port}`, ...args] })
  assert.equal((await keelson.ended()).code, 1)
  return keelson.transcript()
}

test('a first start deletes the download of an interrupted start before it contacts the source', {
  skip: fullFormOnly,
}, async (t) => {
  const dataDir = testDirectory(t)
  const leftover = join(dataDir, 'member', 'downloads', 'keelson-snapshot-old')
  await mkdir(leftover, { recursive: true })
  await writeFile(join(leftover, 'snapshot'), 'partial')
  assert.match(await failToFollow(dataDir), /cannot follow/)
  assert.equal(existsSync(leftover), false)
})

test('the error for a missing or invalid TLS file names its flag', { skip: fullFormOnly }, async (t) => {
  const dataDir = testDirectory(t)
  const file = join(testDirectory(t), 'client.pem')
  assert.match(
    await failToFollow(dataDir, [`--follow-cacert=${file}`]),
    /--follow-cacert .*client\.pem cannot be read: ENOENT/,
  )
  await writeFile(file, 'not PEM')
  const log = await failToFollow(dataDir, [`--follow-cert=${file}`, `--follow-key=${file}`])
  assert.match(log, /--follow-cert .*client\.pem holds something else/)
})

test('a first start waits for a source that does not respond, with a growing timeout, and can be stopped', {
  skip: fullFormOnly,
}, async (t) => {
  await using source = await startCluster({ members: 1 })
  await using link = await LongLink.start([source.member(0).clientPort])
  link.hold()
  const args = [`--follow=${link.urls}`]
  await using stopped = KeelsonProcess.spawn({ dataDir: testDirectory(t), args })
  await using keelson = KeelsonProcess.spawn({ dataDir: testDirectory(t), args })
  const retrying = 'cannot reach the source; retrying'
  await stopped.waitForLine(({ msg }) => msg === retrying)
  assert.equal((await stopped.stop()).code, 0)
  await keelson.waitForLine(({ msg, error }) => msg === retrying && String(error).includes('within 4000 ms'))
  link.restore()
  await keelson.waitForLine(({ msg }) => msg === "bootstrapping a new cluster from its source's snapshot")
})

test('a joined member logs why it cannot connect to the source', { skip: fullFormOnly }, async (t) => {
  await using source = await startCluster({ members: 1 })
  await using replica = await startReplica(source.endpoints.map((endpoint) => endpoint.replace(/^(?!http)/, 'http://')))
  const missing = join(testDirectory(t), 'ca.crt')
  const member = await replica.newMember([`--join=${replica.member(0).peerUrl}`, `--follow-cacert=${missing}`])
  const running = await member.start()
  await running.waitForLine(({ msg }) => msg === 'promoted to a voter')
  await using client = new Client({ endpoints: replica.endpoints.slice(1) })
  await assert.rejects(client.put('k', 'v'))
  const warning = await running.waitForLine(({ msg }) => msg === 'this member cannot connect to the remote cluster')
  assert.match(String(warning['error']), /--follow-cacert/)
})
