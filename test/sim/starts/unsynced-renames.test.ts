/** A process is killed between a rename and the sync of its directory. The power fails during or after the next start. */

import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { test } from 'node:test'
import type { Files } from '../../../src/platform/io/files.ts'
import { listSegments } from '../../../src/storage/wal/reader.ts'
import { isFullForm } from '../../support/full-form.ts'
import { SimulatedDisk } from '../../support/simulated/disk.ts'
import { dataDir, keysOf, openMemberOnDisk, put } from '../../support/starts/member-on-disk.ts'
import { withDrainedMember } from './drained-member.ts'
import { forgetLocks, sweepCrashPoints } from './sweep.ts'

const member = `${dataDir}/member`
/** The seed decides whether a power failure undoes the rename. */
const seeds = isFullForm ? 8 : 4

/** Makes the existing `to` the result of a rename that is not yet durable. */
async function leaveRenameUnsynced(files: Files, from: string, to: string): Promise<void> {
  await files.rename(to, from)
  await files.syncDirectory(dirname(to))
  await files.rename(from, to)
}

for (const { name, from, to } of [
  { name: 'a state swap', from: `${member}/state.next`, to: `${member}/state` },
  { name: 'a restore', from: `${dataDir}/member.restoring`, to: member },
]) {
  test(`a power failure does not undo ${name} after the member has acknowledged a write`, async () => {
    for (let seed = 1; seed <= seeds; seed++) {
      const disk = new SimulatedDisk(seed)
      await withDrainedMember(disk.start(), {}, (host) => put(host, 'a', 'v'))
      await leaveRenameUnsynced(disk.start(), from, to)
      await withDrainedMember(disk.start(), {}, (host) => put(host, 'b', 'v'))
      disk.stop('power')
      assert.equal(await disk.start().stat(from), undefined, `seed ${seed} undid the rename`)
      await forgetLocks(disk)
      assert.deepEqual(await withDrainedMember(disk.start(), {}, keysOf), ['a=v@2', 'b=v@3'])
    }
  })
}

test('a first start is not completed before its log is durable', async () => {
  await sweepCrashPoints({
    stops: isFullForm ? 'both' : 'power',
    before: async (disk) => {
      const files = disk.start()
      await (await openMemberOnDisk(files)).stop()
      await files.rename(`${member}/state`, `${member}/state.next`)
      await files.syncDirectory(member)
      const [segment] = await listSegments(files, `${member}/wal`)
      await leaveRenameUnsynced(files, `${member}/wal/staged`, `${member}/wal/${segment}`)
    },
    cut: (files) => openMemberOnDisk(files),
    after: async (disk) => assert.deepEqual(await withDrainedMember(disk.start(), {}, keysOf), []),
  })
})
