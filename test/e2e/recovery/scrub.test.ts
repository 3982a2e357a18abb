import assert from 'node:assert/strict'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { startCluster } from '../../support/cluster.ts'
import { flipBit } from '../../support/flip-bit.ts'
import { fillStore } from '../../support/large-store.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

test('doctor --scrub repairs the log of a single member and names a damaged table, which also fails a backup', async () => {
  await using cluster = await startCluster({ members: 1 })
  const member = cluster.member(0)
  const run = (...args: string[]) => runKeelsonctl([`--endpoints=${member.clientUrl}`, ...args])
  const damageOldest = async (folder: string, suffix: string): Promise<void> => {
    const directory = join(member.dataDir, 'member', folder)
    await flipBit(join(directory, (await readdir(directory)).find((name) => name.endsWith(suffix)) ?? assert.fail()))
  }
  await fillStore(member)
  await member.client.put('last', 'kept')
  const healthy = await run('doctor', '--scrub')
  assert.match(healthy.stderr, /scrubbing \S+: 100% of 20(\.\d)? MiB/)
  assert.match(healthy.stdout, /ok +scrub +the files of all members are intact/)

  await damageOldest('wal', '.wal')
  assert.match((await run('doctor', '--scrub')).stdout, /WARNING +scrub .* repaired its log: .*\.wal is damaged/)
  await member.kill()
  await member.start()
  assert.equal(String(await member.client.get('last')), 'kept')
  assert.match((await run('doctor')).stdout, /ok +damage .* the oldest scrub finished 0 h ago/)

  await damageOldest('state', '.sst')
  assert.match((await run('doctor', '--scrub')).stdout, /CRITICAL +scrub .* found damage: .*\.sst/)
  assert.match((await run('snapshot', 'save', `${member.dataDir}.db`)).stderr, /damaged/)

  const { running } = member
  await rm(join(member.dataDir, 'member/wal'), { recursive: true, maxRetries: 3 })
  assert.equal((await running.ended()).code, 7)
  assert.match(
    running.transcript(),
    /wal was deleted or replaced.*if the directory is lost, replace.*To save the intact data/,
  )
})
