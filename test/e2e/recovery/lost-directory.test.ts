/** A directory is moved or deleted under a running member. */
import assert from 'node:assert/strict'
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { startCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { fillStore } from '../../support/large-store.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { copyWithSmallSegments, segmentBytes } from '../../support/small-segments.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

test('a member whose data directory is moved says to move it back, and then serves its data again', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ members: 1 })
  const member = cluster.member(0)
  await member.client.put('key', 'kept')
  const { running } = member
  await rename(member.dataDir, `${member.dataDir}.moved`)
  assert.equal((await running.ended()).code, 7)
  assert.match(running.transcript(), /move it back.*if the directory is lost, replace/)
  assert.doesNotMatch(running.transcript(), /snapshot save|restore a backup or this data directory/)
  await member.kill()
  await rename(`${member.dataDir}.moved`, member.dataDir)
  await member.start()
  assert.equal(String(await member.client.get('key')), 'kept')
})

for (const paths of [[''], ['member/wal'], ['member/state', 'member/wal']]) {
  test(`a voter whose write fails after a move of DATA/${paths.join(' and ')} gives the same advice and exit code`, {
    skip: fullFormOnly,
  }, async (t) => {
    const directory = testDirectory(t)
    await using cluster = await startCluster({ program: await copyWithSmallSegments(directory) })
    const leader = await cluster.leader()
    const [member] = await cluster.followers()
    assert.ok(member)
    const { running } = member
    const moves = paths.map((path, i) => [join(member.dataDir, path), join(directory, `moved-${i}`)] as const)
    for (const [from, to] of moves) await rename(from, to)
    // Each write needs a new segment.
    for (const key of ['a', 'b', 'c']) await leader.client.put(key, Buffer.alloc(2 * segmentBytes))
    assert.equal((await running.ended()).code, 7)
    assert.match(running.transcript(), /move it back.*may lack the last writes.*if the directory is lost, replace/)
    assert.doesNotMatch(running.transcript(), /replace the disk|Check the disk/)
    await member.kill()
    for (const [from, to] of moves) await rename(to, from)
    await member.start()
    assert.equal((await member.client.get('c'))?.length, 2 * segmentBytes)
  })
}

test('a member that loses its data directory says to keep its --wal-dir', { skip: fullFormOnly }, async (t) => {
  const walDir = join(testDirectory(t), 'wal')
  await using cluster = await startCluster({ members: 1, args: [`--wal-dir=${walDir}`] })
  const { running, dataDir } = cluster.member(0)
  await rename(dataDir, `${dataDir}.moved`)
  const { advice } = await running.waitForLine(({ level }) => level === 'fatal')
  assert.ok(String(advice).includes(`move ${walDir} aside, and keep it`), String(advice))
})

test('a member that loses its --wal-dir prints a command that saves its state', async (t) => {
  const directory = testDirectory(t)
  const walDir = join(directory, 'wal')
  const file = join(directory, 'saved.db')
  await using cluster = await startCluster({ members: 1, args: [`--wal-dir=${walDir}`] })
  const member = cluster.member(0)
  await fillStore(member)
  const { running } = member
  await rm(walDir, { recursive: true, maxRetries: 3 })
  const { advice } = await running.waitForLine(({ level }) => level === 'fatal')
  assert.equal((await running.ended()).code, 7)
  await member.kill()
  const command = /keelsonctl (snapshot save .*) saved\.db/.exec(String(advice))?.[1]
  assert.ok(command, String(advice))
  const saved = await runKeelsonctl([...command.split(' '), file])
  assert.equal(saved.status, 0, saved.stderr)
  assert.match(saved.stderr, /there is no log, so the last writes may be missing/)
  assert.match((await runKeelsonctl(['snapshot', 'status', file])).stdout, /, 21, 20, /)
})
