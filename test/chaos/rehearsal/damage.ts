/** Damages the state of a running member, which must find the damage and repair itself. */
import { readdirSync, statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { ScrubberService } from '../../../src/generated/keelson/scrub.ts'
import { realFiles } from '../../../src/platform/io/real-files.ts'
import { memberNames } from '../../../src/server/member/data-files.ts'
import { readHistory } from '../../../src/server/member/repair/records.ts'
import { repairsPerDayMax } from '../../../src/server/member/repair/status.ts'
import { methods } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { flipBit } from '../../support/flip-bit.ts'
import type { SeededEntropy } from '../../support/simulated/entropy.ts'
import { waitUntilCaughtUp } from './membership.ts'
import type { Site } from './site.ts'

const { scrub } = ScrubberService.methods

export async function damageAndWaitForRepair(site: Site, member: ClusterMember, entropy: SeededEntropy): Promise<void> {
  await liftRepairLimit(site, member)
  const { scope } = site
  const { running, client, name } = member
  const startMs = Date.now()
  const hasLogged = (message: string): boolean =>
    running.lines.some((line) => line.msg === message && Date.parse(String(line['ts'])) >= startMs)
  // RocksDB may delete a table before the scrub reads it, so each attempt damages one again.
  await scope.until(`${name} finds its damage`, async () => {
    if (hasLogged("this member's state is damaged")) return true
    const table = findLargestTable(member)
    if (table === undefined) {
      await client.call(methods.defragment, {})
      return false
    }
    await flipBit(table.path, entropy.below(table.bytes >> 1))
    let status = await client.call(scrub, { start: true })
    while (status.running) status = await client.call(scrub, {})
    return status.damage.length > 0
  })
  await scope.until(`${name} repairs itself`, () => hasLogged('repaired the state from a peer'))
}

/** A long run stands for more than one day. A member reads the record of its repairs only when it starts. */
async function liftRepairLimit(site: Site, member: ClusterMember): Promise<void> {
  const directory = join(member.dataDir, 'member')
  if ((await readHistory(realFiles, directory)).total < repairsPerDayMax) return
  await member.stop()
  await rm(join(directory, memberNames.repairHistory))
  await member.start()
  await waitUntilCaughtUp(site, member)
}

function findLargestTable({ dataDir }: ClusterMember): { readonly path: string; readonly bytes: number } | undefined {
  const state = join(dataDir, 'member/state')
  return readdirSync(state)
    .filter((name) => name.endsWith('.sst'))
    .map((name) => ({ path: join(state, name), bytes: statSync(join(state, name)).size }))
    .sort((a, b) => b.bytes - a.bytes)[0]
}
