import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { test } from 'node:test'
import { startCluster } from '../../support/cluster.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'

const oldProgram = builtRelease('0.3.0')
const skip = oldProgram === undefined && missingRelease('0.3.0')

for (const engine of ['rocksdb', 'memory']) {
  test(`this build and 0.3 exclude each other from a data directory on ${engine}`, {
    skip: (engine !== 'rocksdb' && fullFormOnly) || skip,
  }, async () => {
    const args = [`--storage-engine=${engine}`]
    await using cluster = await startCluster({
      members: 1,
      args,
      prepare: ({ members }) => {
        for (const member of members) member.program = oldProgram
      },
    })
    const [holder, second] = [cluster.member(0), await cluster.newMember()]
    const assertExcluded = async (): Promise<void> => {
      const rejected = second.spawn([...args, `--data-dir=${holder.dataDir}`])
      assert.equal((await second.ended()).code, 1)
      assert.match(rejected.transcript(), /is in use by/)
      await holder.client.put('k', 'v')
    }
    await assertExcluded()

    await holder.kill()
    holder.program = undefined
    await holder.start()
    if (engine === 'rocksdb') assert.deepEqual(await readdir(holder.dataDir), ['member'])
    second.program = oldProgram
    await assertExcluded()
  })
}
