/** The `--c-raft-*` flags, validated against each other and the remaining flags. */

import type { FlagSource } from './check.ts'
import { invalidConfigError } from './config-error.ts'
import type { Values } from './flags.ts'
import type { InitialMember } from './initial-cluster.ts'
import { isRegionName, regionNameRule, type Topology, topologyProblem } from './topology.ts'

export interface CRaftConfig {
  readonly region: string
  /** Empty if not given: the members of a new cluster then form one region. */
  readonly topology: Topology
  readonly heartbeatIntervalMs: number
  readonly electionTimeoutMs: number
  readonly batchEntriesMax: number
  readonly batchBytesMax: number
  readonly batchIntervalMs: number
  readonly inflightBatchesMax: number
  readonly compression: boolean
}

/** The size limit for a request and for a batch, low enough that several of them fit into one peer message. */
const maxSizeBytes = 16 * 1024 * 1024

const defaultRegion = 'default'

/** @throws ConfigError */
export function cRaftConfig(
  values: Values,
  given: FlagSource,
  initialCluster: readonly InitialMember[],
): CRaftConfig | undefined {
  if (!values['enable-c-raft']) {
    const stray = (['c-raft-cluster', 'c-raft-initial-topology'] as const).find((name) => values[name] !== '')
    if (stray !== undefined) throw invalidConfigError(`--${stray}="${values[stray]}" needs --enable-c-raft`)
    return undefined
  }
  const topology = parseTopology(values['c-raft-initial-topology'])
  const placedIn = topology.find(({ members }) => members.includes(values.name))?.region
  const config: CRaftConfig = {
    region: values['c-raft-cluster'] || (placedIn ?? (topology.length === 0 ? defaultRegion : '')),
    topology,
    heartbeatIntervalMs: values['c-raft-heartbeat-interval'] || 3 * values['heartbeat-interval'],
    electionTimeoutMs: values['c-raft-election-timeout'] || 5 * values['election-timeout'],
    batchEntriesMax: values['c-raft-batch-max-entries'],
    batchBytesMax: values['c-raft-batch-max-bytes'],
    batchIntervalMs: values['c-raft-batch-interval'],
    inflightBatchesMax: values['c-raft-max-inflight-batches'],
    compression: values['c-raft-compression'],
  }
  const bootstraps = values['initial-cluster-state'] === 'new' && given('initial-cluster') !== undefined
  const names = initialCluster.map(({ name }) => name)
  const problem =
    checkFlagConflicts(values) ??
    (bootstraps && config.topology.length > 0 ? topologyProblem(config.topology, names) : undefined) ??
    checkRegion(config, values.name) ??
    checkTimeouts(config, values) ??
    checkSizes(values)
  if (problem !== undefined) throw invalidConfigError(problem)
  return config
}

/** In a multi-region cluster, the fast path runs only between regions, and `--c-raft-fast-path` overrides its flag. */
export function usesFastPath(values: Values, given: FlagSource): boolean {
  const ownFlag = values['enable-c-raft'] && given('c-raft-fast-path') !== undefined
  return values[ownFlag ? 'c-raft-fast-path' : 'enable-fast-path']
}

/** A semicolon, or a line break before `region=`. A region's members may span several lines. */
const regionSeparator = /;|\n(?=[^\n,;=]+=)/

function parseTopology(text: string): Topology {
  const reject = (why: string): Error => invalidConfigError(`--c-raft-initial-topology "${text}": ${why}`)
  const regionOf = new Map<string, string>()
  return split(text, regionSeparator).map((part) => {
    const [region = '', list = '', ...more] = part.split('=').map((side) => side.trim())
    const members = split(list, ',')
    if (members.length === 0 || more.length > 0)
      throw reject(`"${part}" is not region=member,member; a ";" separates regions`)
    if (!isRegionName(region)) throw reject(`${regionNameRule}, not "${region}"`)
    if ([...regionOf.values()].includes(region)) throw reject(`the region "${region}" is listed twice`)
    for (const name of members) {
      if (regionOf.has(name))
        throw reject(`the member "${name}" is listed twice, in ${regionOf.get(name)} and in ${region}`)
      regionOf.set(name, region)
    }
    return { region, members }
  })
}

function split(text: string, separator: string | RegExp): string[] {
  return text.split(separator).flatMap((part) => part.trim() || [])
}

function checkFlagConflicts(values: Values): string | undefined {
  if (values.membership === 'managed')
    return '--enable-c-raft needs --membership=static: the controller does not support regions'
  if (!values['pre-vote']) return '--enable-c-raft needs --pre-vote=true'
  if (!values['force-new-cluster']) return undefined
  return '--force-new-cluster makes a plain cluster of one member: start it without --enable-c-raft and the --c-raft flags'
}

function checkRegion({ region, topology }: CRaftConfig, name: string): string | undefined {
  if (!isRegionName(region)) return `--c-raft-cluster="${region}" must name this member's region: ${regionNameRule}`
  const placed = topology.find(({ members }) => members.includes(name))?.region ?? region
  if (placed === region) return undefined
  return `--c-raft-cluster is "${region}", but --c-raft-initial-topology has the member "${name}" in "${placed}"`
}

function checkTimeouts(
  { heartbeatIntervalMs, electionTimeoutMs, batchIntervalMs }: CRaftConfig,
  values: Values,
): string | undefined {
  const heartbeat = `--c-raft-heartbeat-interval[${heartbeatIntervalMs}ms]`
  const election = `--c-raft-election-timeout[${electionTimeoutMs}ms]`
  if (heartbeatIntervalMs < values['heartbeat-interval']) {
    return `${heartbeat} must be at least --heartbeat-interval[${values['heartbeat-interval']}ms]`
  }
  if (electionTimeoutMs < 3 * values['election-timeout']) {
    return `${election} must be at least 3 times --election-timeout[${values['election-timeout']}ms], to outlast a local election`
  }
  if (electionTimeoutMs < 5 * heartbeatIntervalMs) return `${election} must be at least 5 times ${heartbeat}`
  if (batchIntervalMs >= 0 && batchIntervalMs <= heartbeatIntervalMs) return undefined
  return `--c-raft-batch-interval[${batchIntervalMs}ms] must lie between 0 and ${heartbeat}`
}

function checkSizes(values: Values): string | undefined {
  const sizes = [
    'c-raft-batch-max-entries',
    'c-raft-batch-max-bytes',
    'c-raft-max-inflight-batches',
    'max-request-bytes',
  ] as const
  const invalid = sizes.find((name) => values[name] < 1 || values[name] > maxSizeBytes)
  return invalid && `with --enable-c-raft, --${invalid} must lie between 1 and ${maxSizeBytes}, not ${values[invalid]}`
}
