import assert from 'node:assert/strict'
import { mkdir, readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { startHosts } from '../../../../test/support/host-cluster.ts'
import { keysOf } from '../../../../test/support/starts/member-on-disk.ts'
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts'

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
