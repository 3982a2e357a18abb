/** The result of one `doctor` check. */
import type { Member } from '../../generated/etcdserverpb/cluster.ts'
import { getMemberDisplayName } from './cluster-view.ts'

/** In ascending severity. A `note` is informational and not a problem. */
const severities = ['ok', 'note', 'warning', 'critical'] as const
export type Severity = (typeof severities)[number]

export type CheckName =
  | 'quorum'
  | 'members'
  | 'endpoints'
  | 'directory'
  | 'size'
  | 'load'
  | 'learners'
  | 'regions'
  | 'leader'
  | 'alarms'
  | 'replica'
  | 'lag'
  | 'quota'
  | 'memory'
  | 'compaction'
  | 'defrag'
  | 'overload'
  | 'sick'
  | 'network'
  | 'cpu'
  | 'disk'
  | 'history'
  | 'damage'
  | 'kept'
  | 'scrub'
  | 'versions'
  | 'early-commit'
  | 'fast-path'
  | 'clocks'
  | 'certificates'
  | 'shared-ca'
  | 'tls-files'
  | 'files'
  | 'connections'
  | 'hash'
  | 'controller'
  | 'backups'

export interface Finding {
  readonly check: CheckName
  readonly severity: Severity
  /** The affected member, or undefined for the whole cluster. */
  readonly member?: string
  /** A sentence that describes the observation. */
  readonly finding: string
  /** The recommended action, if any. */
  readonly advice?: string
}

export function clusterFinding(check: CheckName, severity: Severity, finding: string, advice?: string): Finding {
  return { check, severity, finding, ...(advice !== undefined && { advice }) }
}

export function memberFinding(
  check: CheckName,
  severity: Severity,
  member: Member,
  finding: string,
  advice: string,
): Finding {
  return { check, severity, member: getMemberDisplayName(member), finding, advice }
}

/** Returns the highest severity, or `ok` if there are no findings. */
export function findWorstSeverity(findings: readonly Finding[]): Severity {
  const worst = Math.max(0, ...findings.map(({ severity }) => severities.indexOf(severity)))
  return severities[worst] ?? 'ok'
}
