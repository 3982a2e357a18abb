/** Region status as shown by commands. */
import { hexId } from '../../../base/bytes.ts'
import { codeOf } from '../../../client/errors.ts'
import type { CallOptions, Client } from '../../../client/index.ts'
import { type Region, type RegionMember, RegionsService } from '../../../generated/keelson/region_admin.ts'

export interface RegionSummary {
  readonly name: string
  readonly speaker: string
  readonly lag: number
}

export function memberName({ id, name }: RegionMember): string {
  return name === '' ? hexId(id) : name
}

export function getRegionLeaderName({ members, speaker }: Region): string {
  const member = members.find(({ id }) => id === speaker)
  return member === undefined ? 'away' : memberName(member)
}

/** The number of entries by which this region's commit index trails the most advanced region. */
export function getRegionLag(region: Region, all: readonly Region[]): number {
  return Math.max(...all.map(({ commit }) => commit)) - region.commit
}

/** Returns the status of the region of the member at `endpoint`, or undefined if it reports none. */
export async function fetchRegionSummary(
  client: Client,
  options: Pick<CallOptions, 'token'> & { endpoint: string },
  memberId: bigint,
): Promise<RegionSummary | undefined> {
  const regions = (await fetchRegions(client, options)) ?? []
  const own = regions.find(({ members }) => members.some(({ id }) => id === memberId))
  return own && { name: own.name, speaker: getRegionLeaderName(own), lag: getRegionLag(own, regions) }
}

/** Returns undefined if the member reports no regions. */
export async function fetchRegions(
  client: Client,
  options: Pick<CallOptions, 'token' | 'timeoutMs'> & { endpoint: string },
): Promise<readonly Region[] | undefined> {
  try {
    const { regions } = await client.call(RegionsService.methods.regionList, {}, options)
    return regions.length > 0 ? regions : undefined
  } catch (error) {
    // etcd, single-region clusters and proxies do not have this service, and each returns a different error. So treat
    // any gRPC error as "no regions".
    if (codeOf(error) !== undefined) return undefined
    throw error
  }
}
