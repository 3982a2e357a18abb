/** Clients that read large responses over a narrow link must delay nobody else, and must get all their data. */
import assert from 'node:assert/strict'
import type { ClusterMember } from '../../support/cluster.ts'
import { LongLink } from '../../support/long-link.ts'
import type { BulkData } from './bulk-data.ts'
import type { Site } from './site.ts'

/** Each lists about 8 MB. Together they ask for a quarter of a member's memory, which would take four minutes. */
const crowdSize = 32
const listedKeys = 500
const bytesPerSecond = 1_000_000
const replayedKeys = 100
const fastDeadlineMs = 30_000

export async function readSlowly(
  { scope }: Site,
  data: BulkData,
  { clientPort }: ClusterMember,
  durationMs: number,
): Promise<void> {
  await using link = await LongLink.start([clientPort, clientPort], { bytesPerSecond })
  const [patient, crowd] = link.proxies
  await data.write(0, Math.min(replayedKeys, data.keys))
  const read = (port: number | undefined) =>
    Promise.all([data.list(port, 0, listedKeys), data.replay(port, 0, replayedKeys)])
  const readBehindCrowd = async (): Promise<void> => {
    const lists = Array.from({ length: crowdSize }, () => data.list(crowd?.port, 0, listedKeys))
    await Promise.race([
      Promise.all(lists).then(() => assert.fail('the slow readers finished before the fast one')),
      scope.pause(durationMs).then(() => scope.step('the fast reader', () => read(clientPort), fastDeadlineMs)),
    ])
    crowd?.cut()
  }
  await Promise.all([read(patient?.port), readBehindCrowd()])
}
