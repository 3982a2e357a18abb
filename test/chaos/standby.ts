/**
 * `npm run chaos -- standby [--minutes 30]`: a standby of three members follows three etcd members over a 60 ms,
 * 20 Mbit/s link. The link is cut three times. Then the source is lost under load, and the standby is promoted. It must
 * have every write up to the revision and the time that it reported as copied.
 */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Client } from '../../src/client/index.ts'
import { ReplicaPhase, type ReplicaStatus } from '../../src/generated/keelson/replica.ts'
import { EtcdCluster } from '../support/etcd-cluster.ts'
import { eventually } from '../support/eventually.ts'
import { LongLink } from '../support/long-link.ts'
import { replicaCalls, startReplica } from '../support/replica.ts'
import { SteadyWrites } from '../support/steady-writes.ts'

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '30' } } })
const durationMs = 60_000 * Number(values.minutes)
if (!(durationMs > 0)) throw new Error(`--minutes is above 0, not ${values.minutes}`)
const cuts = 3
/** A cut lasts a minute in a run of 30 minutes, and at least long enough for connections to time out. */
const cutMs = Math.min(durationMs / 6, Math.max(20_000, durationMs / 30))
const say = (line: string): void => void process.stdout.write(`${new Date().toISOString()} ${line}\n`)
const keyOf = (id: number): string => `write/${String(id).padStart(8, '0')}`
const valueFor = (id: number): string => `${id} `.padEnd(1024, 'v')
const connect = (endpoints: readonly string[]) =>
  new Client({ endpoints, dialTimeoutMs: 30_000, requestTimeoutMs: 30_000 })

await using etcd = await EtcdCluster.create()
await using link = await LongLink.start(
  etcd.members.map(({ clientPort }) => clientPort),
  { roundTripMs: 60, bytesPerSecond: 2_500_000 },
)
await etcd.start(link.urls)
await using source = new Client({ endpoints: etcd.urls })
await using standby = await startReplica(link.urls, { members: 3 })
await using client = connect(standby.endpoints)
const calls = replicaCalls(client)
await using writes = new SteadyWrites({
  writers: 2,
  gapMs: 100,
  async write(id) {
    const { revision } = (await source.kv.put(keyOf(id), valueFor(id))).header
    return { id, revision, acknowledgedMs: Date.now() }
  },
})

/** The highest revision that any status has shown as copied. */
let reportedRevision = 0
async function readStatus(): Promise<ReplicaStatus> {
  const status = await eventually('the standby reports its status', () => calls.status(), 60_000)
  assert.equal(status.phase, ReplicaPhase.FOLLOWING, status.stopReason)
  reportedRevision = Math.max(reportedRevision, status.revision)
  return status
}

async function observeUntil(untilMs: number): Promise<void> {
  for (; performance.now() < untilMs; await delay(1000)) await readStatus()
}

say(`the standby follows etcd for ${values.minutes} minutes`)
const startMs = performance.now()
for (let cut = 1; cut <= cuts; cut++) {
  await observeUntil(startMs + (cut * durationMs) / (cuts + 1) - cutMs / 2)
  const isSilent = cut % 2 === 0
  say(`cut ${cut}: ${isSilent ? 'no packet passes' : 'connections are reset'} for ${Math.round(cutMs / 1000)} s`)
  if (isSilent) link.hold()
  else link.cut()
  await observeUntil(performance.now() + cutMs)
  link.restore()
  const restoredMs = performance.now()
  const { revision } = (await source.kv.get('any')).header
  const { revision: copied } = await readStatus()
  while ((await readStatus()).revision < revision) {
    assert.ok(performance.now() - restoredMs < 300_000, `the standby has not reached revision ${revision} in 5 minutes`)
    await delay(100)
  }
  say(
    `cut ${cut}: caught up on ${revision - copied} revisions in ${((performance.now() - restoredMs) / 1000).toFixed(1)} s`,
  )
  // The standby must copy compactions too. This one removes only revisions that it has.
  await source.kv.compact(copied)
}
await observeUntil(startMs + durationMs)
const { hashes } = await calls.status({ verify: true })
assert.ok(hashes !== undefined && hashes.hash === hashes.remoteHash, 'the hashes differ')
say(`the hashes are equal at revision ${hashes.revision}; losing the source`)
link.cut()
await delay(1000)
await etcd.kill()
await writes.stop()
await readStatus()
const { promotedRevision, copiedTimeMs } = await calls.promote({ sourceLost: true })
say(`promoted at revision ${promotedRevision}, complete until ${new Date(copiedTimeMs).toISOString()}`)
assert.ok(promotedRevision >= reportedRevision, `a status had reported revision ${reportedRevision}`)

const acknowledged = writes.acknowledged.flat()
const promised = acknowledged.filter(
  (write) => write.revision <= promotedRevision || write.acknowledgedMs < copiedTimeMs,
)
assert.ok(promised.length > 0, 'no write was copied')
for (const endpoint of standby.endpoints) {
  await using member = connect([endpoint])
  const { kvs } = await member.kv.get('write/', { prefix: true })
  const stored = new Map(kvs.map((kv) => [kv.key.toString(), kv]))
  for (const { id, revision } of promised) {
    const kv = stored.get(keyOf(id))
    assert.deepEqual([kv?.modRevision, kv?.value.toString()], [revision, valueFor(id)], `${keyOf(id)} at ${endpoint}`)
  }
}
await client.kv.put('promoted', 'yes')
say(`all three members have the ${promised.length} writes that were reported as copied`)
say(`${acknowledged.length - promised.length} later writes were lost with the source`)
