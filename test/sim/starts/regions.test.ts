import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { CRaftConfig } from '../../../src/server/config/c-raft.ts'
import type { RegionsParts } from '../../../src/server/member/regions-port.ts'
import { RegionMember } from '../../../src/server/regions/region-member.ts'
import { openRegionPlacement } from '../../../src/server/regions/start.ts'
import { readLog } from '../../../src/storage/wal/reader.ts'
import { SimulatedDisk } from '../../support/simulated/disk.ts'
import { dataDir, keysOf, put, self } from '../../support/starts/member-on-disk.ts'
import { withDrainedMember } from './drained-member.ts'

const config: CRaftConfig = {
  region: 'east',
  topology: [{ region: 'east', members: [self.name] }],
  heartbeatIntervalMs: 30,
  electionTimeoutMs: 500,
  batchEntriesMax: 16,
  batchBytesMax: 1024,
  batchIntervalMs: 0,
  inflightBatchesMax: 4,
  compression: true,
}

async function openRegions(parts: RegionsParts): Promise<RegionMember> {
  const observer = { onBatch: () => undefined, observeLocalLatency: () => undefined }
  return new RegionMember(parts, config, await openRegionPlacement(parts, config), observer)
}

test("releases without regions cannot open a region member's WAL until --force-new-cluster", async () => {
  const files = new SimulatedDisk(1).start()
  const isVersion2 = async (): Promise<boolean> => (await readLog(files, `${dataDir}/member/wal`)).fastPath.anywhere
  await withDrainedMember(files, { openRegions }, (host) => put(host, 'a', 'v'))
  assert.equal(await isVersion2(), true)
  await assert.rejects(withDrainedMember(files, {}, keysOf), /belongs to a cluster of regions/)
  assert.equal(await isVersion2(), true)
  assert.deepEqual(await withDrainedMember(files, { config: { forceNewCluster: true } }, keysOf), ['a=v@2'])
  assert.equal(await isVersion2(), false)
})
