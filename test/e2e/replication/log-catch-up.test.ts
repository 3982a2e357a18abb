/** A member of a large store catches up from the leader's log on disk. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'

test('a follower of a large store catches up without a snapshot, unless it lacks more than the budget', async () => {
  const args = ['--snapshot-count=10', '--snapshot-catchup-entries=2', '--unsafe-no-fsync', '--election-timeout=5000']
  await using cluster = await startCluster({ args })
  const leader = await cluster.leader()
  const follower = cluster.members.find((member) => member !== leader) ?? assert.fail()
  const value = randomBytes(1 << 20)
  let keys = 0
  const write = async (count: number, bytes: number) => {
    for (let i = 0; i < count; i++) {
      await leader.client.call(methods.put, { key: `k${keys++}`, value: value.subarray(0, bytes) })
    }
  }
  const countSnapshots = () => leader.running.lines.filter(({ msg }) => msg === 'sending a snapshot').length
  const restartFollowerAfter = async (writes: () => Promise<void>) => {
    const before = countSnapshots()
    await follower.stop()
    await writes()
    await follower.start()
    const { hash, hashRevision: revision } = await leader.client.call(methods.hashKv, {})
    await eventually('the follower has caught up', async () => {
      return (await follower.status()).header?.revision === revision || undefined
    })
    assert.equal((await follower.client.call(methods.hashKv, { revision })).hash, hash)
    return countSnapshots() - before
  }
  await write(270, value.length)
  const aFifth = async () => {
    await write(50, value.length)
    await write(200, 100)
  }
  assert.equal(await restartFollowerAfter(aFifth), 0)
  assert.notEqual(await restartFollowerAfter(() => write(260, value.length)), 0)
})
