/**
 * The `keelson.admin.Regions` service. Permissions match the Cluster service: any user may list, and only root may make
 * changes.
 */

import type { Region, RegionsResponseInit, RegionsService } from '../../generated/keelson/region_admin.ts'
import { whenAuthorized } from '../../protocols/api/calls/authorization.ts'
import type { MemberPort } from '../../protocols/api/calls/member-port.ts'
import type { Handlers, UnaryCall } from '../../protocols/api/calls/service.ts'
import type { RegionChanges } from './changes.ts'
import type { RegionMember } from './region-member.ts'

export function regionHandlers(backend: MemberPort, member: () => RegionMember): Handlers<typeof RegionsService> {
  const serve = (call: UnaryCall<RegionsResponseInit>, change?: (changes: RegionChanges) => Promise<void>): void => {
    const fail = (error: unknown): void => call.fail(error)
    const respond = async (): Promise<void> => {
      await change?.(member().members)
      call.reply({ regions: describeRegions(member()) })
    }
    const proceed = (): void => void respond().catch(fail)
    if (change === undefined) whenAuthorized(backend, call, 'authenticated', fail, proceed)
    else whenAuthorized(backend, call, 'admin', fail, proceed, 'current')
  }
  return {
    regionList: (_request, call) => serve(call),
    regionAdd: ({ name, members }, call) => serve(call, (changes) => changes.addRegion(name, members)),
    regionPromote: ({ name }, call) => serve(call, (changes) => changes.promoteRegion(name)),
    regionRemove: ({ name }, call) => serve(call, (changes) => changes.removeRegion(name)),
  }
}

export function describeRegions(member: RegionMember): Region[] {
  return member.regions().map((region) => ({
    name: region.name,
    role: region.id === member.tiers?.lead.leadingRegion ? 'leader' : region.role,
    speaker: member.recentAnnouncement(region)?.regionLeader ?? 0n,
    commit: member.tiers?.peers.announcements.get(region.id)?.commit ?? 0,
    members: region.members.map(({ row }) => row),
  }))
}
