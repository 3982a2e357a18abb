/**
 * Sends values far above the default `--max-request-bytes` along every path: replication to a member with a lower
 * limit, a snapshot for a new member, backup and restore, JSON, and a restart.
 */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { test } from 'node:test'
import { methods, TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const MiB = 1024 * 1024
/** `sent` exceeds one snapshot chunk. `replicated` exceeds the largest frame that earlier members accepted. */
const rows = [
  { engine: 'memory', sizes: { sent: 17 * MiB, replicated: 65 * MiB } },
  { engine: 'rocksdb', sizes: { sent: 17 * MiB, replicated: 18 * MiB } },
] as const
type Name = 'sent' | 'replicated'
// Large values are slow on a busy machine, and request timeouts derive from the election timeout.
const patient = '--election-timeout=40000'

const digest = (bytes: Buffer | undefined): string =>
  createHash('sha256')
    .update(bytes ?? '')
    .digest('hex')

/** Returns a digest of the member's local value. */
async function local(client: TestClient, key: string): Promise<string> {
  const { kvs } = await client.call(methods.range, { key, serializable: true }, { deadlineMs: 60_000 })
  return digest(kvs[0]?.value)
}

for (const { engine, sizes } of rows) {
  const value = (name: Name): Buffer => Buffer.alloc(sizes[name], `the value ${name} `)
  const putValue = (client: TestClient, name: Name) =>
    client.call(methods.put, { key: name, value: value(name) }, { deadlineMs: 90_000 })

  test(`${engine}: a value of many MiB works everywhere that a small one does`, async () => {
    const largest = `--max-request-bytes=${100 * MiB}`
    await using cluster = await startCluster({ members: 1, args: [`--storage-engine=${engine}`, patient] })
    const first = cluster.member(0)
    await first.stop()
    await first.start([largest])
    await putValue(first.client, 'sent')

    const newcomer = await cluster.newMember()
    await first.client.call(methods.memberAdd, { peerUrls: [newcomer.peerUrl], isLearner: true })
    const members = [first, newcomer].map(({ name, peerUrl }) => `${name}=${peerUrl}`)
    newcomer.args = [...newcomer.args, `--initial-cluster=${members.join()}`, '--initial-cluster-state=existing']
    await newcomer.start()
    assert.equal(await local(newcomer.client, 'sent'), digest(value('sent')))

    await putValue(first.client, 'replicated')
    await eventually('the new member has the larger value', async () => {
      return (await local(newcomer.client, 'replicated')) === digest(value('replicated')) || undefined
    })

    await first.kill()
    await first.start([largest])
    const answer = await fetch(`http://${first.endpoint}/v3/kv/range`, {
      method: 'POST',
      body: JSON.stringify({ key: Buffer.from('replicated').toString('base64') }),
    })
    const { kvs } = (await answer.json()) as { kvs: { value: string }[] }
    assert.equal(digest(Buffer.from(kvs[0]?.value ?? '', 'base64')), digest(value('replicated')))

    await using folder = await temporaryDirectory()
    const file = join(folder.path, 'state.snap')
    const dataDir = join(folder.path, 'restored')
    for (const args of [
      ['snapshot', 'save', file, '--endpoints', first.endpoint],
      ['snapshot', 'restore', file, '--data-dir', dataDir, '--storage-engine', engine],
    ]) {
      const { status, stderr } = await runKeelsonctl(args)
      assert.equal(status, 0, stderr)
    }
    await using restored = await KeelsonProcess.start({ dataDir, args: [`--storage-engine=${engine}`] })
    using reader = new TestClient(restored.endpoint)
    for (const name of ['sent', 'replicated'] as const) assert.equal(await local(reader, name), digest(value(name)))
  })
}

test('lists of cached values that are scattered over the cache return every value intact', async () => {
  await using cluster = await startCluster({ members: 1 })
  using client = new TestClient(cluster.endpoints[0] as string)
  const count = 2000
  const valueFor = (i: number) => Buffer.alloc(3000 + i, `value ${i} `)
  // The order of the writes differs from the order of the keys.
  const shuffled = Array.from({ length: count }, (_, i) => (i * 769) % count)
  await Promise.all(shuffled.map((i) => client.call(methods.put, { key: `k${10_000 + i}`, value: valueFor(i) })))
  const lists = await Promise.all([1, 2, 3].map(() => client.call(methods.range, { key: 'k', rangeEnd: 'l' })))
  for (const { kvs } of lists) assert.equal(kvs.filter(({ value }, i) => valueFor(i).equals(value)).length, count)
})
