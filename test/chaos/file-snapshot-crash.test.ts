/**
 * Crashes the sender or the receiver of a snapshot of files just before a disk modification, while the sender's RocksDB
 * flushes and merges. By default only one crash point is tested; `ENDS=1000` tests all of them.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { hashStoredRows, type KvHash } from '../../src/state/mvcc/hash/hash-kv.ts'
import { openRocksDb } from '../../src/storage/engine/rocksdb/rocksdb.ts'
import { methods } from '../support/client.ts'
import { type ClusterMember, startCluster } from '../support/cluster.ts'
import {
  addLearner,
  assertCaughtUp,
  assertNoLeftovers,
  fillStore,
  installedFormat,
  shortLogArgs,
  truncateLog,
} from '../support/large-store.ts'
import { CrashInjector } from './sudden-end.ts'

const maxCrashPoints = Number(process.env['ENDS'] ?? 1)

/** Makes RocksDB flush and merge until the returned function is called, or the member exits. */
function keepMerging(member: ClusterMember): () => Promise<unknown> {
  let isWanted = true
  const { client } = member
  const merge = async (): Promise<void> => {
    while (isWanted) {
      await client.put('merged', 'v')
      await client.call(methods.defragment, {})
    }
  }
  const finished = Promise.allSettled([merge()])
  return () => {
    isWanted = false
    return finished
  }
}

/** Hashes the state in the data directory of a member that is not running. */
async function hashState({ dataDir }: ClusterMember): Promise<KvHash> {
  await using engine = await openRocksDb(join(dataDir, 'member/state'))
  return await hashStoredRows(engine, 0, async () => undefined)
}

for (const role of ['sender', 'receiver'] as const) {
  test(`the ${role} of a snapshot of files survives a crash at any point`, async (t) => {
    const end = CrashInjector.prepare()
    if (typeof end === 'string') return t.skip(end)
    t.after(() => end[Symbol.dispose]())
    await using cluster = await startCluster({ members: 1, args: shortLogArgs, env: end.env })
    const sender = cluster.member(0)
    await fillStore(sender)
    const receiver = await addLearner(cluster)
    await receiver.start()
    await assertCaughtUp(receiver, sender)
    const [victim, survivor] = role === 'sender' ? [sender, receiver] : [receiver, sender]
    const directory = join(victim.dataDir, role === 'sender' ? 'member/state.copy.' : 'member')

    /** Returns the number of modifications that were made before the crash, or in the whole transfer. */
    async function transferUntilCrash(change: number): Promise<number> {
      if (typeof end === 'string') assert.fail(end)
      await receiver.stop()
      const before = await hashState(receiver)
      // A process reads its instructions only once, and a sender that remembers failed transfers would send rows.
      await sender.kill()
      await sender.start()
      await truncateLog(sender)
      sender.pause()
      await receiver.spawn().waitForLine(({ msg }) => msg === 'now serving peer')
      end.before({ change, directory })
      sender.resume()
      const stopMerging = keepMerging(sender)
      const installed = installedFormat(receiver).then(async (format) => {
        assert.equal(format, 'files')
        await assertNoLeftovers(sender)
      })
      await Promise.race([installed, victim.running.exited]).catch(async (error: unknown) => {
        if (victim === sender || error instanceof assert.AssertionError) throw error
        await victim.running.ended()
      })
      const { changes } = end
      end.disarm()
      await stopMerging()
      // The number of modifications varies, so the victim may still be running, and armed.
      await victim.kill()
      await assertNoLeftovers(survivor, { isUnfinished: true })
      await survivor.kill()

      // The receiver recovers while the sender is down, because another snapshot would hide a loss.
      await receiver.spawn().waitForLine(({ msg }) => msg === 'now serving peer')
      await assertNoLeftovers(receiver, { isUnfinished: true })
      await receiver.kill()
      const { revision, hash } = await hashState(receiver)
      assert.ok(revision >= before.revision, `revision ${before.revision} fell to ${revision} at change ${change}`)
      await sender.start()
      const expected = await sender.client.call(methods.hashKv, { revision })
      assert.equal(
        hash,
        expected.hash,
        `the receiver has the sender's state of revision ${revision} at change ${change}`,
      )

      await receiver.start()
      await assertCaughtUp(receiver, sender)
      await assertNoLeftovers(receiver)
      await assertNoLeftovers(sender)
      return changes
    }

    const changes = await transferUntilCrash(1e9)
    assert.ok(changes > 0, 'something is changed')
    const step = Math.max(1, changes / maxCrashPoints)
    for (let at = step / 2; at <= changes; at += step) await transferUntilCrash(Math.ceil(at))
    t.diagnostic(`${changes} changes`)
  })
}
