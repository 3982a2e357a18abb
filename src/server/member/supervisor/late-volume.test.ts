import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { startHosts, until } from '../../../../test/support/host-cluster.ts'
import { keysOf } from '../../../../test/support/starts/member-on-disk.ts'
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts'
import type { Files } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { damageError } from '../../../storage/engine/damage.ts'

for (const volume of ['data', 'log']) {
  test(`a member writes nothing below the empty mount point of its ${volume}, and starts once that is filled`, async () => {
    await using directory = await temporaryDirectory()
    const walDir = join(directory.path, 'wal')
    await using cluster = await startHosts(['a'], { walDir })
    const { a } = cluster
    await a.stop()
    const mountPoint = volume === 'data' ? a.path('..') : walDir
    await rename(mountPoint, `${mountPoint}.volume`)
    await mkdir(mountPoint)
    const starting = a.start()
    await Promise.race([starting, a.logs(`waiting for the ${volume} volume`)])
    assert.deepEqual(await readdir(mountPoint), [])
    await rename(`${mountPoint}.volume`, mountPoint)
    await starting
    assert.deepEqual(await keysOf(a.host), ['k=v@2'])
  })
}

test('a member that waits for a repair starts on its own state if that comes back', async () => {
  await using cluster = await startHosts(['a', 'b'])
  const { b } = cluster
  await b.stop()
  await rename(b.path('state'), b.path('away'))
  const starting = b.start()
  await b.logs('no healthy peer')
  await rename(b.path('away'), b.path('state'))
  await starting
  assert.deepEqual([await keysOf(b.host), b.host.repairStatus.repairs], [['k=v@2'], 0])
})

test('members that a read error has halted at once resume without a repair, once their files are readable and no quorum depends on them', async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { autoRepair: false })
  const { a, b, c } = cluster
  const error = Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' })
  let isFailing = false
  let reads = 0
  const open: Files['open'] = (path, how) => {
    if (!path.endsWith('state.dump') || how.mode !== 'read') return realFiles.open(path, how)
    reads++
    return isFailing ? Promise.reject(error) : realFiles.open(path, how)
  }
  await b.stop()
  await b.start({ files: { ...realFiles, open } })
  isFailing = true
  for (const member of [a, b, c]) member.halt(damageError('/state', error.message))
  await Promise.race([a.logs('readable again'), c.logs('readable again')])
  for (const member of [a, c]) {
    await member.stop()
    await member.start()
  }
  await c.stop()
  const waitForAttempts = (count: number): Promise<void> => {
    reads = 0
    return until('b has tried its files', () => reads >= count || !b.host.condition.is('halted'))
  }
  await waitForAttempts(1)
  isFailing = false
  await waitForAttempts(2)
  assert.equal(b.host.condition.current, 'halted')
  await c.start()
  await b.becomes('healthy')
  assert.deepEqual([b.host.repairStatus.repairs, existsSync(b.path('state/DAMAGED'))], [0, false])
})
