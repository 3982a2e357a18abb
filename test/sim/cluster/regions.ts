/** Runs the members with `--enable-c-raft`. The regions are fixed, so such a run cannot change its members. */
import type { CRaftConfig } from '../../../src/server/config/c-raft.ts'
import type { HostOptions } from '../../../src/server/member/host.ts'
import { RegionMember } from '../../../src/server/regions/region-member.ts'
import { openRegionPlacement } from '../../../src/server/regions/start.ts'
import type { Machine } from './machine.ts'
import type { World } from './world.ts'

/** Returns undefined if the profile has no regions. */
export function regionOpener({ profile: { regions }, machines }: World, machine: Machine): HostOptions['openRegions'] {
  if (regions === undefined) return undefined
  const regionOf = (each: Machine): string => `r${machines.indexOf(each) % regions}`
  const config: CRaftConfig = {
    region: regionOf(machine),
    topology: [...new Set(machines.map(regionOf))].map((region) => ({
      region,
      members: machines.filter((each) => regionOf(each) === region).map(({ name }) => name),
    })),
    heartbeatIntervalMs: 200,
    electionTimeoutMs: 2_000,
    batchEntriesMax: 16,
    batchBytesMax: 8_192,
    batchIntervalMs: 0,
    inflightBatchesMax: 4,
    compression: false,
  }
  const observer = { onBatch: () => undefined, observeLocalLatency: () => undefined }
  return async (parts) => new RegionMember(parts, config, await openRegionPlacement(parts, config), observer)
}
