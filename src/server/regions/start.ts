/**
 * C-Raft startup: assigns a new cluster's members to regions, checks the flags against the stored values, and opens the
 * local log.
 */

import { join } from 'node:path'
import { emptyConfState } from '../../consensus/raft/conf-state.ts'
import { noData } from '../../consensus/raft/entry.ts'
import { emptySnapshot, type Snapshot } from '../../consensus/raft/storage.ts'
import { SnapshotMark } from '../../generated/keelson/peer.ts'
import { Placement } from '../../generated/keelson/regions.ts'
import type { SnapshotMarker } from '../../storage/wal/entry.ts'
import { Wal } from '../../storage/wal/wal.ts'
import type { CRaftConfig } from '../config/c-raft.ts'
import { formatTopology, topologyProblem } from '../config/topology.ts'
import { walNames } from '../member/data-files.ts'
import { bootstrapIndex, bootstrapTerm } from '../member/directory/bootstrap.ts'
import { StartupError } from '../member/directory/startup-error.ts'
import type { RegionsParts } from '../member/regions-port.ts'
import { readHistory } from '../member/repair/records.ts'
import { walOptions } from '../member/start-options.ts'
import { deriveRegions, initialMemberPlacement } from './layout.ts'
import { firstLocalLog, type LocalLog } from './tiers/local-group.ts'

export interface OpenedPlacement {
  readonly placement: Placement
  readonly wal: Wal
  readonly log: LocalLog
  /** See `TierSettings`. */
  readonly uncheckedIndex: number
}

/**
 * @returns undefined for a joining member that has no state yet
 * @throws StartupError
 */
export async function openRegionPlacement(
  parts: RegionsParts,
  config: CRaftConfig,
): Promise<OpenedPlacement | undefined> {
  const { machine, core } = parts
  if (machine.appliedIndex === 0) return undefined
  if (deriveRegions(machine.membership.members()).length === 0) await placeInitialMembers(parts, config)
  const own = machine.membership.member(core.id)
  if (own === undefined) throw new StartupError('removed', 'the member has been permanently removed from the cluster')
  const placement = Placement.decode(own.placement)
  rejectFlagMismatch('--c-raft-cluster', config.region, placement.region)
  rejectFlagMismatch('--c-raft-initial-topology', formatTopology(config.topology), placement.initialTopology)
  const { uncheckedIndex } = await readHistory(parts.options.files, parts.options.directory.member)
  return { placement, uncheckedIndex, ...(await openLocalLog(parts, placement, own.clientUrls.length > 0)) }
}

function rejectFlagMismatch(flag: string, given: string, stored: string): void {
  if (given === '' || given === stored) return
  const advice = 'give the stored value; regions are changed with `keelsonctl region`'
  throw new StartupError(
    'membersDisagree',
    `${flag} is "${given}", but this member's stored value is "${stored}": ${advice}`,
  )
}

/** Stores each member's region in a new or restored cluster. All initial members compute the same assignment. */
async function placeInitialMembers({ machine, core, options }: RegionsParts, config: CRaftConfig): Promise<void> {
  const { membership, engine } = machine
  if (core.log.lastIndex !== bootstrapIndex) {
    const advice = 'start it without --enable-c-raft, or restore a snapshot of it into a new cluster of regions'
    throw new StartupError('wrongCluster', `this member belongs to a cluster without regions: ${advice}`)
  }
  const rows = membership.members()
  const names = rows.map(({ name }) => name)
  const isImplicit = config.topology.length === 0
  const topology = isImplicit ? [{ region: config.region, members: names }] : config.topology
  const problem = topologyProblem(topology, names)
  if (problem !== undefined) throw new StartupError('membersDisagree', problem)
  for (const { region, members } of topology) {
    const ids = rows.filter(({ name }) => members.includes(name)).map(({ id }) => id)
    for (const id of ids) membership.setPlacement(id, initialMemberPlacement(region, ids, formatTopology(topology)))
  }
  await engine.write(membership.takeOps(), { sync: true })
  await engine.memtables?.flush()
  if (isImplicit) {
    const advice = 'add more with `keelsonctl region add NAME --members name=peerURL,...`'
    options.logger.info(`no --c-raft-initial-topology: all initial members form one region; ${advice}`, {
      topology: formatTopology(topology),
    })
  }
}

async function openLocalLog(
  parts: RegionsParts,
  { founders, region }: Placement,
  hasServed: boolean,
): Promise<Pick<OpenedPlacement, 'wal' | 'log'>> {
  const options = { ...walOptions(parts.options), directory: join(parts.options.directory.wal, walNames.regionLog) }
  if (!(await Wal.exists(options.files, options.directory))) {
    const lost = `the log of region ${region} is missing from ${options.directory}: restore it, or remove this member and add it again`
    if (hasServed) throw new StartupError('dataLost', lost)
    await (await Wal.create({ ...options, metadata: Buffer.from(region) })).close()
  }
  const { wal, hardState, snapshot, entries } = await Wal.open(options)
  if (hardState.term > 0 || founders.length === 0)
    return { wal, log: { hardState, entries, snapshot: fromSnapshotMarker(snapshot) } }
  const log = firstLocalLog(founders, globalStart(parts))
  await wal.append({ ...log, snapshot: toSnapshotMarker(log.snapshot), mustSync: true })
  return { wal, log }
}

function globalStart({ machine }: RegionsParts): Snapshot | undefined {
  if (machine.appliedIndex !== bootstrapIndex) return undefined
  const voters = deriveRegions(machine.membership.members()).map(({ id }) => id)
  return { index: bootstrapIndex, term: bootstrapTerm, confState: { ...emptyConfState, voters }, data: noData }
}

/** A snapshot of the local log is small, so it is stored entirely in its marker. */
export function toSnapshotMarker(snapshot: Snapshot): SnapshotMarker {
  return { index: snapshot.index, term: snapshot.term, data: SnapshotMark.encode(snapshot) }
}

export function fromSnapshotMarker(mark: SnapshotMarker): Snapshot {
  const { confState, ...rest } = SnapshotMark.decode(mark.data)
  return confState === undefined ? emptySnapshot : { ...rest, confState }
}
