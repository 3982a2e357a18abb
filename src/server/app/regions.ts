/**
 * The process-level parts of `--enable-c-raft`. Without that flag, neither this file nor `src/server/regions` is
 * loaded.
 */

import { defined } from '../../base/assert.ts'
import { type Region, RegionsService } from '../../generated/keelson/region_admin.ts'
import type { Metrics } from '../../platform/telemetry/metrics.ts'
import type { MemberPort } from '../../protocols/api/calls/member-port.ts'
import { type CallInterceptor, type HostedService, hostService } from '../../protocols/api/calls/service.ts'
import type { CRaftConfig } from '../config/c-raft.ts'
import type { RegionsParts } from '../member/regions-port.ts'
import { RegionMember } from '../regions/region-member.ts'
import { describeRegions, regionHandlers } from '../regions/service.ts'
import { openRegionPlacement } from '../regions/start.ts'

/** Opens the C-Raft core of each member that this process runs, and serves its admin API and metrics. */
export class CRaftRuntime {
  readonly #config: CRaftConfig
  readonly #metrics: Metrics
  /** Replaced together with the member when a snapshot is installed. */
  #member: RegionMember | undefined

  constructor(config: CRaftConfig, metrics: Metrics) {
    this.#config = config
    this.#metrics = metrics
  }

  readonly open = async (parts: RegionsParts): Promise<RegionMember> => {
    const { region } = this.#config
    const { craftBatchEntries, craftLocalCommit, craftReadConfirm } = this.#metrics
    const batches = craftBatchEntries.with(region)
    const rounds = { write: craftLocalCommit.with(region), read: craftReadConfirm.with(region) }
    this.#member = new RegionMember(parts, this.#config, await openRegionPlacement(parts, this.#config), {
      onBatch: (entries) => batches.observe(entries),
      observeLocalLatency: (kind, tookMs) => rounds[kind].observe(tookMs / 1000),
    })
    return this.#member
  }

  service(backend: MemberPort, interceptor: CallInterceptor): HostedService {
    const member = (): RegionMember => defined(this.#member, 'a member is opened before it serves')
    return hostService(RegionsService, regionHandlers(backend, member), interceptor)
  }

  describe(): Region[] {
    return this.#member === undefined ? [] : describeRegions(this.#member)
  }

  refreshMetrics(): void {
    const member = this.#member
    if (member?.tiers === undefined) return
    const { local, regionLeader, term } = member.tiers
    const { region } = this.#config
    const metrics = this.#metrics
    const { commit } = local.store.hardState
    metrics.craftSpeaker.with(region).value = Number(regionLeader !== undefined)
    metrics.craftTerm.with(region, 'local').value = local.node.term
    metrics.craftTerm.with(region, 'global').value = term
    metrics.craftCommit.with(region, 'local').value = local.node.basicStatus().commit
    metrics.craftCommit.with(region, 'global').value = commit
    metrics.craftOutboxEntries.with(region).value = regionLeader?.batcher.count ?? 0
    metrics.craftOutboxBytes.with(region).value = regionLeader?.batcher.bytes ?? 0
    metrics.craftSentBytes.with(region).value = member.link.globalBytes
    metrics.craftRefused.with(region).value = member.link.rejected
    metrics.craftRegionUp.clear()
    metrics.craftRegionLag.clear()
    for (const other of describeRegions(member)) {
      metrics.craftRegionUp.with(other.name).value = Number(other.speaker !== 0n)
      metrics.craftRegionLag.with(other.name).value = Math.max(0, commit - other.commit)
    }
  }
}
