import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { SeededEntropy } from '../../../../test/support/simulated/entropy.ts'
import type { Entry } from '../../../consensus/raft/entry.ts'
import { ClusterMemberAttrSetRequest } from '../../../generated/keelson/raft.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { walNames } from '../data-files.ts'
import { Proposals } from '../loop/proposals.ts'
import type { StateMachine } from '../state/state-machine.ts'
import { writeDirectoryFile } from './directory-file.ts'
import { OwnDirectory } from './own-directory.ts'

const memberId = fc.bigInt(1n, 2n)
const text = fc.oneof(fc.constantFrom('', 'a', 'adopted-a', 'a,b'), fc.string())
const origin = fc.record({ id: text, kind: text, timeMs: fc.integer() })
const index = fc.nat(6)
const records = fc.array(fc.record({ memberId, directoryId: text, index, voidedIndex: index }), { maxLength: 4 })
const directoryAnnouncement = fc.option(fc.record({ directoryId: text, records }), { nil: undefined })

test('no file, stored records or log entries break an assertion', async () => {
  const disks = fc.record({
    file: fc.oneof(fc.constant(undefined), fc.string(), fc.record({ id: text, origin })),
    membership: fc.record({ origin, directories: records }),
    appliedIndex: index,
    publications: fc.array(fc.record({ memberId, directoryAnnouncement }), { maxLength: 6 }),
  })
  await fc.assert(
    fc.property(disks, async ({ file, membership, appliedIndex, publications }) => {
      const files = new SimulatedDisk(1).start()
      const wal = '/wal'
      await files.makeDirectory(wal)
      if (typeof file === 'string') await replaceFile(files, join(wal, walNames.directoryId), file)
      else if (file !== undefined) await writeDirectoryFile(files, wal, file)
      const proposals = new Proposals({ memberId: 1n, wallMs: 0 })
      const log = publications.map((publication, i): Entry => {
        const value = ClusterMemberAttrSetRequest.create(publication)
        return {
          type: 'normal',
          term: 2,
          index: i + 1,
          data: proposals.encode({ case: 'clusterMemberAttrSet', value }),
        }
      })
      const machine = { membership, appliedIndex, store: { revision: 1 } } as unknown as StateMachine
      const entropy = new SeededEntropy(1)
      const own = await OwnDirectory.open(
        { files, directory: { wal }, entropy, logger: silentLogger, memberId: 1n, machine },
        log,
      )
      assert.equal(own.facts.id, own.id)
    }),
    { numRuns: 300 },
  )
})
